// Package stormwatch finds the topics that a storm of producer IDs writes to. It is idle unless the metadata shows such a storm.
//
// Each round reads the high watermarks of some partitions that a broker leads, twice, and then the batch headers between the two
// readings. Those batches were written seconds ago, so they are in the page cache. A storm whose producers are spread so thinly that
// no partition gets newproducers.MinProducers of them in that time is not attributed.
package stormwatch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/newproducers"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// interval separates two readings of the high watermarks. A broker writes them to its disk every 5 s.
	interval = 10 * time.Second
	timeout  = 2 * time.Second
	// maxPartitions is the number of a broker's partitions per round. Further partitions take turns.
	maxPartitions = 5000
	// revisitAfter is how long a topic is not read again, in milliseconds. It also limits the denied requests that a broker logs.
	revisitAfter = 5 * 60_000
	// maxTopics is the number of topics that are reported for one broker.
	maxTopics = 5
)

// Watcher publishes the short-lived producers of each broker's partitions as readings.
type Watcher struct {
	View     func() *pipeline.View
	Readings *readings.Registry
	// Source returns the source for a broker's logs, or nil if this process does not read that broker.
	Source func(kafka.NodeID) batchheaders.Source

	brokers map[kafka.NodeID]*broker
	// since is the start of the storm that brokers describes.
	since int64
}

// broker is the state of the search on one broker.
type broker struct {
	id     kafka.NodeID
	source batchheaders.Source
	turn   int // the index of the first partition of the next round
	// partitions and ends are the first reading of the current round.
	partitions []lag.Partition
	ends       map[lag.Partition]int64
	readAt     map[string]int64 // by topic
	found      map[string]readings.NewProducers
}

// Measurement returns the periodic search.
func (w *Watcher) Measurement() *schedule.Measurement {
	return &schedule.Measurement{
		Stage: schedule.Reuse, Every: schedule.Fixed(interval), IsDelayed: true,
		Take: func(ctx context.Context) { w.step(ctx, time.Now().UnixMilli()) },
	}
}

// step begins a round on every broker, or completes it.
func (w *Watcher) step(ctx context.Context, now int64) {
	v := w.View()
	meter := &v.Storms.ProducerIDs
	if !meter.IsStorming(now) || meter.Surge.Since != w.since {
		for id := range w.brokers {
			w.Readings.Update(id, func(n *readings.Node) { n.NewProducers = nil })
		}
		w.brokers, w.since = nil, meter.Surge.Since
	}
	if !meter.IsStorming(now) || !v.MetadataKnown() {
		return
	}
	if w.brokers == nil {
		w.brokers = make(map[kafka.NodeID]*broker)
	}
	var led map[kafka.NodeID][]lag.Partition
	for registered := range v.Image.Cluster().Brokers() {
		b := w.brokerOf(registered.ID)
		switch {
		case b.source == nil:
		case registered.Fenced:
			b.ends = nil
		case b.ends != nil:
			b.completeRound(ctx, v.Storms.FirstID, now)
			found := b.busiest()
			w.Readings.Update(b.id, func(n *readings.Node) { n.NewProducers = found })
		default:
			if led == nil {
				led = w.partitionsByLeader(v.Image)
			}
			b.beginRound(ctx, led[b.id])
		}
	}
}

func (w *Watcher) brokerOf(id kafka.NodeID) *broker {
	if w.brokers[id] == nil {
		w.brokers[id] = &broker{id: id, source: w.Source(id), readAt: make(map[string]int64), found: make(map[string]readings.NewProducers)}
	}
	return w.brokers[id]
}

// partitionsByLeader returns the partitions of the brokers that are read, without internal topics. The partitions of a topic
// are adjacent.
func (w *Watcher) partitionsByLeader(m *image.MetadataImage) map[kafka.NodeID][]lag.Partition {
	led := make(map[kafka.NodeID][]lag.Partition)
	for t := range m.Topics().All() {
		name := t.Name()
		if strings.HasPrefix(name, "__") {
			continue
		}
		for number, p := range t.Partitions() {
			if p.Leader != kafka.NoNode && w.brokerOf(p.Leader).source != nil {
				led[p.Leader] = append(led[p.Leader], lag.Partition{Topic: name, Number: number})
			}
		}
	}
	return led
}

func (b *broker) beginRound(ctx context.Context, led []lag.Partition) {
	if b.turn >= len(led) {
		b.turn = 0
	}
	b.partitions = slices.Clone(led[b.turn:min(b.turn+maxPartitions, len(led))])
	b.turn += maxPartitions
	b.ends = b.readEnds(ctx)
}

// readEnds returns nil after a failure.
func (b *broker) readEnds(ctx context.Context) map[lag.Partition]int64 {
	ctx, cancel := inflight.WithTimeout(backpressure.Optional(ctx), timeout)
	defer cancel()
	offsets, err := b.source.Ends(ctx, b.partitions)
	if err != nil {
		return nil
	}
	ends := make(map[lag.Partition]int64, len(offsets))
	for p, o := range offsets {
		if o.Err == nil {
			ends[p] = o.Offset
		}
	}
	return ends
}

// growth is the range of offsets that were appended to a partition during a round.
type growth struct {
	lag.Partition
	from, end int64
}

// completeRound reads one tail for each of the topics that have waited longest, the fastest growing first.
func (b *broker) completeRound(ctx context.Context, firstID, now int64) {
	var grown []growth
	for p, end := range b.readEnds(ctx) {
		if from, isKnown := b.ends[p]; isKnown && end-from >= newproducers.MinProducers {
			grown = append(grown, growth{p, from, end})
		}
	}
	b.partitions, b.ends = nil, nil
	sorting.Func(grown, func(x, y growth) int {
		return cmp.Or(cmp.Compare(b.readAt[x.Topic], b.readAt[y.Topic]), cmp.Compare(y.end-y.from, x.end-x.from))
	})
	ctx, cancel := inflight.WithTimeout(backpressure.Optional(ctx), timeout)
	defer cancel()
	left := b.source.ReadsPerRound()
	for _, g := range grown {
		if now-b.readAt[g.Topic] < revisitAfter {
			continue
		}
		b.readAt[g.Topic] = now
		tail := newproducers.Tail{FirstID: firstID}
		err := b.source.Headers(ctx, g.Partition, max(g.from, g.end-newproducers.TailOffsets), tail.Add)
		if found, isStorm := tail.Result(g.Topic, g.Number); isStorm {
			b.found[g.Topic] = found
		}
		_, isOfPartition := errors.AsType[*kerr.Error](err)
		if left--; left == 0 || err != nil && !isOfPartition || ctx.Err() != nil {
			return
		}
	}
}

// busiest returns the partitions with the most new producers per second.
func (b *broker) busiest() []readings.NewProducers {
	all := sorting.Collect(maps.Values(b.found), func(x, y readings.NewProducers) int { return cmp.Compare(y.Rate(), x.Rate()) })
	return all[:min(len(all), maxTopics)]
}
