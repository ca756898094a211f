//go:build unix

package scenarios

import (
	"fmt"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/replay/score"
)

// topicFaults returns topics that are missing, grow or are re-created, and subscriptions that change.
func topicFaults() []scenario {
	missing := func(settings func(...string) []string) func(*reproduction) {
		return func(s *reproduction) {
			s.send(s.topic("orders", 4), 1, 1, 1, 1)
			s.begin()
			s.java(s.group+"-a", settings()...).do("start", s.group+"-ordres")
			s.settle(1)
		}
	}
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
			name: "typo", batch: "reports", client: "Java consumer, new protocol", play: missing(newProtocol),
			asked: "the group is stable, and no message arrives", source: "confluentinc/librdkafka#2981",
			truth: score.Truth{
				Fault:  "the subscribed topic is misspelled",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "idleMembers"},
			},
		},
		{
			name: "typo-classic", batch: "reports", client: "Java consumer, classic protocol",
			play:  missing(func(s ...string) []string { return s }),
			asked: "subscribed, joined, and no message", source: "confluentinc/confluent-kafka-python#1293",
			truth: score.Truth{
				Fault:  "the subscribed topic is misspelled",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "idleMembers"},
			},
		},
		{
			name: "topic-typo", batch: "findings", client: "Java consumer",
			truth: score.Truth{
				Fault:  "the subscribed topic is misspelled",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "idleMembers"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.defaultJava("consumer").do("start", "staedy")
			},
		},
		{
			name: "one-topic-absent", batch: "trial", client: kafkaGo, source: "segmentio/kafka-go#1211",
			asked: "why does the reader of a new group fetch nothing, although its topic has messages?",
			truth: score.Truth{
				Fault:  "one of two subscribed topics does not exist",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{"partitionsUnassigned", "neverCommitted", joined},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				s.begin()
				s.library(kafkaGo, "app").do("start", topic, s.group+"-later")
				time.Sleep(noticeStall)
			},
		},
		{
			name: "deleted-topic", batch: "reports", client: "Java consumer, new protocol",
			asked:  "messages stopped, and there was no deployment",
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
		{
			name: "recreated-topic", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:  "the topic is re-created while the member is suspended",
				Causes: []string{"assignedTopicDeleted", "rebalance/metadata/id"}, Ongoing: true, Pages: true,
				Symptoms: []string{
					"partitionsUnassigned", "topicMissing", "rebalance/metadata/topic", "state/Reconciling", "rebalanceWaiting",
					"neverCommitted", "offsetsRemoved", "stuck",
				},
			},
			play: recreateUnderFrozenMember,
		},
		{
			name: "quick-recreate", batch: "trial", client: "librdkafka", source: "confluentinc/confluent-kafka-python#1787",
			asked: "why does my consumer silently miss messages, although it still has its assignment?",
			truth: score.Truth{
				Fault:  "the topic is re-created, and the member keeps its position",
				Causes: []string{"assignedTopicDeleted", "rebalance/metadata/id"}, Ongoing: true, Pages: true,
				Symptoms: []string{"neverCommitted", "offsetsRemoved", "offsetResetApplied", "stuck", "topicMissing"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 50)
				s.defaultLibrdkafka("1", "classic", "topic.metadata.refresh.interval.ms", "300000", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(1)
				time.Sleep(10 * time.Second)
				s.beginIn(topic, 0)
				_, err := s.Admin().DeleteTopic(s.t.Context(), topic)
				s.must(err)
				s.input("in", 1)
				time.Sleep(5 * time.Second)
				s.produceEvery(15*time.Second, topic, 1)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "grown", batch: "reports", client: "Java consumer, new protocol", play: grown(newProtocol),
			asked: "we added partitions: was that the rebalance?", source: "IBMStreams/streamsx.kafka#144",
			truth: score.Truth{
				Fault:    "partitions are added",
				Causes:   []string{partitionsAdded},
				Symptoms: []string{"partitionsUnassigned"},
			},
		},
		{
			name: "grown-classic", batch: "reports", client: "Java consumer, classic protocol", play: grown(classic),
			asked: "we added partitions: was that the rebalance?", source: "IBMStreams/streamsx.kafka#144",
			truth: score.Truth{
				Fault:    "partitions are added",
				Causes:   []string{partitionsAdded},
				Symptoms: []string{"partitionsUnassigned"},
			},
		},
		{
			name: "grown-unseen", batch: "reports", client: "Java consumer, classic protocol",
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
		// The group leader does not refresh its metadata until a broker restarts.
		{
			name: "new-partitions", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "partitions are added, and the group leader does not refresh its metadata",
				Causes: []string{"partitionsUnassigned"}, Ongoing: true, Pages: true,
				Symptoms: []string{"neverCommitted"},
			},
			play: func(s *reproduction) {
				topic := s.topicWithMessages(3, nil)
				s.consume(kgo.ConsumeTopics(topic), kgo.MetadataMaxAge(time.Hour))
				s.awaitCommits(2)
				time.Sleep(15 * time.Second) // let the metadata refreshes that follow a start finish
				s.beginIn(topic, 2, 3)
				s.grow(topic, 4)
				time.Sleep(2 * time.Second) // a producer rejects partitions that its metadata lacks
				s.send(topic, 0, 0, 3, 3)
			},
		},
		{
			name: "added-partitions", batch: "trial", client: sarama, source: "IBM/sarama#1739",
			asked: "why are the messages in the partitions that I added not consumed?",
			truth: score.Truth{
				Fault:  "partitions are added, and the group leader does not refresh its metadata",
				Causes: []string{"partitionsUnassigned"}, Ongoing: true, Pages: true,
				Symptoms: []string{"neverCommitted"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				s.library(sarama, "app").do("start", topic)
				s.awaitCommits(2)
				time.Sleep(10 * time.Second)
				s.beginIn(topic, 2, 3)
				s.extend(topic, 2, 4)
				s.produceEvery(time.Second, topic, 0, 0, 1, 1)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "moved-before", batch: "reports", client: "Java consumer, new protocol",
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
		{
			name: "pattern", batch: "reports", client: "Java consumer, classic protocol, with a pattern",
			asked:  "a topic was created, and all our consumers rebalanced",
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
			name: "pattern-new", batch: "reports", client: "Java consumer, new protocol, with a pattern",
			asked:  "a topic was created, and our consumers rebalanced",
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
			name: "subscribes-to-more", batch: "reports", client: "Java consumer, new protocol",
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
	}
}

// recreateUnderFrozenMember re-creates the topic of a KIP-848 member that is suspended, and has a session timeout long
// enough to keep its assignment.
func recreateUnderFrozenMember(s *reproduction) {
	config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	config.Name, config.Value = "consumer.session.timeout.ms", new(fmt.Sprint(hangingTimeout.Milliseconds()))
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: s.group,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config},
	}}
	resp, err := req.RequestWith(s.t.Context(), s.newClient())
	s.must(err)
	s.must(kerr.ErrorForCode(resp.Resources[0].ErrorCode))

	topic := s.topicWithMessages(3, nil)
	m := s.defaultLibrdkafka("a", "consumer").do("start", topic)
	s.awaitCommits(2)
	s.begin()
	s.must(m.Signal(syscall.SIGSTOP))
	time.Sleep(time.Second)
	_, err = s.Admin().DeleteTopic(s.t.Context(), topic)
	s.must(err)
	await.Until(s.t, "the topic is re-created", func() error {
		_, err := s.Admin().CreateTopic(s.t.Context(), 2, 3, nil, topic)
		return err
	})
	time.Sleep(2 * time.Second) // until every broker knows the new topic
	s.send(topic, 3, 3)
}
