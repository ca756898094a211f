//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/realkafka"
	"github.com/kraftside/kraftside/test/score"
)

// programs returns the problem reports about Kafka Connect, Kafka Streams and share groups.
func programs() []scenario {
	const delay = "scheduled.rebalance.max.delay.ms"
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
			name: "lost-worker", client: "Kafka Connect, distributed",
			asked:  "a worker died, and its tasks stand still although there are others",
			source: "apache/kafka#8805, apache/kafka#14647",
			truth: score.Truth{
				Fault:  "a worker is killed, and its tasks wait for scheduled.rebalance.max.delay.ms",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"worker-2"}, Ongoing: true, Pages: true,
				Symptoms: []string{left, followUp},
			},
			play: func(s *reproduction) {
				one := s.worker("worker-1", delay, "120000").do("start")
				s.settle(1)
				two := s.worker("worker-2", delay, "120000").do("start")
				s.settle(2)
				one.do("connector", "tick", "4")
				one.awaitTasks("tick", 4)
				s.settle(2)
				s.begin()
				two.kill()
				s.settle(1)
			},
		},
		{
			name: "connector-created", client: "Kafka Connect, distributed",
			asked:  "why do all connectors rebalance when I create one?",
			source: "apache/kafka#6958",
			truth: score.Truth{
				Fault:    "a connector is created",
				Causes:   []string{"rebalance/connectorsChanged"},
				Symptoms: []string{followUp},
			},
			play: func(s *reproduction) {
				w := s.worker("creator", delay, "20000").do("start")
				s.settle(1)
				w.do("connector", "tick", "2").awaitTasks("tick", 2)
				time.Sleep(6 * time.Second)
				s.begin()
				w.do("connector", "tock", "3").awaitTasks("tock", 3)
				s.settle(1)
			},
		},
		{
			name: "worker-joins", client: "Kafka Connect, distributed",
			asked:  "two rebalances for one new worker",
			source: "apache/kafka#9319",
			truth: score.Truth{
				Fault:  "a worker joins",
				Causes: []string{joined}, Clients: []string{"joins-2"},
				Symptoms: []string{followUp},
			},
			play: func(s *reproduction) {
				w := s.worker("joins-1", delay, "20000").do("start")
				s.settle(1)
				w.do("connector", "tick", "4").awaitTasks("tick", 4)
				time.Sleep(6 * time.Second)
				s.begin()
				s.worker("joins-2", delay, "20000").do("start")
				s.settle(2)
				time.Sleep(6 * time.Second)
			},
		},
		{
			name: "streams-stopped", client: "Kafka Streams, classic protocol",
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
			name: "streams-probing", client: "Kafka Streams, classic protocol", play: warmUp,
			asked: "minutes after we added an instance the application rebalances again, and nobody came or went", source: "KIP-441",
			truth: score.Truth{
				Fault:    "a new instance takes over a task after warming it up",
				Causes:   []string{"rebalance/probingRebalance"},
				Symptoms: []string{joined, followUp},
			},
		},
		{
			name: "streams-grown", client: "Kafka Streams, new protocol", play: stateful("streams"),
			asked: "all Streams threads died after we added partitions", source: "gojek/ziggurat#11",
			truth: score.Truth{
				Fault:  "the source topic has more partitions than the internal topics",
				Causes: []string{"topologyInvalid", partitionsAdded}, Ongoing: true, Pages: true,
				Symptoms: []string{"rebalance/topologyValidated", "state/NotReady", "partitionsUnassigned", left, timedOut, empty, "noConsumers", "neverCommitted"},
			},
		},
		{
			name: "streams-grown-classic", client: "Kafka Streams, classic protocol", play: stateful("classic"),
			asked:  "Existing internal topic has invalid partitions: expected: 4; actual: 2",
			source: "vdesabou/kafka-docker-playground#99",
			truth: score.Truth{
				Fault:  "the source topic has more partitions than the internal topics",
				Causes: []string{"topologyInvalid", partitionsAdded}, Ongoing: true, Pages: true,
				Symptoms: []string{"rebalance/classicRebalance", followUp, left, timedOut, sessionTimeout, empty, "noConsumers", "neverCommitted", "partitionsUnassigned"},
			},
		},
		{
			name: "share-member", client: "Java share consumer",
			asked:  "does a share group rebalance, too?",
			source: "KIP-932",
			truth: score.Truth{
				Fault:  "a member leaves",
				Causes: []string{left}, Clients: []string{"shares-b"},
				Symptoms: []string{"rebalance/sharePartitionsInitialized"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.sharer("shares-a").do("share", topic)
				b := s.sharer("shares-b").do("share", topic)
				s.settle(2)
				s.begin()
				b.do("stop")
				s.settle(1)
			},
		},
		{
			name: "share-typo", client: "Java share consumer",
			asked:  "a share consumer gets nothing",
			source: "KIP-932",
			truth: score.Truth{
				Fault:  "the subscribed topic is misspelled",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "idleMembers"},
			},
			play: func(s *reproduction) {
				s.send(s.topic("orders", 4), 1, 1, 1, 1)
				s.begin()
				s.sharer("typist").do("share", s.group+"-ordres")
				s.settle(1)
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
