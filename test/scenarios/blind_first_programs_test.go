//go:build unix

package scenarios

import (
	"cmp"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/score"
)

// firstRoundPrograms returns the reports of the blind-1 batch about programs that are imitated with their client library.
func firstRoundPrograms() []scenario {
	return []scenario{{
		name: "log-shipper", client: "librdkafka, as in Vector",
		asked:  "Why does Vector stop consuming after a connectivity problem?",
		source: "vectordotdev/vector#22006",
		truth: score.Truth{
			Fault:   "a member times out, rejoins, and no longer consumes",
			Ongoing: true, Pages: true, Clients: []string{"log-shipper-2"},
		},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.commits = true
			topic := r.safeTraffic(4).topic
			second := r.startTeam(2, topic, "session.timeout.ms", "10000")[1]
			r.breakAt(6.4)
			r.affects(2, 3)
			second.do("commit", "3600000").pause(20 * time.Second) // it must not commit between rejoining and pausing
			r.settle(2)
			second.do("pause", topic)
			r.expectBehind(topic, 2, 3)
		}),
	}, {
		name: "host-metrics", client: "sarama, as in Telegraf",
		asked:  "Why is one partition no longer consumed?",
		source: "influxdata/telegraf#3553",
		truth:  score.Truth{Fault: "the member abandons a partition whose offset is out of range", Ongoing: true, Pages: true},
		play: inFirstRound(sarama, func(r firstRound) {
			topic := r.safeTraffic(3).topic
			members := r.startTeam(1, topic)
			r.breakAt(6.9)
			r.affects(1)
			abandoned := r.nextOffset(topic, 1)
			members.do("at", "1", fmt.Sprint(abandoned), "3600000")
			r.send(topic, 0, 20)
			time.Sleep(2 * time.Second) // until the member has fetched the preceding messages
			deleted, err := r.Admin().DeleteRecords(r.t.Context(), kadm.Offsets{topic: {1: {Topic: topic, Partition: 1, At: abandoned + 15}}})
			r.must(cmp.Or(err, deleted.Error()))
			r.run.Lost = new(int64(15))
			r.expectBehind(topic, 1)
		}),
	}, {
		name: "collectd-bridge", client: "sarama, as in Telegraf",
		asked:  "Why does the lag grow while the host is idle?",
		source: "influxdata/telegraf#6354",
		truth: score.Truth{
			Fault:   "the member reads one batch per flush interval, which is half of the traffic",
			Ongoing: true, Interval: 10 * time.Second, LeavesNoTrace: true,
		},
		play: inFirstRound(sarama, func(r firstRound) {
			r.at(5.6)
			t, m := r.safeTraffic(1), r.newMember("auto.offset.reset", "earliest")
			t.change(func() { t.counts = []int{6} })
			for offset := 10; offset < 1000; offset += 10 {
				m.do("at", "0", fmt.Sprint(offset), "10000")
			}
			r.begin()
			r.join(m, t.topic)
			r.expectBehind(t.topic, 0)
		}),
	}, {
		name: "ingest-monitors", client: "librdkafka, as in Sentry",
		asked:  "Why did check-in ingestion stop?",
		source: "getsentry/self-hosted#4301",
		truth:  score.Truth{Fault: "the handler blocks permanently", Ongoing: true, Pages: true},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.hangAt(7)
		}),
	}, {
		name: "ingest-events", client: "librdkafka, as in Sentry",
		asked:  "The pod is running. Why are events not ingested?",
		source: "getsentry/self-hosted#2671",
		truth:  score.Truth{Fault: "the member exceeds a poll interval of 30 s, and never rejoins", Ongoing: true, Pages: true},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.hangAt(6.2, "max.poll.interval.ms", "30000", "session.timeout.ms", "30000")
		}),
	}, {
		name: "location-traffic", client: "Java consumer, as in Quarkus",
		asked:  "Why did consumption stop without an exception?",
		source: "smallrye/smallrye-reactive-messaging#1811",
		truth: score.Truth{
			Fault:   "the member pauses its partitions, and never resumes them",
			Ongoing: true, Pages: true, LeavesNoTrace: true,
		},
		play: inFirstRound(java, func(r firstRound) {
			r.commits = true
			topic := r.safeTraffic(3).topic
			members := r.startTeam(1, topic)
			r.breakAt(7.3)
			members.do("pause", topic)
			r.expectBehind(topic, 0, 1, 2)
			r.expectMembers(1)
		}),
	}, {
		name: "span-grouper", client: "Java consumer, imitating Kafka Streams 3.8",
		asked:  "Why does the application consume nothing, even after a restart?",
		source: "apache/kafka#17899",
		truth:  score.Truth{Fault: "a malformed message stops consumption, also after a restart", Ongoing: true, Pages: true},
		play: inFirstRound(java, func(r firstRound) {
			r.commits = true
			topic := r.safeTraffic(1).topic
			m := r.startTeam(1, topic, "client.id", r.group+"-StreamThread-1-consumer")[0]
			r.breakAt(6.7)
			m.do("pause", topic)
			time.Sleep(pollInterval) // the member pauses after its current poll
			r.poison(topic)
			r.at(11.5)
			r.join(m.do("stop").do("idle"), topic)
			r.expectBehind(topic, 0)
			r.expectMembers(1)
		}),
	}, {
		name: "cluster-probe", client: "sarama, as in Strimzi Canary",
		asked:  "Why does the consumer stop during a rolling restart?",
		source: "strimzi/strimzi-canary#100",
		truth:  score.Truth{Fault: "the consume loop exits during a broker restart", Ongoing: true, Pages: true},
		play: inFirstRound(sarama, func(r firstRound) {
			topic := r.replicatedTopic(rolledBroker)
			m := r.startTeam(1, topic)[0]
			r.breakAt(firstRoundRoll)
			time.Sleep(2 * time.Second) // edge-gateway is stopping the broker
			m.kill()                    // the reported member stops its heartbeats without leaving
			r.rollBroker()
			r.restoreLeader(topic, rolledBroker)
			r.expectBehind(topic, 0, 1, 2, 3)
		}),
	}, {
		name: "click-tables", client: "librdkafka, as in ClickHouse",
		asked:  "Why are there duplicates after a server restart?",
		source: "ClickHouse/ClickHouse#6414",
		truth:  score.Truth{Fault: "the member does not commit under sustained traffic, and restarts"},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.commits = true
			t := r.safeTraffic(1)
			m := r.startTeam(1, t.topic)[0]
			r.breakAt(8.5)
			t.change(func() { t.counts = []int{3} })
			m.do("commit", "3600000")
			r.at(12.8)
			m.do("stop")
			r.run.Repeated = new(r.lags(t.topic)[0])
			time.Sleep(10 * time.Second)
			r.join(m, t.topic)
			r.expectBehind(t.topic, 0)
		}),
	}, {
		name: "trace-collector", client: "sarama, as in the OpenTelemetry Collector",
		asked:  "Why is the lag zero while the backend receives nothing?",
		source: "open-telemetry/opentelemetry-collector-contrib#37136",
		truth: score.Truth{
			Fault:   "the member commits messages whose export fails",
			Ongoing: true, Pages: true, LeavesNoTrace: true,
		},
		play: inFirstRound(sarama, func(r firstRound) {
			topic := r.safeTraffic(2).topic
			members := r.startTeam(1, topic).do("work", "20")
			r.breakAt(7.5)
			members.do("work", "0") // the export is refused immediately
			r.expectBehind(topic)
		}),
	}, {
		name: "store_subscriber", client: "librdkafka, as in Karafka",
		asked:  "Why is nothing consumed after the upgrade?",
		source: "karafka/karafka#2085",
		truth:  score.Truth{Fault: "an upgrade changes the group ID, and no ACL allows the new ID", Ongoing: true, Pages: true},
		play: inFirstRound(librdkafka, func(r firstRound) {
			topic := r.safeTraffic(2).topic
			r.authenticate(topic)
			m := r.startTeam(1, topic)[0]
			r.breakAt(6.5)
			r.join(m.do("stop").set("group.id", "subscriber"), topic)
			r.expectBehind(topic, 0, 1)
			r.expectMembers(0)
		}),
	}, {
		name: "booking-saga", client: "librdkafka, as in MassTransit",
		asked:  "Why do partitions lag after we added an instance? Is rebalancing broken?",
		source: "MassTransit/MassTransit#4159",
		truth:  score.Truth{Fault: "the handler is slower than the producer, also with a second instance", Ongoing: true},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.at(5.2)
			t := r.safeTraffic(2)
			t.change(func() { t.counts = []int{3, 3} })
			r.begin()
			r.startTeam(1, t.topic).do("work", "2000")
			r.at(9.5)
			r.startTeam(1, t.topic).do("work", "2000")
			r.expectBehind(t.topic, 0, 1)
			r.expectMembers(2)
		}),
	}}
}

// hangAt runs a member whose handler blocks at the given time, and checks that the member has left the group.
func (r firstRound) hangAt(m minute, settings ...string) {
	r.commits = true
	topic := r.safeTraffic(1).topic
	members := r.startTeam(1, topic, settings...)
	r.breakAt(m)
	members.hang()
	r.expectBehind(topic, 0)
	r.expectMembers(0)
}
