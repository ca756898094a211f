package topicprobe

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/trafficwatch"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// sampleLength is the time between the two readings of a sample.
	sampleLength = 3 * time.Second
	// These limit the samples of one window, and their partitions. A sample takes two requests per leader.
	maxSamples           = 5
	maxSampledPartitions = 10_000
)

const tooManySamples = "the limit on sampled partitions was reached; query one topic, or a running kraftside"

// Sampler measures write rates from two readings of the high watermarks. It is safe for concurrent use.
type Sampler struct {
	// NewReader returns the reader of a broker.
	NewReader func(kafka.NodeID) logends.Reader

	mu      sync.Mutex // held during a sample
	readers map[kafka.NodeID]logends.Reader
	// These describe the current window.
	began                     time.Time
	samples                   map[kafka.TopicID]*sample
	numSamples, numPartitions int
}

// sample is the result for one topic.
type sample struct {
	rate float64
	// from is before the first reading, and length is the shortest time between the two readings of a partition.
	from    time.Time
	length  time.Duration
	problem traffic.Problem
}

// Traffic returns the traffic of some topics, which must be sorted by name, in the same order.
func (s *Sampler) Traffic(ctx context.Context, v *pipeline.View, topics []image.Topic) []*api.TopicTraffic {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.began) >= window {
		s.began, s.samples, s.numSamples, s.numPartitions = time.Now(), make(map[kafka.TopicID]*sample), 0, 0
	}
	var missing []image.Topic
	for _, t := range topics {
		fits := s.numSamples < maxSamples && s.numPartitions+t.NumPartitions() <= maxSampledPartitions
		if s.samples[t.ID()] == nil && fits {
			missing = append(missing, t)
			s.numPartitions += t.NumPartitions()
		}
	}
	if len(missing) > 0 {
		s.numSamples++
		s.take(ctx, v, missing)
	}
	all := make([]*api.TopicTraffic, len(topics))
	for i, t := range topics {
		all[i] = s.samples[t.ID()].describe()
	}
	return all
}

func (s *Sampler) take(ctx context.Context, v *pipeline.View, topics []image.Topic) {
	led := make(map[kafka.NodeID][]lag.Partition)
	for _, t := range topics {
		for number, p := range t.Partitions() {
			if p.Leader != kafka.NoNode {
				led[p.Leader] = append(led[p.Leader], lag.Partition{Topic: t.Name(), Number: number})
			}
		}
	}
	from, first := time.Now(), s.read(ctx, led)
	var second map[lag.Partition]logends.Offset
	if len(first) > 0 && pause.For(ctx, sampleLength) == nil {
		second = s.read(ctx, led)
	}
	minISR := v.Configs().MinISR()
	for _, t := range topics {
		one := &sample{from: from, length: time.Since(from)}
		for number := range t.Partitions() {
			p := lag.Partition{Topic: t.Name(), Number: number}
			one.add(first[p], second[p])
		}
		if trafficwatch.IsBlocked(t, minISR) {
			one.problem = traffic.Blocked
		}
		s.samples[t.ID()] = one
	}
}

func (s *Sampler) read(ctx context.Context, led map[kafka.NodeID][]lag.Partition) map[lag.Partition]logends.Offset {
	if s.readers == nil {
		s.readers = make(map[kafka.NodeID]logends.Reader)
	}
	all := make(map[lag.Partition]logends.Offset)
	var requests inflight.Set[kafka.NodeID]
	for id, partitions := range led {
		if s.readers[id] == nil {
			s.readers[id] = s.NewReader(id)
		}
		reader := s.readers[id]
		requests.Start(id, func() func() {
			ctx, cancel := inflight.WithTimeout(ctx, requestTimeout)
			defer cancel()
			ends, _ := reader.Ends(ctx, partitions) // the topics of a leader that fails are reported as not read
			return func() {
				maps.Copy(all, ends)
			}
		})
	}
	requests.Finish()
	return all
}

// add takes a partition's two readings. A missing reading is zero.
func (s *sample) add(first, second logends.Offset) {
	elapsed := second.At.Sub(first.At)
	isRead := first.Err == nil && second.Err == nil && !first.At.IsZero() && elapsed > 0
	switch {
	case refusal.IsDenied(first.Err):
		s.problem = traffic.Denied
	case !isRead || second.Offset < first.Offset:
		s.problem = traffic.NotRead
	default:
		s.rate += float64(second.Offset-first.Offset) / elapsed.Seconds()
		s.length = min(s.length, elapsed)
	}
}

// describe accepts a nil sample.
func (s *sample) describe() *api.TopicTraffic {
	switch {
	case s == nil:
		return &api.TopicTraffic{Problem: tooManySamples}
	case s.problem != "":
		return &api.TopicTraffic{Problem: string(s.problem)}
	}
	out := &api.TopicTraffic{MessagesPerSecond: new(s.rate), SampleMs: s.length.Milliseconds(), LastWriteMinAgeMs: new(int64)}
	if s.rate > 0 {
		out.LastWriteMaxAgeMs = new(time.Since(s.from).Milliseconds())
	} else {
		*out.LastWriteMinAgeMs = out.SampleMs
	}
	return out
}
