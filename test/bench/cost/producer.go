package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// messages is how many each partition gets in a second.
const messages = 10

// producer writes to all partitions alike.
type producer struct {
	client *kgo.Client
	topics []string
	end    atomic.Int64 // the offset that every partition has reached
}

// run writes until ctx ends.
func (p *producer) run(ctx context.Context) error {
	for tick := time.Tick(time.Second); ctx.Err() == nil; <-tick {
		var records []*kgo.Record
		for _, topic := range p.topics {
			for i := range int32(partitions * messages) {
				records = append(records, &kgo.Record{Topic: topic, Partition: i % partitions})
			}
		}
		if err := p.client.ProduceSync(context.WithoutCancel(ctx), records...).FirstErr(); err != nil {
			return fmt.Errorf("produce: %w", err)
		}
		p.end.Add(messages)
	}
	return nil
}
