//go:build unix

package scenarios

import (
	"time"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/score"
)

// firstRoundClients returns the reports of the blind-1 batch about applications without a framework.
func firstRoundClients() []scenario {
	return []scenario{{
		name: "quote-cache", client: "librdkafka, imitating a fixed bug",
		asked:  "Why do commits fail with \"Not coordinator\"?",
		source: "confluentinc/librdkafka#2791",
		truth:  score.Truth{Fault: "a client with a manual assignment stops committing when its coordinator moves"},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.commits = true
			topic := r.safeTraffic(2).topic
			m := r.join(r.newMember().do("assign", "2"), topic)
			r.breakAt(6.35)
			m.do("commit", "3600000")
			r.moveToWitness(kafka.OffsetsTopic, r.offsetsPartition())
			r.expectBehind(topic, 0, 1)
		}),
	}, {
		name: "document-indexer", client: "Java consumer",
		asked:  "Why are messages missing after a restart?",
		source: "BigDataDevs/kafka-elasticsearch-consumer#78",
		truth: score.Truth{
			Fault:         "after a restart, the member commits its first poll without processing it",
			LeavesNoTrace: true,
		},
		play: inFirstRound(java, func(r firstRound) {
			r.commits = true
			topic := r.safeTraffic(1).topic
			m := r.startTeam(1, topic, "max.poll.records", "500")[0].do("work", "50")
			r.breakAt(12.6)
			m.do("stop")
			time.Sleep(20 * time.Second)
			before := r.committed()
			r.join(m.do("work", "0"), topic)
			await.True(r.t, "the first poll is committed", func() bool {
				time.Sleep(pollInterval)
				return r.committed() > before
			})
			m.do("work", "50")
			r.expectBehind(topic)
		}),
	}, {
		name: "order-status", client: "librdkafka",
		asked:  "Why is one partition not moving?",
		source: "tusharagrawal.in/blog/kafka-consumer-lag-2-million-debugging-war-story",
		truth:  score.Truth{Fault: "the handler retries a malformed message forever", Ongoing: true, Pages: true},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.commits = true
			topic := r.safeTraffic(4).topic
			members := r.startTeam(2, topic)
			r.breakAt(7.15)
			r.affects(2)
			r.retry(members, 2, r.nextOffset(topic, 2))
			r.expectBehind(topic, 2)
		}),
	}, {
		name: "catalog-sync", client: "kafka-go",
		asked:  "Why does the lag grow with flat traffic and no rebalances?",
		source: "samarthjindal.com/blog/kafka-consumer-lag-incident",
		truth:  score.Truth{Fault: "the handler becomes 30 times slower", Ongoing: true, Pages: true},
		play: inFirstRound(kafkaGo, func(r firstRound) {
			topic := r.safeTraffic(4).topic
			members := r.startTeam(2, topic).do("work", "200")
			r.breakAt(6.75)
			members.do("work", "6000")
			r.expectBehind(topic, 0, 1, 2, 3)
		}),
	}}
}
