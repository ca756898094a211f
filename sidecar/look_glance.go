package sidecar

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/inflight"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/lag/logends"
	"github.com/kraftside/kraftside/sidecar/internal/grouppoll"
)

// maxGlanced is the largest cluster whose brokers are all asked at once. Finding the right ones first would take two more round trips.
const maxGlanced = 16

// glance is the first look of a one-shot query at its group. It also opens the connections that the sources need later, which take up
// to six round trips each. It is safe for concurrent use.
type glance struct {
	group   string
	offsets atomic.Pointer[glancedOffsets]
	line    atomic.Pointer[string]
}

// glancedOffsets holds committed offsets, and when they arrived.
type glancedOffsets struct {
	committed map[lag.Partition]int64
	at        time.Time
}

// run asks every broker for the group, and then for its log end offsets. A failure is not reported, because the sources run into it too.
func (g *glance) run(ctx context.Context, client *kgo.Client, brokers []kafka.NodeID) {
	if len(brokers) > maxGlanced {
		return
	}
	var requests inflight.Set[kafka.NodeID]
	for _, id := range brokers {
		requests.Start(id, func() func() {
			if found := grouppoll.GlanceAt(ctx, client.Broker(int(id)), g.group); found != nil {
				g.measure(ctx, client, brokers, found)
			}
			return func() {}
		})
	}
	requests.Finish()
}

func (g *glance) measure(ctx context.Context, client *kgo.Client, brokers []kafka.NodeID, found *grouppoll.Glance) {
	committed := make(map[lag.Partition]int64)
	for topic, offsets := range found.Committed {
		for number, offset := range offsets {
			committed[lag.Partition{Topic: topic, Number: number}] = offset
		}
	}
	g.offsets.Store(&glancedOffsets{committed, time.Now()})
	state := fmt.Sprintf("%s: %s, %s", human.Name(g.group), found.State, human.Count(found.Members, "member"))
	g.line.Store(&state)

	partitions, lags := slices.SortedFunc(maps.Keys(committed), lag.Partition.Compare), make(map[lag.Partition]int64)
	var requests inflight.Set[kafka.NodeID]
	defer requests.Finish()
	for _, id := range brokers {
		requests.Start(id, func() func() {
			ends, _ := logends.NewBroker(id, client.Broker(int(id))).Ends(ctx, partitions) // only a partition's leader has its offset
			return func() {
				for p, end := range ends {
					if end.Err == nil && end.Offset >= 0 {
						lags[p] = max(0, end.Offset-committed[p])
					}
				}
			}
		})
	}
	if requests.Collect(brokerPatience); len(lags) > 0 && len(lags) == len(partitions) {
		var sum int64
		for _, messages := range lags {
			sum += messages
		}
		g.line.Store(new(state + ", a lag of " + human.Count(sum, "message")))
	}
}

// before puts what is known about the group in front of a description of the current step.
func (g *glance) before(step string) string {
	if line := g.line.Load(); line != nil {
		return *line + "; " + step
	}
	return step
}
