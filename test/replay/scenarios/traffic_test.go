//go:build unix

package scenarios

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"
)

// These topics have two partitions each. The workloads share them, which keeps the traffic low.
const (
	steady        = "steady"        // one message per second and partition
	bursty        = "bursty"        // 30 messages per partition every 45 s
	idle          = "idle"          // three messages per partition, at the start
	transactional = "transactional" // see produceTransactions
)

// hangingTimeout is the timeout of a transaction that stays open for the whole test.
const hangingTimeout = 24 * time.Hour

// produce writes counts[p] messages to each partition p of a topic.
func produce(ctx context.Context, client *kgo.Client, topic string, counts ...int) error {
	var records []*kgo.Record
	for p, count := range counts {
		for i := range count {
			records = append(records, &kgo.Record{Topic: topic, Partition: int32(p), Value: fmt.Append(nil, p, i)})
		}
	}
	return client.ProduceSync(ctx, records...).FirstErr()
}

// send writes counts[p] messages to each partition p of a topic.
func (s *reproduction) send(topic string, counts ...int) {
	s.must(produce(s.t.Context(), s.newClient(), topic, counts...))
}

func (s *reproduction) produceEvery(interval time.Duration, topic string, counts ...int) {
	client := s.newClient()
	s.every(interval, func(ctx context.Context) {
		if err := produce(ctx, client, topic, counts...); ctx.Err() == nil {
			assert.NoError(s.t, err)
		}
	})
}

func (s *reproduction) produceSharedTopics() {
	for _, topic := range []string{steady, bursty, idle, transactional} {
		s.createTopic(topic, 2, 3, nil)
	}
	s.must(produce(s.t.Context(), s.newClient(), idle, 3, 3))
	s.produceEvery(time.Second, steady, 1, 1)
	s.produceEvery(45*time.Second, bursty, 30, 30)
	s.produceTransactions()
}

// produceTransactions writes 12 transactions every three minutes, and aborts every third. The log therefore ends in an
// aborted transaction for longer than it takes a stall to become a warning.
func (s *reproduction) produceTransactions() {
	client := s.newClient(kgo.TransactionalID(transactional))
	s.every(3*time.Minute, func(ctx context.Context) {
		for i := 1; i <= 12 && ctx.Err() == nil; i++ {
			err := errors.Join(client.BeginTransaction(), produce(ctx, client, transactional, 2, 2))
			if err = errors.Join(err, client.EndTransaction(ctx, err == nil && i%3 != 0)); err != nil && ctx.Err() == nil {
				s.t.Log("transaction:", err)
			}
			time.Sleep(time.Second)
		}
	})
}

// feed creates a topic with two partitions, and writes a JSON message with a key to each of them every two seconds.
func (s *reproduction) feed(topic string) string {
	client := s.newClient()
	s.createTopic(topic, 2, -1, nil)
	s.every(2*time.Second, func(ctx context.Context) {
		for p := range int32(2) {
			client.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: p, Key: fmt.Append(nil, p), Value: fmt.Append(nil, p)}, nil)
		}
	})
	return topic
}

// poison writes a message that is not JSON to partition 0. Its key and its value are "poison".
func (s *reproduction) poison(topic string) {
	s.must(s.newClient().ProduceSync(s.t.Context(), &kgo.Record{Topic: topic, Key: []byte("poison"), Value: []byte("poison")}).FirstErr())
}
