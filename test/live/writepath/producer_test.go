//go:build e2e && linux

package writepath

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// load describes what a producer writes.
type load struct {
	topic           string
	perSecond, size int
	// age is how old the timestamps are.
	age time.Duration
}

// producer writes at a steady rate, and records the acknowledgments of about 50 messages per second.
type producer struct {
	stop func()

	mu    sync.Mutex
	acked []ack
}

type ack struct {
	id        uint64
	partition int32
	at        time.Time
	latency   time.Duration
}

// produce uses the topic as the client ID.
func (w *world) produce(t *testing.T, l load, options ...kgo.Opt) *producer {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(w.Bootstrap()...), kgo.ClientID(l.topic), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(5 * time.Millisecond), kgo.MaxBufferedRecords(200_000),
		kgo.MetadataMinAge(100 * time.Millisecond),
	}, options...)...)
	require.NoError(t, err)
	p := new(producer)
	stop := repeat(1, func(ctx context.Context) {
		const tick = 20 * time.Millisecond
		perTick := l.perSecond / int(time.Second/tick)
		for id, ticks := uint64(0), time.Tick(tick); ctx.Err() == nil; <-ticks {
			for range perTick {
				id++
				r := &kgo.Record{Topic: l.topic, Value: make([]byte, l.size), Timestamp: time.Now().Add(-l.age)}
				binary.BigEndian.PutUint64(r.Value, id)
				isRecorded := id%uint64(perTick) == 0
				client.TryProduce(context.Background(), r, func(r *kgo.Record, err error) {
					if err == nil && isRecorded {
						p.note(ack{binary.BigEndian.Uint64(r.Value), r.Partition, time.Now(), time.Since(r.Timestamp) - l.age})
					}
				})
			}
		}
	})
	p.stop = sync.OnceFunc(func() {
		stop()
		client.Close()
	})
	t.Cleanup(p.stop)
	return p
}

func (p *producer) note(a ack) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.acked = append(p.acked, a)
}

// latency returns the median latency of the slowest partition in the last 30 s.
func (p *producer) latency() (worst time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	byPartition := make(map[int32][]time.Duration)
	for _, a := range p.acked {
		if time.Since(a.at) < 30*time.Second {
			byPartition[a.partition] = append(byPartition[a.partition], a.latency)
		}
	}
	for _, all := range byPartition {
		slices.Sort(all)
		worst = max(worst, all[len(all)/2])
	}
	return worst
}

// repeat calls work again and again in n goroutines, until stop is called.
func repeat(n int, work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	for range n {
		all.Go(func() {
			for ctx.Err() == nil {
				work(ctx)
			}
		})
	}
	return func() {
		cancel()
		all.Wait()
	}
}
