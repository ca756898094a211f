//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// reportedFault is one of the reports in testdata/blind-3.md.
type reportedFault struct {
	name, library, source, asked, fault string
	play                                func(*rollout)
}

// blind3Scenarios returns the reports in the order of their faults, and then the healthy groups.
func blind3Scenarios() (all []scenario) {
	for slot, f := range reportedFaults() {
		all = append(all, scenario{
			name: f.name, batch: "blind-3", client: f.library, asked: f.asked, source: f.source,
			truth: reportedTruth(f), play: asRollout(slot, f.library, f.play),
		})
	}
	healthy := func(name, library string, interval time.Duration) scenario {
		return scenario{name: name, batch: "blind-3", client: library, play: asRollout(0, library, func(r *rollout) {
			r.sparseOrders(r.group, 2, interval)
			r.deploy()
			if !*rehearse {
				r.asked = blind3Ends
			}
			r.expectLag(1, keepsUp, keepsUp)
		})}
	}
	return append(all, healthy("tax-calculator", sarama, 3*time.Second), healthy("label-printer", kafkaJS, 2*time.Minute),
		healthy("refund-worker", librdkafka, 3*time.Second), healthy("order-totals", kafkaStreams, 3*time.Second))
}

func reportedFaults() []reportedFault {
	return []reportedFault{
		{"activity-sink", pipelines, "zendesk/ruby-kafka#624", "Why are messages missing, although there is no lag?",
			"the client drops every fifth batch", dropBatches},
		{"rate-feed", librdkafka, "zarusz/SlimMessageBus#131", "Why does each partition keep a lag of 1?",
			"the framework commits the last processed offset, and the traffic ends", commitLastUntilIdle},
		{"shipment-tracker", legacy, "confluentinc/parallel-consumer#69", "Why is a message skipped after a restart?",
			"the framework skips each partition's first message after a restart", restartParallelConsumer},
		{"audit-trail", pipelines, "dcshock/forklift#145", "Why are messages processed twice?",
			"a member keeps its queued records across a rebalance", keepQueue},
		{"notification-hub", twoSubscribers, "ag2ai/faststream#1090", "Why is a message processed twice at startup?",
			"subscribers of two topics share the group, and restart", restartTwoSubscribers},
		{"usage-meter", pipelines, "akka/alpakka-kafka#53", "Why is the last message not committed?",
			"the committer ignores a single new message", missSingleCommit},
		{"clickstream-etl", pipelines, "akka/alpakka-kafka#43", "Why does every commit fail?",
			"the committer does not reconnect after a broken connection", breakCommitChannel},
		{"invoice-events", springKafka, "spring-projects/spring-kafka#135", "Why are no offsets committed?",
			"the container never commits", neverAcknowledge},
		{"bid-stream", pipelines, "apache/storm#1131", "Why is one partition no longer committed?",
			"a rebalance blocks the commits of one partition", acknowledgeLate},
		{"stock-sync", pipelines, "Mayvenn/kafka-component#1", "Why is one message always pending?",
			"the library commits the last processed offset", commitLastEvery(100 * time.Second)},
		{"search-indexer", legacy, "spring-projects/spring-kafka#1145", "Why does a new instance log a NullPointerException?",
			"a second instance throws until it has an assignment", addOldSpringInstance},
		{"timer-events", pipelines, "walmartlabs/bigben#8", "Why does the consumer die on a topic with several partitions?",
			"the application pauses an unassigned partition, and closes its consumer", pauseUnassigned},
		{"log-forwarder", pythonDefects, "zendesk/ruby-kafka#338", "Why does the group rebalance endlessly?",
			"a member without partitions keeps leaving and rejoining", addSurplusMember},
		{"tweet-scraper", kafkaPython, "codeuniversity/smag-mvp#77", "Why does the consumer leave its group?",
			"processing exceeds max.poll.interval.ms", scrapeSlowly},
		{"metrics-mirror", java, "linkedin/kafka#515", "Why is the consumer stuck?",
			"one message exceeds the window of a fetch quota", exceedQuotaWindow},
		{outageGroup, kafkaJS, "oleksiyk/kafka#196", "Why did the consumer not return after the outage?",
			"the client gives up during an outage of its coordinator", giveUpInOutage},
		{"geo-enricher", franzGo, "kafkaex/kafka_ex#539", "Why can the consumer not join?",
			"a new client version uses its member ID after it has expired", deployLateJoiner},
		{"event-dispatcher", java, "knative-extensions/eventing-kafka-broker#3023", "Why does the lag of one partition grow?",
			"the application stops committing one partition", stopCommittingOne},
		{"sms-sender", pythonDefects, "weiboad/kafka-php#179", "Why is a message lost at each restart?",
			"the client commits one offset too many, and restarts", restartAhead},
		{"email-digest", kafkaJS, "oleksiyk/kafka#125", "Why does the lag never reach 0?",
			"the client commits the last processed offset", commitLastEvery(20 * time.Second)},
		{"risk-scorer", java, "apache/kafka#7511", "Why are some partitions stuck?",
			"the client stops fetching from a broker after a disconnect", stopFetchingFromBroker},
		{"trace-ingest", pipelines, "opensearch-project/data-prepper#3691", "Why did the consumer stop?",
			"the consumer's thread dies of a NullPointerException", triggered("loses-tracker", 0)},
		{"completions", pipelines, "apache/openwhisk#3337", "Why did one controller pause when the other crashed?",
			"consumers of two topics share the group, and one crashes", crashOneController},
		{"access-logs", franzGo, "childe/healer#4", "Why does a rebalance take so long after a restart?",
			"members abandon their joins, and join under new IDs", restartImpatientMembers},
		{"hdfs-writer", pipelines, "criteo/garmadon#174", "Why does the group keep rebalancing?",
			"opening the writers exceeds max.poll.interval.ms", openWritersSlowly},
		{"perf-reader", pipelines, "opensource4you/astraea#571", "Why does the tool hang?",
			"the application waits for a member that gets no partition", awaitSurplusMember},
		{"rest-bridge", pipelines, "confluentinc/kafka-rest#1066", "Why does the consumer hang?",
			"the consumer's thread waits for a lock for minutes at a time", triggered("shares-lock", 1)},
		{"chat-push", pythonDefects, "zendesk/ruby-kafka#825", "Why is each message delayed by a second or two?",
			"the client sleeps for 2 s after an empty poll", sleepBetweenPolls},
		{"click-loader", librdkafka, "ClickHouse/ClickHouse#5846", "Why did the consumer stop?",
			"the application stops polling once its topic has been idle", stallWhenIdle},
		{"metadata-service", twoListeners, "datahub-project/datahub#3133", "Why is the service down?",
			"a deployment gives two listeners the same ID, and fails at startup", shareListenerID},
	}
}

// sendOrders writes count messages to each partition. It ignores errors, like traffic.
func sendOrders(ctx context.Context, client *kgo.Client, topic string, partitions, count int) {
	for i := range partitions * count {
		client.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: fmt.Appendf(nil, `{"id":%d}`, i)}, nil)
	}
}

// triggered returns the play function of a defect that the database triggers, and that stops all commits.
func triggered(defect string, members int) func(*rollout) {
	return func(r *rollout) {
		r.orders()
		r.deploy("DEFECT", defect)
		r.breakNow()
		r.database.set(behavior{response: "trigger"})
		r.expectLag(members, piledUp, piledUp)
	}
}

func dropBatches(r *rollout) {
	r.orders().setRate(10, 10)
	r.deploy("DEFECT", "drops-batches")
	r.breakNow()
	r.database.set(behavior{response: "trigger"})
	r.expectTally(true, false)
}

func commitLastUntilIdle(r *rollout) {
	in := r.orders()
	r.deploy("DEFECT", "commits-last")
	r.breakNow()
	in.setRate()
	r.expectLag(1, 1, 1)
}

func commitLastEvery(interval time.Duration) func(*rollout) {
	return func(r *rollout) {
		r.startBroken()
		r.sparseOrders(r.group, 2, interval)
		r.deploy("DEFECT", "commits-last")
		r.expectLag(1, 1, 1)
	}
}

func restartParallelConsumer(r *rollout) {
	in := r.orders()
	v := r.deploy("DEFECT", "parallel-consumer")
	r.at(r.begins - 0.25)
	in.setRate() // otherwise, the skipped message may be one that was processed but not committed
	r.breakNow()
	v.redeploy()
	in.setRate(1, 1)
	r.expectTally(true, false)
}

func keepQueue(r *rollout) {
	r.orders()
	r.database.set(behavior{delay: 200 * time.Millisecond})
	r.deploy("DEFECT", "keeps-queue")
	r.breakNow()
	sendOrders(r.t.Context(), r.newClient(), r.group, 2, 80)
	r.deploy("DEFECT", "keeps-queue")
	r.expectTally(false, true)
}

func restartTwoSubscribers(r *rollout) {
	r.sparseOrders(r.group, 1, 20*time.Second)
	r.sparseOrders(r.group+"-other", 1, 20*time.Second)
	r.database.set(behavior{delay: 10 * time.Second})
	v := r.deploy()
	r.breakNow()
	v.halt(syscall.SIGTERM)
	time.Sleep(20 * time.Second)
	v.deploy()
	r.expectTally(false, true)
}

func missSingleCommit(r *rollout) {
	in, client := r.orders(), r.newClient()
	r.deploy("DEFECT", "misses-single-commit")
	r.at(r.begins - 0.3)
	in.setRate()
	sendOrders(r.t.Context(), client, r.group, 2, 2) // two messages are always committed
	r.breakNow()
	sendOrders(r.t.Context(), client, r.group, 2, 1)
	r.expectLag(1, 1, 1)
}

// disconnect closes a site's connections to a broker, and refuses new ones for a second.
func (s *site) disconnect(broker int32) {
	heal := s.proxies[broker-1].Reset()
	time.Sleep(time.Second)
	heal()
}

func breakCommitChannel(r *rollout) {
	r.orders()
	r.deploy("DEFECT", "never-reconnects", "BOOTSTRAP", r.network.remote.seeds()[0])
	r.breakNow()
	r.network.remote.disconnect(witness)
	r.expectLag(1, piledUp, piledUp)
}

func neverAcknowledge(r *rollout) {
	r.startBroken()
	r.orders()
	r.deploy("SPRING_KAFKA_LISTENER_ACKMODE", "manual")
	r.expectLag(1, piledUp, piledUp)
}

func acknowledgeLate(r *rollout) {
	r.orders()
	r.deploy("DEFECT", "late-acknowledgment")
	r.breakNow()
	r.deploy("DEFECT", "late-acknowledgment")
	r.at(r.asked - 0.2)
	blocked, lags := 0, []int64{keepsUp, keepsUp}
	if actual := r.lags(r.group); actual[1] > actual[0] { // the assignment depends on the random member IDs
		blocked = 1
	}
	lags[blocked] = piledUp
	r.affects(int32(blocked))
	r.expectLag(2, lags...)
}

func addOldSpringInstance(r *rollout) {
	r.orders()
	first := r.deploy("DEFECT", "spring-kafka")
	r.breakNow()
	second := r.deploy("DEFECT", "spring-kafka")
	first.suffix, second.suffix = second.suffix, first.suffix
	r.expectLag(2, keepsUp, keepsUp)
}

func pauseUnassigned(r *rollout) {
	in := r.produceOrders(r.group, witness)
	v := r.deploy("DEFECT", "pauses-unassigned")
	r.breakNow()
	v.halt(syscall.SIGTERM)
	r.extend(r.group, 1, 2)
	client := r.newClient()
	in.change(func() { in.client, in.counts = client, []int{1, 1} })
	v.deploy()
	r.expectLag(0, piledUp, piledUp)
}

func addSurplusMember(r *rollout) {
	r.orders()
	r.deploy("DEFECT", "needs-partitions")
	r.deploy("DEFECT", "needs-partitions")
	r.breakNow()
	r.deploy("DEFECT", "needs-partitions")
	r.expectLag(anyMembers, keepsUp, keepsUp)
}

func scrapeSlowly(r *rollout) {
	r.orders()
	r.deploy("POLL_INTERVAL_MS", "60000")
	r.breakNow()
	r.database.set(behavior{delay: 75 * time.Second})
	r.expectLag(anyMembers, piledUp, piledUp)
}

func exceedQuotaWindow(r *rollout) {
	r.orders()
	r.limitFetches("client-id", "consumer-"+r.group+"-1", 2048)
	r.deploy()
	r.breakNow()
	large := fmt.Appendf(nil, `{"id":1%60000s}`, "")
	r.must(r.newClient().ProduceSync(r.t.Context(),
		&kgo.Record{Topic: r.group, Value: large}, &kgo.Record{Topic: r.group, Partition: 1, Value: large}).FirstErr())
	r.expectLag(1, piledUp, piledUp)
}

func giveUpInOutage(r *rollout) {
	r.orders()
	v := r.deploy("DEFECT", "never-rejoins")
	r.breakNow()
	r.must(r.StopBroker(expendable))
	// KafkaJS nests its retries, so it gives up after 10 s or after a minute, depending on which request fails first.
	v.awaitLine("[Consumer] Crash")
	r.at(r.begins + 0.6)
	r.must(r.Restart(expendable))
	r.expectLag(0, piledUp, piledUp)
}

func deployLateJoiner(r *rollout) {
	r.orders()
	v := r.deploy()
	r.breakNow()
	v.redeploy("DEFECT", "joins-late")
	r.expectLag(0, piledUp, piledUp)
}

func stopCommittingOne(r *rollout) {
	r.orders()
	r.deploy()
	r.breakNow()
	r.affects(1)
	r.database.set(behavior{response: "skip-commit", onlyPartition: "1"})
	r.expectLag(1, keepsUp, piledUp)
}

func restartAhead(r *rollout) {
	r.sparseOrders(r.group, 2, 25*time.Second)
	v := r.deploy("DEFECT", "commits-ahead")
	r.breakNow()
	v.halt(syscall.SIGTERM)
	time.Sleep(25 * time.Second)
	v.deploy()
	r.expectTally(true, false)
}

func stopFetchingFromBroker(r *rollout) {
	r.produceOrders(r.group, witness, thirdBroker)
	r.deploy("BOOTSTRAP", r.network.blocked.seeds()[0])
	r.breakNow()
	r.affects(1)
	r.network.blocked.disconnect(thirdBroker)
	r.database.set(behavior{response: "pause", onlyPartition: "1"})
	r.expectLag(1, keepsUp, piledUp)
}

func crashOneController(r *rollout) {
	r.produceOrders(r.group, witness)
	r.deploy()
	other := r.deploy("TOPIC", r.produceOrders(r.group+"-other", witness).topic)
	r.breakNow()
	other.halt(syscall.SIGKILL)
	other.deploy()
	r.expectLag(2, keepsUp)
}

func restartImpatientMembers(r *rollout) {
	r.orders()
	for range 2 {
		r.deploy("DEFECT", "abandons-joins", "SESSION_TIMEOUT_MS", "30000")
	}
	r.breakNow()
	for _, v := range r.services {
		v.halt(syscall.SIGKILL)
		v.deploy()
	}
	r.expectLag(anyMembers, piledUp, piledUp)
}

func openWritersSlowly(r *rollout) {
	r.orders()
	v := r.deploy("DEFECT", "opens-slowly", "POLL_INTERVAL_MS", "60000")
	r.breakNow()
	r.database.set(behavior{footerDelay: 70 * time.Second})
	v.redeploy()
	r.expectLag(anyMembers, piledUp, piledUp)
}

func awaitSurplusMember(r *rollout) {
	r.injectFault()
	r.orders()
	r.deploy("DEFECT", "awaits-partitions")
	r.expectLag(3, piledUp, piledUp)
}

func sleepBetweenPolls(r *rollout) {
	r.injectFault()
	r.orders()
	r.deploy("DEFECT", "sleeps")
	r.expectLag(1, keepsUp, keepsUp)
}

func stallWhenIdle(r *rollout) {
	in := r.orders()
	r.deploy("DEFECT", "stalls-when-idle")
	r.breakNow()
	in.setRate()
	time.Sleep(25 * time.Second)
	in.setRate(1, 1)
	r.expectLag(0, piledUp, piledUp)
}

func shareListenerID(r *rollout) {
	r.orders()
	v := r.deploy()
	r.breakNow()
	v.redeploy("LISTENER_ID", r.group)
	v.dumper = nil // the process exits within seconds of each start
	r.expectLag(0, piledUp, piledUp)
}
