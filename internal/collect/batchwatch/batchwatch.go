// Package batchwatch estimates what is written to the local broker, from its high watermarks and the newest batch headers of its busiest
// topics. It reads only files that were just written, and sends nothing to Kafka.
package batchwatch

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	interval = 15 * time.Second
	// maxBatches is the size of a topic's sample.
	maxBatches = 32
	// longestSpan limits the time over which a rate is averaged if the earlier rounds found no new message, as under a quota.
	longestSpan = 2 * time.Minute
)

// Watcher publishes the signals from one broker's batch headers as readings.
type Watcher struct {
	Node     kafka.NodeID
	Dirs     []string
	Reader   logends.Reader
	View     func() *pipeline.View
	Readings *readings.Registry

	ends      map[lag.Partition]logends.Offset
	writtenAt map[string]time.Time // by topic
}

// Measurement returns the periodic reading. It runs in the background, because a volume may hang.
func (w *Watcher) Measurement() *schedule.Measurement {
	var reads inflight.Set[struct{}]
	take := func(ctx context.Context) {
		reads.Collect(0)
		reads.Start(struct{}{}, func() func() {
			w.read(ctx)
			return func() {}
		})
	}
	return &schedule.Measurement{Every: schedule.Fixed(interval), IsDelayed: true, Take: take}
}

// growth is what was appended to the partitions of a topic that the broker leads.
type growth struct {
	offsets     int64
	from, until time.Time
	// busiest has grown the most: by most offsets, starting at first.
	busiest     lag.Partition
	first, most int64
}

func (w *Watcher) read(ctx context.Context) {
	v := w.View()
	grown := w.findGrowth(ctx, v)
	topics := sorting.Collect(maps.Keys(grown), func(a, b string) int {
		return cmp.Or(cmp.Compare(grown[b].offsets, grown[a].offsets), strings.Compare(a, b))
	})
	var values []signals.Value
	for _, name := range topics[:min(len(topics), signals.TopicsPerReading(v.Image.Cluster().NumBrokers()))] {
		values = append(values, w.sample(grown[name])...)
	}
	if len(values) > 0 {
		w.Readings.Publish(w.Node, signals.Reading{Origin: signals.Batches, At: time.Now().UnixMilli(), Values: append(totals(values), values...)})
	}
}

func (w *Watcher) findGrowth(ctx context.Context, v *pipeline.View) map[string]*growth {
	var led []lag.Partition
	for t := range v.Image.Topics().All() {
		for number, p := range t.Partitions() {
			if p.Leader == w.Node && !kafka.IsStateTopic(t.Name()) {
				led = append(led, lag.Partition{Topic: t.Name(), Number: number})
			}
		}
	}
	before, grown := w.ends, make(map[string]*growth)
	w.ends, _ = w.Reader.Ends(ctx, led) // a directory reports its errors by partition
	for p, end := range w.ends {
		old, isKnown := before[p]
		if !isKnown || cmp.Or(old.Err, end.Err) != nil || end.Offset <= old.Offset || !end.At.After(old.At) {
			continue
		}
		g := cmp.Or(grown[p.Topic], &growth{from: old.At, until: end.At})
		grown[p.Topic], g.offsets = g, g.offsets+end.Offset-old.Offset
		if end.Offset-old.Offset > g.most {
			g.busiest, g.first, g.most = p, old.Offset, end.Offset-old.Offset
		}
	}
	if w.writtenAt == nil {
		w.writtenAt = make(map[string]time.Time)
	}
	maps.DeleteFunc(w.writtenAt, func(_ string, at time.Time) bool { return time.Since(at) > longestSpan })
	for name, g := range grown {
		if at, isKnown := w.writtenAt[name]; isKnown && at.Before(g.from) {
			g.from = at
		}
		w.writtenAt[name] = g.until
	}
	return grown
}

// sample extrapolates from the first new batches of a topic's busiest partition.
func (w *Watcher) sample(g *growth) (values []signals.Value) {
	var files logdir.Listing
	for i := 0; i < len(w.Dirs) && len(files.Segments) == 0; i++ {
		files, _ = logdir.List(filepath.Join(w.Dirs[i], logdir.PartitionName(g.busiest.Topic, g.busiest.Number))) // it is on another disk
	}
	var batches, offsets, bytes, newProducers float64
	batchheaders.InActiveSegment(&files, kafka.Offset(g.first), func(h *recordbatch.Header) bool {
		batches, offsets, bytes = batches+1, offsets+float64(h.LastOffsetDelta)+1, bytes+float64(h.Size)
		// A transactional producer starts again at sequence 0 with each new epoch (KIP-890).
		if h.ProducerID >= 0 && h.ProducerEpoch == 0 && h.BaseSequence == 0 {
			newProducers++
		}
		return batches < maxBatches
	})
	if offsets <= 0 {
		return nil
	}
	add := func(kind signals.Kind, value float64) {
		values = append(values, signals.Value{Kind: kind, Topic: g.busiest.Topic, Value: value})
	}
	samplesPerSecond := float64(g.offsets) / offsets / g.until.Sub(g.from).Seconds()
	add(signals.WrittenBytes, bytes*samplesPerSecond)
	add(signals.WrittenBatches, batches*samplesPerSecond)
	add(signals.BatchSize, bytes/batches)
	add(signals.NewProducers, newProducers*samplesPerSecond)
	if age, isKnown := ageOfLastBatch(&files); isKnown {
		add(signals.BatchAge, age.Seconds())
	}
	return values
}

// ageOfLastBatch returns how old the first message of the last batch was when it was appended, according to its producer's timestamp.
func ageOfLastBatch(files *logdir.Listing) (age time.Duration, isKnown bool) {
	var last recordbatch.Header
	batchheaders.InActiveSegment(files, files.End()-1, func(h *recordbatch.Header) bool {
		last = *h
		return false
	})
	segment, err := os.Stat(files.Segments[len(files.Segments)-1].Path)
	if err != nil || last.BaseTimestamp <= 0 || last.IsControl() || last.Attributes&recordbatch.LogAppendTime != 0 {
		return 0, false
	}
	return max(0, segment.ModTime().Sub(time.UnixMilli(last.BaseTimestamp))), true
}

// totals returns the broker's values, given the values of its topics.
func totals(parts []signals.Value) (all []signals.Value) {
	for i := range signals.Definitions {
		d := &signals.Definitions[i]
		whole, highest := signals.Value{Kind: d.Kind}, -1.0
		for _, part := range parts {
			if part.Kind != d.Kind {
				continue
			}
			whole.Value += part.Value
			if part.Value > highest {
				whole.Source, highest = part.Topic, part.Value
			}
		}
		switch {
		case highest < 0:
			continue
		case highest == 0:
			whole.Source = ""
		case d.IsAdditive():
			whole.SourceValue = highest
		default:
			whole.Value = highest
		}
		all = append(all, whole)
	}
	return all
}
