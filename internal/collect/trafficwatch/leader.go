package trafficwatch

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// chunkPartitions is the number of partitions per request, and chunkTimeout its timeout.
	chunkPartitions = 5000
	chunkTimeout    = 5 * time.Second
	// maxCheckpointAge is the age from which a checkpoint file shows a broker that is frozen or starting, rather than a silent topic.
	maxCheckpointAge = 20 * time.Second
	// deniedFor is how long a topic is not requested after a denial, for which the broker logs a line.
	deniedFor = time.Hour
)

// leader reads the partitions that one broker leads. All callers share a reading for a third of the interval, so the load on the
// broker does not grow with the number of sidecars.
type leader struct {
	id     kafka.NodeID
	reader logends.Reader

	deniedAt map[string]time.Time // belongs to the reading that is under way

	mu   sync.Mutex
	last *reading
}

// reading is one read of the high watermarks. Its results are valid once done is closed.
type reading struct {
	done   chan struct{}
	panics fault.Relay

	topics []traffic.TopicWatermarks
	// oldest is when the oldest watermark was sampled, and endedAt when the reading ended.
	oldest, endedAt time.Time
}

func (r *reading) isDone() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

// read returns the high watermarks of the partitions that it could read. It returns none if that takes longer than patience, as
// on a hung volume. The result must not be modified.
func (l *leader) read(ctx context.Context, v *pipeline.View, patience time.Duration, partitions func() []lag.Partition) traffic.Watermarks {
	l.mu.Lock()
	r := l.last
	if r == nil || r.isDone() && time.Since(r.endedAt) >= intervalFor(v)/3 {
		r = &reading{done: make(chan struct{})}
		l.last = r
		go l.refresh(ctx, r, v, partitions)
	}
	l.mu.Unlock()
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	select {
	case <-r.done:
	case <-waiting.Done():
		return traffic.Watermarks{}
	}
	r.panics.Repanic()
	if l.id != v.NodeID { // no peer will ask for it
		l.forget()
	}
	return traffic.Watermarks{Age: time.Since(r.oldest).Milliseconds(), Topics: r.topics}
}

// forget releases a reading that has ended.
func (l *leader) forget() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = nil
}

func (l *leader) refresh(ctx context.Context, r *reading, v *pipeline.View, list func() []lag.Partition) {
	defer close(r.done)
	defer r.panics.Recover()
	defer func() { r.endedAt = time.Now() }()
	r.oldest = time.Now()
	maps.DeleteFunc(l.deniedAt, func(_ string, at time.Time) bool { return time.Since(at) >= deniedFor })
	partitions := slices.DeleteFunc(list(), func(p lag.Partition) bool { return !l.deniedAt[p.Topic].IsZero() })
	last := ""
	for some := range slices.Chunk(partitions, chunkPartitions) {
		limited, cancel := inflight.WithTimeout(ctx, chunkTimeout)
		ends, err := l.reader.Ends(limited, some)
		cancel()
		if err != nil { // the lag tracker reports problems with the same source
			break
		}
		for _, p := range some {
			end, isRead := ends[p]
			if refusal.IsDenied(end.Err) {
				l.deniedAt[p.Topic] = time.Now()
			}
			if !isRead || end.Err != nil || time.Since(end.At) > maxCheckpointAge {
				continue
			}
			if p.Topic != last {
				t, _ := v.Image.Topics().ByName(p.Topic)
				r.topics, last = append(r.topics, traffic.TopicWatermarks{ID: t.ID()}), p.Topic
			}
			t := &r.topics[len(r.topics)-1]
			t.Ends = append(t.Ends, int64(p.Number), end.Offset)
			if end.At.Before(r.oldest) {
				r.oldest = end.At
			}
		}
	}
	for name := range l.deniedAt {
		if t, exists := v.Image.Topics().ByName(name); exists {
			r.topics = append(r.topics, traffic.TopicWatermarks{ID: t.ID(), IsDenied: true})
		}
	}
}
