//go:build unix

package scenarios

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/realkafka"
)

// firstRoundHealthy returns the healthy programs of the blind-1 batch.
func firstRoundHealthy() []scenario {
	return []scenario{{
		name: "integration-workers", client: "Kafka Connect",
		play: inFirstRound(java, func(r firstRound) {
			r.at(firstRoundAsked) // prepareBlindRound has started the worker
			r.expectMembers(1)
		}),
	}, {
		name: "connect-lake", client: "Kafka Connect",
		play: inFirstRound(java, func(r firstRound) {
			r.expectBehind(r.startSink(orders).topic)
		}),
	}, {
		name: "visit-counter", client: "Kafka Streams",
		play: inFirstRound(java, func(r firstRound) {
			r.at(1.6)
			r.input("by-value-repartition", 2, "retention.ms", "-1") // Kafka would place these topics on brokers that fail
			r.input("count-changelog", 2, "cleanup.policy", "compact")
			r.defaultStreams("v1", "classic", "commit.interval.ms", "30000").do("start", string(realkafka.Count), r.input("out", 1), orders)
			r.expectBehind(orders)
		}),
	}, {
		name: "parcel-service", client: "Spring Kafka",
		play: inFirstRound(java, func(r firstRound) {
			r.at(2.1)
			r.spring().do("start", "one-group")
			r.expectBehind(orders)
			r.expectBehind(payments)
		}),
	}, {
		name: "revenue-job", client: "Flink",
		play: inFirstRound(java, func(r firstRound) {
			r.at(2.6)
			r.flink().do("start", payments, "60000")
			r.expectBehind(payments)
		}),
	}, {
		name: "mail-sender", client: "KafkaJS",
		play: inFirstRound(kafkaJS, func(r firstRound) {
			r.deployAt(9, func(string) *member { return r.startTeam(1, orders)[0] })
			r.expectBehind(orders)
		}),
	}, {
		name: "stock-levels", client: "kafka-go",
		play: inFirstRound(kafkaGo, func(r firstRound) {
			topic := r.replicatedTopic(rolledBroker)
			r.startTeam(2, topic)
			r.rollBroker()
			r.restoreLeader(topic, rolledBroker)
			r.expectBehind(topic)
		}),
	}, {
		name: "invoice-export", client: "franz-go",
		play: inFirstRound(franzGo, func(r firstRound) {
			for due := minute(1.5); due < firstRoundAsked; due += 2 {
				r.at(due)
				r.runJob()
			}
			r.expectBehind(orders)
		}),
	}, {
		name: "photo-resizer", client: "librdkafka, KIP-848",
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.protocol = "consumer"
			topic := r.input("in", 2)
			r.startTeam(1, topic).do("work", "500")
			r.produceEvery(2*time.Minute, topic, 45, 45)
			r.expectBehind(topic)
		}),
	}, {
		name: "consent-updates", client: "aiokafka",
		play: inFirstRound(aiokafka, func(r firstRound) {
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
	}}
}
