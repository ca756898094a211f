//go:build unix

package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/pause"
)

// poisonPill is the value of the message that a member's handler cannot process.
const poisonPill = "poison pill"

// traffic holds the scenario's producers.
type traffic struct {
	cancels []context.CancelFunc
	running sync.WaitGroup
}

// produce writes perSecond messages to a topic every second, to each partition in turn, until the traffic is stopped.
func (r *runner) produce(ctx context.Context, topic string, perSecond int) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(r.cluster.Bootstrap()...), kgo.DefaultProduceTopic(topic),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.MetadataMinAge(metadataAge/2), kgo.MetadataMaxAge(metadataAge))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	r.traffic.cancels = append(r.traffic.cancels, cancel)
	r.traffic.running.Go(func() {
		defer client.Close()
		for pause.For(ctx, time.Second) == nil {
			for i := range perSecond { // the client retries while a broker restarts
				client.Produce(ctx, &kgo.Record{Key: fmt.Append(nil, i), Value: fmt.Append(nil, topic, i)}, nil)
			}
		}
	})
	return nil
}

func (t *traffic) stop() {
	for _, cancel := range t.cancels {
		cancel()
	}
	t.running.Wait()
}
