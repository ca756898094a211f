//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/realkafka"
	"github.com/kraftside/kraftside/test/score"
)

// This is the timetable of the frameworks batch.
const (
	frameworksFail  minute = 7.5
	frameworksAsked minute = 12.7
)

// frameworksCluster has one broker with Kafka's default timeouts.
var frameworksCluster = cluster{
	brokers: 1, prepare: (*reproduction).prepareApplications,
	properties: map[string]string{
		"broker.session.timeout.ms": "18000", "group.initial.rebalance.delay.ms": "3000",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
		"group.streams.session.timeout.ms": "45000", "group.streams.heartbeat.interval.ms": "5000",
	},
}

// frameworkFaults returns the scenarios whose right answer depends on the framework.
func frameworkFaults() []scenario {
	all := slices.Concat(connectFaults(), streamsFaults("classic", 0.9), streamsFaults("streams", 1.5), springFaults(), jobFaults())
	for i, one := range all {
		if all[i].truth.Cohort = "frameworks"; one.truth.Fault == "" {
			all[i].truth.Cohort = "healthy frameworks"
		}
		all[i].play = func(s *reproduction) { one.play(s); s.at(frameworksAsked) }
	}
	return all
}

// outage returns the truth of a fault that holds up the messages of a group that committed at the given interval.
func outage(fault string, interval time.Duration, causes []string, symptoms ...string) score.Truth {
	return score.Truth{
		Fault: fault, Causes: causes, Symptoms: symptoms, Ongoing: true, Pages: true, Interval: interval, PageWithin: score.HabitDeadline(interval),
	}
}

// failAt waits until the given time after frameworksFail. The times differ, so that unrelated groups do not fail together.
func (s *reproduction) failAt(delay minute) {
	s.at(frameworksFail + delay)
	s.begin()
}

// feed creates a topic with two partitions, and writes a JSON message with a key to each of them every two seconds.
func (s *reproduction) feed(topic string) string {
	client := s.newClient()
	s.createTopic(topic, 2, -1, nil)
	s.every(2*time.Second, func(ctx context.Context) {
		for p := range int32(2) {
			client.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: p, Key: fmt.Append(nil, p), Value: fmt.Append(nil, p)}, nil)
		}
	})
	return topic
}

// poison writes a message that is not JSON to partition 0. Its key and its value are "poison".
func (s *reproduction) poison(topic string) {
	s.must(s.newClient().ProduceSync(s.t.Context(), &kgo.Record{Topic: topic, Key: []byte("poison"), Value: []byte("poison")}).FirstErr())
}

// connectFlush is the offset.flush.interval.ms of the workers that connectCluster starts.
const connectFlush = 10 * time.Second

// connectCluster returns a worker of the Kafka Connect cluster with two workers that the scenarios of a batch share.
func (s *reproduction) connectCluster() *member {
	s.together("connect", func() {
		workers := &reproduction{testCluster: s.testCluster, t: s.batch, group: "workers"}
		for _, name := range []string{"worker-1", "worker-2"} {
			s.connect = workers.defaultWorker(name).do("start")
		}
		workers.settle(2)
	})
	return &member{Process: s.connect.Process, t: s.t}
}

func (s *reproduction) defaultWorker(client string, settings ...string) *member {
	return s.worker(client, "session.timeout.ms", "30000", "heartbeat.interval.ms", "3000",
		"offset.flush.interval.ms", fmt.Sprint(connectFlush.Milliseconds())).set(settings...)
}

// sink is a sink connector with two tasks and a topic of its own. The scenario's group must be connect-NAME.
type sink struct {
	*reproduction
	name, topic string
}

func (s *reproduction) newSink(settings ...string) *sink {
	k := &sink{reproduction: s, name: s.group[len("connect-"):], topic: s.feed(s.group + "-in")}
	k.configure(settings...)
	s.connectCluster().awaitTasks(k.name, 2)
	return k
}

func (k *sink) configure(settings ...string) {
	k.retry(append([]string{"sink", k.name, k.topic, "tasks.max", "2"}, settings...)...)
}

func (k *sink) call(method, action string) { k.retry("rest", method, "/connectors/"+k.name+"/"+action) }

// retry repeats a command, because workers refuse requests while they rebalance.
func (k *sink) retry(words ...string) {
	await.Until(k.t, "the worker accepts the request", func() error {
		_, err := k.connectCluster().Ask(words...)
		if err != nil {
			time.Sleep(time.Second)
		}
		return err
	})
}

var jsonValues = []string{"value.converter", "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable", "false"}

func connectFaults() []scenario {
	const client = "Kafka Connect, two workers"
	paused := score.Truth{Symptoms: []string{"connectorPaused"}}
	withFile := func(setting string, delay minute) func(*reproduction) {
		return func(s *reproduction) {
			file := filepath.Join(s.t.TempDir(), "fault")
			s.newSink(setting, file)
			s.failAt(delay)
			s.must(os.WriteFile(file, nil, 0o600))
		}
	}
	operate := func(action string) func(*reproduction) {
		return func(s *reproduction) {
			k := s.newSink()
			s.at(frameworksFail - 0.5)
			k.call("PUT", action)
		}
	}
	return []scenario{
		{name: "workers", client: client, play: playedElsewhere},
		{name: "connect-on-hold", client: client, truth: paused, play: operate("pause")},
		{name: "connect-halted", client: client, truth: paused, play: operate("stop")},
		{
			name: "connect-malformed", client: client,
			truth: outage("both tasks fail on a malformed message", connectFlush, []string{"connectTaskFailed"}, withChurn("noConsumers")...),
			play: func(s *reproduction) {
				k := s.newSink(jsonValues...)
				s.failAt(0)
				s.poison(k.topic)
			},
		},
		{
			name: "connect-one-task", client: client, play: withFile("fail.file", 0.2),
			truth: score.Truth{Fault: "one of two tasks fails, and the other takes over", Causes: []string{"connectTaskFailed"}, Symptoms: churn},
		},
		{
			name: "connect-retrying", client: client, play: withFile("retry.file", 0.4),
			truth: outage("the tasks retry a write to a database that is down", connectFlush, because("sinkBlocked"), "stuck"),
		},
		{
			name: "connect-reconfigured", client: client,
			truth: score.Truth{
				Fault: "an operator rewrites the connector's config every 20 s", Causes: because("connectorReconfigured"),
				Symptoms: withChurn("rebalanceStorm"),
			},
			play: func(s *reproduction) {
				k := s.newSink()
				for s.failAt(0.6); time.Now().Before(s.timeOf(frameworksAsked - 0.3)); time.Sleep(20 * time.Second) {
					k.configure("revision", fmt.Sprint(time.Now().Unix()))
				}
			},
		},
		{
			name: "workers-mismatched", client: client,
			truth: score.Truth{
				Fault: "a worker joins with another config.storage.topic", Causes: []string{"connectConfigMismatch"}, Ongoing: true,
				Symptoms: withChurn("rebalanceStorm", "rebalance/classicRebalance", "rebalance/connectorsChanged"),
			},
			play: func(s *reproduction) {
				s.at(4.4)
				first := s.defaultWorker("old").do("start")
				s.settle(1)
				first.do("connector", "tick", "2").awaitTasks("tick", 2)
				s.at(frameworksAsked - 1.7)
				s.begin()
				s.defaultWorker("new", "config.storage.topic", "other-config").do("start")
			},
		},
	}
}

// changelogRecords is the size of the state that a Kafka Streams instance has to restore.
const changelogRecords = 45_000

// fillState writes messages with distinct keys to a topic with two partitions.
func (s *reproduction) fillState(topic string, keys int) {
	records := make([]*kgo.Record, keys)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Partition: int32(i % 2), Key: fmt.Append(nil, "key", i), Value: []byte("1")}
	}
	s.must(s.newClient().ProduceSync(s.t.Context(), records...).FirstErr())
}

func (s *reproduction) defaultStreams(version, protocol string, settings ...string) *member {
	return s.streams(s.group+"-"+version, "group.protocol", protocol, "commit.interval.ms", "5000", "metadata.max.age.ms", "300000").
		set(settings...)
}

func streamsFaults(protocol string, starts minute) []scenario {
	client, started := "Kafka Streams, "+protocol+" protocol", []string{"rebalance/topologyValidated"}
	return []scenario{
		{
			name: "streams-restores." + protocol, client: client,
			truth: score.Truth{
				Fault: "an instance is replaced by one without local state, which takes 7 min to restore", Causes: []string{"restoringState"},
				Symptoms: withChurn(append(started, "noConsumers")...), Interval: time.Minute,
			},
			play: func(s *reproduction) {
				in := s.feed(s.group + "-in")
				s.fillState(in, changelogRecords)
				s.at(starts)
				old := s.defaultStreams("v1", protocol).do("start", "table", "-", in)
				s.failAt(starts / 5)
				old.do("stop").kill()
				s.defaultStreams("v2", protocol, "restore.consumer.max.poll.records", "100").do("restore", "950").do("start", "table", "-", in)
			},
		},
		{
			name: "streams-thread-dies." + protocol, client: client,
			truth: outage("a message kills the stream thread, which is replaced and fails again", 5*time.Second, because("threadReplaced"),
				withChurn(append(started, "crashLoop", "stuck", "noConsumers", "rebalanceStorm", "cause/badRecord", "cause/application")...)...),
			play: func(s *reproduction) {
				in := s.feed(s.group + "-in")
				s.at(starts + 0.2)
				s.defaultStreams("v1", protocol, "statestore.cache.max.bytes", "0").do("fail", "poison").do("start", "table", "-", in)
				s.failAt(starts / 4)
				s.poison(in)
			},
		},
		{
			name: "streams-slow-step." + protocol, client: client,
			truth: score.Truth{
				Fault: "the processor after a repartition topic slows down", Causes: because("subtopologySlow"), Ongoing: true,
				Symptoms: append(started, "fallingBehind", "behind", "cause/processingSlowed"), Interval: time.Minute,
			},
			play: func(s *reproduction) {
				in, out := s.feed(s.group+"-in"), s.createTopic(s.group+"-out", 1, -1, nil)
				s.at(starts + 0.4)
				m := s.defaultStreams("v1", protocol, "statestore.cache.max.bytes", "0", "num.stream.threads", "4", "max.poll.records", "2").
					do("start", string(realkafka.Count), out, in)
				s.failAt(starts / 3)
				m.do("work", "5000")
			},
		},
	}
}

func springFaults() []scenario {
	const client, tier = "Spring Kafka", "payments-retry-60000"
	killed := outage("the process is killed", 2*time.Second, []string{"noConsumers"}, withChurn("stuck")...)
	sibling := func(s *reproduction) { s.failAt(0) }
	return []scenario{
		{name: "shop", client: client, truth: killed, play: func(s *reproduction) {
			s.at(2.2)
			m := s.spring().do("start", "several-groups")
			s.failAt(0)
			m.kill()
		}},
		{name: "shop-billing", client: client, truth: killed, play: sibling},
		{name: "shop-ledger", client: client, truth: killed, play: sibling},
		{name: "shop-neighbor", client: "Java consumer with the same address", truth: killed, play: func(s *reproduction) {
			m := s.defaultConsumer("v1").do("start", orders)
			s.failAt(0)
			m.kill()
		}},
		{name: "depot", client: client, play: func(s *reproduction) {
			s.at(2.5)
			m := s.spring().do("start", "several-groups")
			s.at(frameworksFail - 1)
			m.do("stop").kill()
			time.Sleep(65 * time.Second) // longer than notify.pause
			s.spring().do("start", "several-groups")
		}},
		{name: "depot-billing", client: client, play: playedElsewhere},
		{name: "depot-ledger", client: client, play: playedElsewhere},
		{name: "bank-payments-retry-360000", client: client, play: playedElsewhere},
		{
			name: "bank-payments-retry-60000", client: client,
			truth: outage("the listener of a retry tier hangs", 2*time.Minute, because("application"),
				withChurn("stuck", "noConsumers", "memberTimeouts", pollTimeout, "cause/slowProcessing")...),
			play: func(s *reproduction) {
				s.at(0.6)
				m := (&reproduction{testCluster: s.testCluster, t: s.t, group: "bank"}).spring().do("start", "retries")
				s.failAt(0.2)
				m.do("hang", tier)
			},
		},
	}
}

func jobFaults() []scenario {
	const checkpoint = 10 * time.Second
	interval, memberless := fmt.Sprint(checkpoint.Milliseconds()), []string{"noConsumers", "commitsWithoutMembers", empty}
	young := outage("one of two jobs with the same group ID fails", checkpoint, because("checkpointsStopped"), memberless...)
	young.PageWithin = 7 * time.Minute // it has run for less than 5 min, so its stall is critical only after 5 min
	return []scenario{
		{
			name: "flink-crash-loop", client: "Flink",
			truth: outage("the job throws on every message, and keeps restarting", checkpoint, because("checkpointsStopped"), memberless...),
			play: func(s *reproduction) {
				s.at(2.9)
				m := s.flink().do("start", orders, interval)
				s.failAt(0.8)
				m.do("fail", orders)
			},
		},
		{
			name: "flink-shared-id", client: "Flink",
			truth: young,
			play: func(s *reproduction) {
				s.at(3.4)
				m := s.flink().do("start", orders, interval).do("start", payments, interval)
				s.at(frameworksFail + 1)
				s.beginIn(payments, 0, 1)
				m.do("fail", payments)
			},
		},
		{
			name: "parallel-blocked", client: "Parallel Consumer",
			truth: score.Truth{
				Fault: "one message is retried forever, while later ones are processed", Causes: []string{"messagesUnfinished"}, Ongoing: true,
			},
			play: func(s *reproduction) {
				in := s.feed(s.group + "-in")
				s.at(4)
				s.parallelConsumer().do("fail", "poison").do("start", in)
				s.at(frameworksFail + 0.1)
				s.beginIn(in, 0)
				s.poison(in)
			},
		},
	}
}
