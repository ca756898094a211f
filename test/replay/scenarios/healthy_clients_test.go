//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// healthyClients returns groups of all eight client libraries that must not get a warning.
func healthyClients() (all []scenario) {
	for i, pattern := range []string{steady, bursty, idle, transactional, "rare"} {
		topic, interval := pattern, 5*time.Second
		if pattern == "rare" {
			topic, interval = steady, time.Minute
		}
		settings := []string{"auto.commit.interval.ms", fmt.Sprint(interval.Milliseconds()), "isolation.level", "read_committed"}
		protocols := []string{"classic", "consumer"}
		all = append(all,
			scenario{name: pattern + "-java", client: "Java consumer", play: func(s *reproduction) {
				s.defaultJava(protocols[i%2], settings...).do("start", topic)
			}},
			scenario{name: pattern + "-librdkafka", client: "librdkafka", play: func(s *reproduction) {
				s.defaultLibrdkafka("a", protocols[(i+1)%2], settings...).do("start", topic)
			}},
			scenario{name: pattern + "-franz-go", client: "franz-go", play: func(s *reproduction) {
				s.franzGo(s.group).do("defaults").do("commit-interval", interval.String()).do("read-committed").do("start", topic)
			}})
		for _, library := range []string{sarama, kafkaGo, kafkaJS, kafkaPython, aiokafka} {
			all = append(all, scenario{name: pattern + "-" + library, client: library, play: func(s *reproduction) {
				m := s.library(library, s.group, "auto.offset.reset", "earliest", "isolation.level", "read_committed")
				if pattern == "rare" { // otherwise, the library commits as it does by default
					m.set("auto.commit.interval.ms", fmt.Sprint(interval.Milliseconds()))
				}
				m.do("start", topic)
			}})
		}
	}
	assigns := score.Truth{Symptoms: []string{"commitsWithoutMembers", empty}}
	all = append(all,
		scenario{name: "streams-count", client: "Kafka Streams", play: func(s *reproduction) {
			s.streams(s.group, "commit.interval.ms", "30000", "metadata.max.age.ms", "30000").
				do("start", string(realkafka.Count), s.createTopic(s.group+"-out", 1, 3, nil), steady)
		}},
		scenario{name: "streams-exactly-once", client: "Kafka Streams", play: func(s *reproduction) {
			s.streams(s.group, "group.protocol", "classic", "processing.guarantee", "exactly_once_v2",
				"commit.interval.ms", "3000", "transaction.timeout.ms", "60000", "metadata.max.age.ms", "30000").
				do("start", string(realkafka.Pass), s.createTopic(s.group+"-out", 1, 3, nil), transactional)
		}},
		scenario{name: "assign", client: "franz-go", truth: assigns, play: func(s *reproduction) { s.assignJob(10*time.Second, 100) }},
		scenario{name: "assign-rare", client: "franz-go", truth: assigns, play: func(s *reproduction) { s.assignJob(2*time.Minute, 1000) }},
	)
	for i := range all {
		all[i].batch = "findings"
	}
	return all
}
