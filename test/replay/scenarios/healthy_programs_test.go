//go:build unix

package scenarios

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// healthyPrograms returns healthy applications that run next to the faults of public reports.
func healthyPrograms() []scenario {
	return []scenario{
		{
			name: "integration-workers", batch: "blind-1", client: "Kafka Connect",
			play: asReport(java, func(r report) {
				r.at(reportAsked) // prepareReports has started the worker
				r.expectMembers(1)
			}),
		},
		{
			name: "connect-lake", batch: "blind-1", client: "Kafka Connect",
			play: asReport(java, func(r report) {
				r.expectBehind(r.startSink(orders).topic)
			}),
		},
		{
			name: "visit-counter", batch: "blind-1", client: "Kafka Streams",
			play: asReport(java, func(r report) {
				r.at(1.6)
				r.input("by-value-repartition", 2, "retention.ms", "-1") // Kafka would place these topics on brokers that fail
				r.input("count-changelog", 2, "cleanup.policy", "compact")
				r.defaultStreams("v1", "classic", "commit.interval.ms", "30000").do("start", string(realkafka.Count), r.input("out", 1), orders)
				r.expectBehind(orders)
			}),
		},
		{
			name: "parcel-service", batch: "blind-1", client: "Spring Kafka",
			play: asReport(java, func(r report) {
				r.at(2.1)
				r.spring().do("start", "one-group")
				r.expectBehind(orders)
				r.expectBehind(payments)
			}),
		},
		{
			name: "revenue-job", batch: "blind-1", client: "Flink",
			play: asReport(java, func(r report) {
				r.at(2.6)
				r.flink().do("start", payments, "60000")
				r.expectBehind(payments)
			}),
		},
		{
			name: "mail-sender", batch: "blind-1", client: "KafkaJS",
			play: asReport(kafkaJS, func(r report) {
				r.deployAt(9, func(string) *member { return r.startTeam(1, orders)[0] })
				r.expectBehind(orders)
			}),
		},
		{
			name: "stock-levels", batch: "blind-1", client: "kafka-go",
			play: asReport(kafkaGo, func(r report) {
				topic := r.replicatedTopic(rolledBroker)
				r.startTeam(2, topic)
				r.rollBroker()
				r.restoreLeader(topic, rolledBroker)
				r.expectBehind(topic)
			}),
		},
		{
			name: "invoice-export", batch: "blind-1", client: "franz-go",
			play: asReport(franzGo, func(r report) {
				for due := minute(1.5); due < reportAsked; due += 2 {
					r.at(due)
					r.runJob()
				}
				r.expectBehind(orders)
			}),
		},
		{
			name: "photo-resizer", batch: "blind-1", client: "librdkafka, KIP-848",
			play: asReport(librdkafka, func(r report) {
				r.protocol = "consumer"
				topic := r.input("in", 2)
				r.startTeam(1, topic).do("work", "500")
				r.produceEvery(2*time.Minute, topic, 45, 45)
				r.expectBehind(topic)
			}),
		},
		{
			name: "consent-updates", batch: "blind-1", client: "aiokafka",
			play: asReport(aiokafka, func(r report) {
				topic, producer := r.input("in", 2), r.newClient(kgo.TransactionalID(r.group))
				r.startTeam(1, topic, "isolation.level", "read_committed", "auto.offset.reset", "earliest")
				for due := minute(1.5); due < 5.8; due += 0.2 {
					r.at(due)
					r.must(producer.BeginTransaction())
					r.must(produce(r.t.Context(), producer, topic, 3, 3))
					r.must(producer.EndTransaction(r.t.Context(), kgo.TryCommit))
				}
				r.expectBehind(topic)
			}),
		},
		{
			name: "pipeline-workers", batch: "blind-2", client: "Kafka Connect",
			play: asReport(java, func(r report) {
				r.at(reportAsked) // prepareReports has started the worker
				r.expectMembers(1)
			}),
		},
		{
			name: "connect-backup", batch: "blind-2", client: "Kafka Connect",
			play: asReport(java, func(r report) {
				r.expectBehind(r.startSink(payments).topic)
			}),
		},
		{
			name: "balance-table", batch: "blind-2", client: "Kafka Streams, exactly-once",
			play: asReport(java, func(r report) {
				r.at(1.6)
				topic := r.keyedTraffic(2)
				r.input("count-changelog", 2, "cleanup.policy", "compact") // Kafka would place it on brokers that restart
				r.defaultStreams("v1", "classic", "processing.guarantee", "exactly_once_v2", "commit.interval.ms", "1000").
					do("start", "table", "-", topic)
				r.expectBehind(topic)
			}),
		},
		{
			name: "fraud-scoring", batch: "blind-2", client: "Flink",
			play: asReport(java, func(r report) {
				r.at(2.6)
				r.flink().do("start", orders, "120000")
				r.expectBehind(orders)
			}),
		},
		{
			name: "sensor-totals", batch: "blind-2", client: "Quix Streams",
			play: asReport(librdkafka, func(r report) {
				r.at(1.2)
				r.startQuix(2)
				r.expectBehind(r.group)
			}),
		},
		{
			name: "webhook-sender", batch: "blind-2", client: "Parallel Consumer",
			play: asReport(java, func(r report) {
				r.at(3.4)
				r.parallelConsumer().do("start", payments)
				r.expectBehind(payments)
			}),
		},
		{
			name: "history-import", batch: "blind-2", client: "kafka-python",
			play: asReport(kafkaPython, func(r report) {
				topic := r.safeTraffic(2).topic
				r.send(topic, 1500, 1500)
				r.at(4)
				r.join(r.newMember("auto.offset.reset", "earliest").do("work", "100"), topic)
				r.expectBehind(topic)
			}),
		},
		{
			name: "cart-service", batch: "blind-2", client: "librdkafka, KIP-848",
			play: asReport(librdkafka, func(r report) {
				r.protocol = "consumer"
				topic := r.safeTraffic(4).topic
				r.startTeam(1, topic)
				r.at(8.5)
				added := r.startTeam(2, topic)
				r.at(11)
				added[1].do("stop")
				r.expectBehind(topic)
				r.expectMembers(2)
			}),
		},
		{
			name: "badge-printer", batch: "blind-2", client: "KafkaJS",
			play: asReport(kafkaJS, func(r report) {
				topic := r.input("in", 1)
				r.startTeam(1, topic, "auto.offset.reset", "earliest")
				r.produceEvery(4*time.Minute, topic, 1)
				r.awaitCommits(1)
				r.expectBehind(topic)
			}),
		},
		{
			name: "reused-group", batch: "trial", client: kafkaPython, source: "dpkp/kafka-python#708",
			asked: "why do I get only the newest message, although auto_offset_reset is earliest?",
			truth: score.Truth{
				Symptoms: []string{restart, joined, left, "noConsumers"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 7)
				start := func() *member { return s.library(kafkaPython, "app", offsetReset, "earliest").do("start", topic) }
				m := start()
				s.awaitCommits(1)
				m.do("stop")
				time.Sleep(noticeEvent)
				s.send(topic, 1)
				start()
				time.Sleep(noticeEvent)
			},
		},
	}
}
