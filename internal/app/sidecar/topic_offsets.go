package sidecar

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

const (
	topicEndsInterval   = 5 * time.Second
	topicStartsInterval = 15 * time.Second
	topicOffsetsTimeout = 10 * time.Second
	// topicOffsetsKept is the age up to which an offset outlasts a failed request, as during a leader election.
	topicOffsetsKept = 30 * time.Second
)

// topicOffsets holds the offsets for kafka_exporter's topic metrics. The lag tracker cannot provide them, because it
// only samples the partitions that groups consume. They are polled in the background, so that a scrape never waits for a broker.
type topicOffsets struct {
	// These fields belong to the polling goroutine. Readers are kept because they remember the topics that a broker has denied.
	requests inflight.Set[kafka.NodeID]
	readers  map[kafka.NodeID]logends.Reader

	mu           sync.Mutex
	starts, ends offsetSamples
}

type offsetSamples map[lag.Partition]logends.Offset

// pollTopicOffsets keeps s.topicOffsets up to date until ctx is done.
func (s *Sidecar) pollTopicOffsets(ctx context.Context) {
	series := s.lagSeries()
	for delay := time.Duration(0); pause.About(ctx, delay) == nil; {
		byLeader := series.TopicPartitions(s.View().Known(), time.Now())
		s.topicOffsets.poll(ctx, byLeader, s.endsReader)
		if delay = max(topicEndsInterval, s.config.Lag.Interval); byLeader == nil { // the metadata is not current
			delay = time.Second / 4
		}
	}
}

// poll queries each leader that has responded to the previous poll.
func (t *topicOffsets) poll(ctx context.Context, byLeader map[kafka.NodeID][]lag.Partition, newReader func(kafka.NodeID) logends.Reader) {
	t.requests.Collect(0)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.readers == nil {
		t.readers, t.starts, t.ends = make(map[kafka.NodeID]logends.Reader), make(offsetSamples), make(offsetSamples)
	}
	for _, samples := range []offsetSamples{t.starts, t.ends} {
		maps.DeleteFunc(samples, func(_ lag.Partition, o logends.Offset) bool { return time.Since(o.At) > pollreport.MaxAge })
	}
	for leader, partitions := range byLeader {
		if t.readers[leader] == nil {
			t.readers[leader] = newReader(leader)
		}
		reader := t.readers[leader]
		due := slices.DeleteFunc(slices.Clone(partitions), func(p lag.Partition) bool {
			return time.Since(t.starts[p].At) < topicStartsInterval-time.Second
		})
		t.requests.Start(leader, func() func() {
			t.refresh(ctx, t.starts, due, reader.Starts)
			t.refresh(ctx, t.ends, partitions, reader.Ends)
			return func() {}
		})
	}
}

func (t *topicOffsets) refresh(
	ctx context.Context, samples offsetSamples, partitions []lag.Partition,
	read func(context.Context, []lag.Partition) (map[lag.Partition]logends.Offset, error),
) {
	ctx, cancel := inflight.WithTimeout(ctx, topicOffsetsTimeout)
	defer cancel()
	offsets, _ := read(ctx, partitions) // the lag tracker reports problems with the same source
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range partitions {
		if o, ok := offsets[p]; ok && o.Err == nil {
			samples[p] = o
		} else if time.Since(samples[p].At) > topicOffsetsKept {
			delete(samples, p)
		}
	}
}

// read implements telemetry.KafkaExporter.Offsets. It is safe for concurrent use.
func (t *topicOffsets) read(byLeader map[kafka.NodeID][]lag.Partition) map[lag.Partition]lag.End {
	t.mu.Lock()
	defer t.mu.Unlock()
	offsets, now := make(map[lag.Partition]lag.End, len(t.ends)), time.Now()
	for _, partitions := range byLeader {
		for _, p := range partitions {
			e := lag.End{Partition: p, Start: -1, End: -1}
			if end, ok := t.ends[p]; ok {
				e.End, e.Age = end.Offset, now.Sub(end.At).Milliseconds()
			}
			if start, ok := t.starts[p]; ok && start.Offset <= e.End { // otherwise it may belong to a deleted topic of that name
				e.Start = start.Offset
			}
			offsets[p] = e
		}
	}
	return offsets
}
