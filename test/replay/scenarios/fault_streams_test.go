//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// streamsFaults returns Kafka Streams applications whose instances or topics change.
func streamsFaults() []scenario {
	stateful := func(protocol string) func(*reproduction) {
		return func(s *reproduction) {
			in, out := s.topic("in", 2), s.topic("out", 2)
			s.streams(s.group+"-a", "group.protocol", protocol, "session.timeout.ms", "6000").do("start", string(realkafka.Count), out, in)
			s.settle(1)
			time.Sleep(3 * time.Second)
			s.begin()
			s.grow(in, 4)
			if protocol == "classic" {
				s.settle(0)
			}
			time.Sleep(12 * time.Second)
		}
	}
	return []scenario{
		{
			name: "streams-stopped", batch: "reports", client: "Kafka Streams, classic protocol",
			asked:  "a stopped instance of a Streams application halts processing for 45 s",
			source: "thriving.dev/blog/reduce-rebalance-downtime-for-stateless-kafka-streams-apps",
			truth: score.Truth{
				Fault:  "an instance is closed, and does not leave the group",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"stopped-b-StreamThread-1-consumer"},
				Symptoms: []string{left, followUp, "neverCommitted"},
			},
			play: func(s *reproduction) {
				in, out := s.topic("in", 4), s.topic("out", 4)
				classic := []string{"group.protocol", "classic", "session.timeout.ms", "6000"}
				s.streams("stopped-a", classic...).do("start", string(realkafka.Pass), out, in)
				s.settle(1)
				b := s.streams("stopped-b", classic...).do("start", string(realkafka.Pass), out, in)
				s.settle(2)
				time.Sleep(5 * time.Second)
				s.begin()
				b.do("stop")
				s.settle(1)
			},
		},
		{
			name: "streams-probing", batch: "reports", client: "Kafka Streams, classic protocol", play: warmUp,
			asked: "minutes after we added an instance the application rebalances again, and no instance joined or left", source: "KIP-441",
			truth: score.Truth{
				Fault:    "a new instance takes over a task after warming it up",
				Causes:   []string{"rebalance/probingRebalance"},
				Symptoms: []string{joined, followUp},
			},
		},
		{
			name: "streams-grown", batch: "reports", client: "Kafka Streams, new protocol", play: stateful("streams"),
			asked: "all Streams threads died after we added partitions", source: "gojek/ziggurat#11",
			truth: score.Truth{
				Fault:  "the source topic has more partitions than the internal topics",
				Causes: []string{"topologyInvalid", partitionsAdded}, Ongoing: true, Pages: true,
				Symptoms: []string{
					"rebalance/topologyValidated", "state/NotReady", "partitionsUnassigned", left, timedOut, empty,
					"noConsumers", "neverCommitted",
				},
			},
		},
		{
			name: "streams-grown-classic", batch: "reports", client: "Kafka Streams, classic protocol", play: stateful("classic"),
			asked:  "Existing internal topic has invalid partitions: expected: 4; actual: 2",
			source: "vdesabou/kafka-docker-playground#99",
			truth: score.Truth{
				Fault:  "the source topic has more partitions than the internal topics",
				Causes: []string{"topologyInvalid", partitionsAdded}, Ongoing: true, Pages: true,
				Symptoms: []string{
					"rebalance/classicRebalance", followUp, left, timedOut, sessionTimeout, empty, "noConsumers",
					"neverCommitted", "partitionsUnassigned",
				},
			},
		},
		// The coordinator cannot create the changelog topic, because the cluster has too few brokers.
		{
			name: "no-changelog", batch: "findings", client: "Kafka Streams",
			truth: score.Truth{
				Fault:  "the changelog topic needs more replicas than there are brokers",
				Causes: []string{"topologyInvalid"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "state/NotReady", "topicMissing", "partitionsUnassigned", "neverCommitted", "idleMembers"},
			},
			play: func(s *reproduction) {
				s.createTopic(s.group+"-by-value-repartition", 2, 3, nil)
				s.begin()
				s.streams(s.group, "replication.factor", "5", "metadata.max.age.ms", "30000").
					do("start", string(realkafka.Count), s.createTopic(s.group+"-out", 1, 3, nil), idle)
			},
		},
	}
}

// warmUp adds a Kafka Streams instance to a stateful application. The new instance is assigned a warm-up task, and a
// minute later the active task.
func warmUp(s *reproduction) {
	in, out := s.topic("in", 2), s.topic("out", 2)
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Bootstrap()...), kgo.DefaultProduceTopic(in), kgo.ConsumeTopics(out), kgo.UnknownTopicRetries(-1))
	s.must(err)
	defer client.Close()
	const words = 20
	for n := range words {
		s.must(client.ProduceSync(s.t.Context(), kgo.StringRecord(fmt.Sprint(n))).FirstErr())
	}
	settings := []string{"group.protocol", "classic", "acceptable.recovery.lag", "2", "probing.rebalance.interval.ms", "60000"}
	s.streams("warm", settings...).do("start", string(realkafka.Count), out, in)
	for ctx, counted := await.Context(s.t), 0; counted < words; s.must(ctx.Err()) {
		counted += client.PollFetches(ctx).NumRecords()
	}
	s.begin()
	s.streams("cold", settings...).do("start", string(realkafka.Count), out, in)
	// Only the tasks that read the repartition topic have state.
	active := func(g *groupState) bool {
		return len(g.assignment("cold-StreamThread-1-consumer")[s.group+"-by-value-repartition"]) > 0
	}
	s.settle(2)
	s.awaitGroup("keeps the stateful tasks on the first instance", func(g *groupState) bool { return !active(g) })
	s.awaitGroup("has moved a stateful task", active)
	s.settle(2)
}

// streamsTaskFaults returns Kafka Streams applications whose tasks restore state, fail or slow down.
func streamsTaskFaults(protocol string, starts minute) []scenario {
	client, started := "Kafka Streams, "+protocol+" protocol", []string{"rebalance/topologyValidated"}
	return []scenario{
		{
			name: "streams-restores." + protocol, batch: "frameworks", client: client,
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
			name: "streams-thread-dies." + protocol, batch: "frameworks", client: client,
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
			name: "streams-slow-step." + protocol, batch: "frameworks", client: client,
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
