//go:build unix

package scenarios

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/replay/score"
)

// transactionFaults returns open transactions that hold back read_committed consumers.
func transactionFaults() []scenario {
	return append([]scenario{
		{
			name: "open-transaction", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:  "a producer leaves a transaction open",
				Causes: []string{"openTransaction"}, Ongoing: true, Pages: true,
				Symptoms: []string{"stuck"},
			},
			play: func(s *reproduction) {
				topic := s.createTopic(s.group, 1, 3, nil)
				s.produceEvery(2*time.Second, topic, 1)
				s.defaultLibrdkafka("a", "classic").do("start", topic)
				s.awaitCommits(1)
				producer := s.newClient(kgo.TransactionalID("checkout-writer"), kgo.TransactionTimeout(hangingTimeout))
				s.beginIn(topic, 0)
				s.must(producer.BeginTransaction())
				s.must(produce(s.t.Context(), producer, topic, 1))
			},
		},
	}, matrix(
		fault{
			name: "open-transaction", batch: "causes-held-out", clients: mainClients("consumer", "classic", "classic"),
			truth: halts("a producer leaves a transaction open", []string{"openTransaction"}),
			play: func(c *cell) {
				topic := c.newTraffic(spread).topic
				c.startTeam(1, topic, "isolation.level", "read_committed")
				producer := c.newClient(kgo.TransactionalID(c.group), kgo.TransactionTimeout(longSession))
				c.injectFault()
				c.beginIn(topic, 0)
				c.must(producer.BeginTransaction())
				c.must(produce(c.t.Context(), producer, topic, 1))
			},
		},
	)...)
}
