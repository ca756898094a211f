package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// messages is the number of messages produced per partition per second.
const messages = 10

// producer writes to all partitions at the same rate.
type producer struct {
	client *kgo.Client
	topics []string
	end    atomic.Int64 // the log end offset of every partition
}

// run produces until ctx is done.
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
