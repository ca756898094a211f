//go:build unix

package scenarios

import "time"

// secondRoundHealthy returns the healthy programs of the blind-2 batch.
func secondRoundHealthy() []scenario {
	return []scenario{{
		name: "pipeline-workers", client: "Kafka Connect",
		play: inFirstRound(java, func(r firstRound) {
			r.at(firstRoundAsked) // prepareBlindRound has started the worker
			r.expectMembers(1)
		}),
	}, {
		name: "connect-backup", client: "Kafka Connect",
		play: inFirstRound(java, func(r firstRound) {
			r.expectBehind(r.startSink(payments).topic)
		}),
	}, {
		name: "balance-table", client: "Kafka Streams, exactly-once",
		play: inFirstRound(java, func(r firstRound) {
			r.at(1.6)
			topic := r.keyedTraffic(2)
			r.input("count-changelog", 2, "cleanup.policy", "compact") // Kafka would place it on brokers that restart
			r.defaultStreams("v1", "classic", "processing.guarantee", "exactly_once_v2", "commit.interval.ms", "1000").
				do("start", "table", "-", topic)
			r.expectBehind(topic)
		}),
	}, {
		name: "fraud-scoring", client: "Flink",
		play: inFirstRound(java, func(r firstRound) {
			r.at(2.6)
			r.flink().do("start", orders, "120000")
			r.expectBehind(orders)
		}),
	}, {
		name: "sensor-totals", client: "Quix Streams",
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.at(1.2)
			r.startQuix(2)
			r.expectBehind(r.group)
		}),
	}, {
		name: "webhook-sender", client: "Parallel Consumer",
		play: inFirstRound(java, func(r firstRound) {
			r.at(3.4)
			r.parallelConsumer().do("start", payments)
			r.expectBehind(payments)
		}),
	}, {
		name: "history-import", client: "kafka-python",
		play: inFirstRound(kafkaPython, func(r firstRound) {
			topic := r.safeTraffic(2).topic
			r.send(topic, 1500, 1500)
			r.at(4)
			r.join(r.newMember("auto.offset.reset", "earliest").do("work", "100"), topic)
			r.expectBehind(topic)
		}),
	}, {
		name: "cart-service", client: "librdkafka, KIP-848",
		play: inFirstRound(librdkafka, func(r firstRound) {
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
	}, {
		name: "badge-printer", client: "KafkaJS",
		play: inFirstRound(kafkaJS, func(r firstRound) {
			topic := r.input("in", 1)
			r.startTeam(1, topic, "auto.offset.reset", "earliest")
			r.produceEvery(4*time.Minute, topic, 1)
			r.awaitCommits(1)
			r.expectBehind(topic)
		}),
	}}
}
