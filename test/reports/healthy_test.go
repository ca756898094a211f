//go:build e2e && unix

package reports

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/test/realkafka"
)

// healthyWorkloads returns groups of all eight client libraries that must not get a warning.
func healthyWorkloads() (all []workload) {
	for i, pattern := range []string{steady, bursty, idle, transactional, "rare"} {
		topic, interval := pattern, 5*time.Second
		if pattern == "rare" {
			topic, interval = steady, time.Minute
		}
		settings := []string{"auto.commit.interval.ms", fmt.Sprint(interval.Milliseconds()), "isolation.level", "read_committed"}
		protocols := []string{"classic", "consumer"}
		all = append(all,
			workload{name: pattern + "-java", start: func(s *reproduction) {
				s.defaultJava(protocols[i%2], settings...).do("start", topic)
			}},
			workload{name: pattern + "-librdkafka", start: func(s *reproduction) {
				s.defaultLibrdkafka("a", protocols[(i+1)%2], settings...).do("start", topic)
			}},
			// franz-go commits the offset after its last message, which stays in front of an aborted transaction.
			workload{name: pattern + "-franz-go", unknownLag: topic == transactional, start: func(s *reproduction) {
				s.franzGo(s.group).do("defaults").do("commit-interval", interval.String()).do("read-committed").do("start", topic)
			}})
		for _, library := range []string{sarama, kafkaGo, kafkaJS, kafkaPython, aiokafka} {
			// Like franz-go, sarama and KafkaJS do not commit past an aborted transaction.
			unknownLag := topic == transactional && (library == sarama || library == kafkaJS)
			all = append(all, workload{name: pattern + "-" + library, unknownLag: unknownLag, start: func(s *reproduction) {
				m := s.library(library, s.group, "auto.offset.reset", "earliest", "isolation.level", "read_committed")
				if pattern == "rare" { // otherwise, the library commits as it does by default
					m.set("auto.commit.interval.ms", fmt.Sprint(interval.Milliseconds()))
				}
				m.do("start", topic)
			}})
		}
	}
	return append(all,
		workload{name: "streams-count", start: func(s *reproduction) {
			s.streams(s.group, "commit.interval.ms", "30000", "metadata.max.age.ms", "30000").
				do("start", string(realkafka.Count), s.createTopic(s.group+"-out", 1, 3, nil), steady)
		}},
		workload{name: "streams-exactly-once", start: func(s *reproduction) {
			s.streams(s.group, "group.protocol", "classic", "processing.guarantee", "exactly_once_v2",
				"commit.interval.ms", "3000", "transaction.timeout.ms", "60000", "metadata.max.age.ms", "30000").
				do("start", string(realkafka.Pass), s.createTopic(s.group+"-out", 1, 3, nil), transactional)
		}},
		workload{name: "assign", start: func(s *reproduction) { s.assignJob(10*time.Second, 100) }},
		workload{name: "assign-rare", start: func(s *reproduction) { s.assignJob(2*time.Minute, 1000) }},
	)
}
