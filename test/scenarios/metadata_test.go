//go:build unix

package scenarios

import (
	"time"

	"github.com/kraftside/kraftside/test/realkafka"
	"github.com/kraftside/kraftside/test/score"
)

// unread returns the problem reports about partitions that are not consumed even though no error occurs.
func unread() []scenario {
	missing := func(settings func(...string) []string) func(*reproduction) {
		return func(s *reproduction) {
			s.send(s.topic("orders", 4), 1, 1, 1, 1)
			s.begin()
			s.java(s.group+"-a", settings()...).do("start", s.group+"-ordres")
			s.settle(1)
		}
	}
	return []scenario{
		{
			name: "typo", client: "Java consumer, new protocol", play: missing(newProtocol),
			asked: "the group is stable, and no message arrives", source: "confluentinc/librdkafka#2981",
			truth: score.Truth{
				Fault:  "the subscribed topic is misspelled",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "idleMembers"},
			},
		},
		{
			name: "typo-classic", client: "Java consumer, classic protocol", play: missing(func(s ...string) []string { return s }),
			asked: "subscribed, joined, and no message", source: "confluentinc/confluent-kafka-python#1293",
			truth: score.Truth{
				Fault:  "the subscribed topic is misspelled",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "idleMembers"},
			},
		},
		{
			name: "grown-unseen", client: "Java consumer, classic protocol",
			asked:  "we raised the number of partitions, and the new ones are not read",
			source: "confluentinc/librdkafka#461, bsm/sarama-cluster#126",
			truth: score.Truth{
				Fault:  "partitions are added, and the group leader does not refresh its metadata",
				Causes: []string{"partitionsUnassigned"}, Ongoing: true, Pages: true,
				Symptoms: []string{"neverCommitted"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("unseen", "metadata.max.age.ms", "300000").do("start", topic)
				s.settle(1)
				time.Sleep(3 * time.Second)
				s.beginIn(topic, 4, 5)
				s.grow(topic, 6)
				time.Sleep(3 * time.Second)
				s.send(topic, 0, 0, 0, 0, 1, 1)
			},
		},
		{
			name: "deleted-topic", client: "Java consumer, new protocol",
			asked:  "messages stopped, and nobody deployed",
			source: "IBMStreams/streamsx.kafka#144",
			truth: score.Truth{
				Fault:  "the subscribed topic is deleted",
				Causes: []string{"topicMissing", "rebalance/metadata/topic"}, Ongoing: true, Pages: true,
				Symptoms: []string{"assignedTopicDeleted", "idleMembers"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("left-alone", newProtocol()...).do("start", topic)
				s.settle(1)
				s.begin()
				_, err := s.Admin().DeleteTopic(s.t.Context(), topic)
				s.must(err)
				time.Sleep(5 * time.Second)
			},
		},
	}
}

// changed returns the problem reports about changes to topics and subscriptions.
func changed() []scenario {
	grown := func(settings func(...string) []string) func(*reproduction) {
		return func(s *reproduction) {
			topic := s.topic("orders", 4)
			s.java(s.group+"-a", settings()...).do("start", topic)
			s.settle(1)
			s.begin()
			s.grow(topic, 6)
			s.awaitAssigned(6)
			s.settle(1)
		}
	}
	classic := func(s ...string) []string { return s }
	return []scenario{
		{
			name: "grown", client: "Java consumer, new protocol", play: grown(newProtocol),
			asked: "we added partitions: was that the rebalance?", source: "IBMStreams/streamsx.kafka#144",
			truth: score.Truth{
				Fault:    "partitions are added",
				Causes:   []string{partitionsAdded},
				Symptoms: []string{"partitionsUnassigned"},
			},
		},
		{
			name: "grown-classic", client: "Java consumer, classic protocol", play: grown(classic),
			asked: "we added partitions: was that the rebalance?", source: "IBMStreams/streamsx.kafka#144",
			truth: score.Truth{
				Fault:    "partitions are added",
				Causes:   []string{partitionsAdded},
				Symptoms: []string{"partitionsUnassigned"},
			},
		},
		{
			name: "pattern", client: "Java consumer, classic protocol, with a pattern",
			asked:  "somebody created a topic, and all our consumers rebalanced",
			source: "apache/kafka#5408",
			truth: score.Truth{
				Fault:    "a new topic matches the subscribed pattern",
				Causes:   []string{"rebalance/metadata/topic", "rebalance/regexResolved"},
				Symptoms: []string{"rebalance/subscriptionChanged"},
			},
			play: func(s *reproduction) {
				s.topic("orders", 4)
				s.java("pattern-a").do("match", "pattern-(orders|returns)") // must not match the topics of pattern-new
				s.settle(1)
				s.begin()
				s.topic("returns", 4)
				s.awaitAssigned(8)
				s.settle(1)
			},
		},
		{
			name: "pattern-new", client: "Java consumer, new protocol, with a pattern",
			asked:  "somebody created a topic, and our consumers rebalanced",
			source: "apache/kafka#5408",
			truth: score.Truth{
				Fault:    "a new topic matches the subscribed pattern",
				Causes:   []string{"rebalance/metadata/topic", "rebalance/regexResolved"},
				Symptoms: []string{"rebalance/subscriptionChanged"},
			},
			play: func(s *reproduction) {
				s.topic("orders", 4)
				s.java("matching-a", newProtocol()...).do("match", "pattern-new-.*")
				s.settle(1)
				s.begin()
				s.topic("returns", 4)
				s.awaitAssigned(8)
				s.settle(1)
			},
		},
		{
			name: "subscribes-to-more", client: "Java consumer, new protocol",
			asked:  "will subscribing to one more topic disturb the others?",
			source: "confluentinc/librdkafka#1224",
			truth: score.Truth{
				Fault:  "a member subscribes to another topic",
				Causes: []string{"rebalance/subscriptionChanged"}, Clients: []string{"more-a"},
			},
			play: func(s *reproduction) {
				orders, returns := s.topic("orders", 4), s.topic("returns", 4)
				m := s.java("more-a", newProtocol()...).do("start", orders)
				s.settle(1)
				s.begin()
				m.do("subscribe", orders, returns)
				s.awaitAssigned(8)
				s.settle(1)
			},
		},
		{
			name: "asked-for", client: "Java consumer, classic protocol",
			asked:  "nothing changed, and still there was a rebalance",
			source: "eclipse-hono/hono#3559",
			truth: score.Truth{
				Fault:  "the application calls enforceRebalance",
				Causes: []string{"rebalance/classicRebalance"},
			},
			play: func(s *reproduction) {
				m := s.java("asks", "metadata.max.age.ms", "300000").do("start", s.topic("orders", 4))
				s.settle(1)
				s.begin()
				m.do("rebalance", "test")
				time.Sleep(3 * time.Second)
				s.settle(1)
			},
		},
		{
			name: "moved-before", client: "Java consumer, new protocol",
			asked:  "partitions were moved all day; what was it this time?",
			source: "a cluster with a balancer that moves partitions all day",
			truth: score.Truth{
				Fault:    "a partition is added after replicas were reordered",
				Causes:   []string{partitionsAdded},
				Symptoms: []string{"partitionsUnassigned"},
			},
			play: func(s *reproduction) {
				orders, returns := s.topic("orders", 12), s.topic("returns", 12)
				s.turn(orders, returns)
				s.java("moved-a", newProtocol()...).do("start", orders, returns)
				s.settle(1)
				s.turn(orders) // reordering replicas does not change their racks
				time.Sleep(3 * time.Second)
				s.begin()
				s.grow(orders, 13)
				s.awaitAssigned(25)
				s.settle(1)
			},
		},
	}
}

// rackChanges returns the problem reports about broker changes. These affect every group, so they need their own batch.
func rackChanges() []scenario {
	return []scenario{
		{
			name: "racks", client: "Java consumer, new protocol",
			asked:  "the brokers were restarted, and consumers rebalance half an hour later",
			source: "KIP-1101",
			truth: score.Truth{
				Fault:  "a broker restarts in another rack",
				Causes: []string{"rebalance/metadata/racks"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("racks-a", newProtocol()...).do("start", topic)
				s.settle(1)
				s.turn(topic) // does not change the replica racks
				s.begin()
				s.must(s.StopBroker(2))
				s.must(s.StartBroker(2, realkafka.WithRack("other")))
				time.Sleep(10 * time.Second)
				s.settle(1)
			},
		},
	}
}
