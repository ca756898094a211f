package trafficwatch

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/connection/inflight"
	"github.com/kraftside/kraftside/internal/connection/refusal"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/lag/logends"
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
	reader logends.Reader

	mu       sync.Mutex // held during a reading
	deniedAt map[string]time.Time
	topics   []traffic.TopicWatermarks
	// oldest is when the oldest watermark was sampled, and endedAt when the reading ended.
	oldest, endedAt time.Time
}

// read returns the high watermarks of the partitions that it could read. The result must not be modified.
func (l *leader) read(ctx context.Context, v *pipeline.View, partitions func() []lag.Partition) traffic.Watermarks {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.endedAt) >= intervalFor(v)/3 {
		l.refresh(ctx, v, partitions())
		l.endedAt = time.Now()
	}
	w := traffic.Watermarks{Age: time.Since(l.oldest).Milliseconds(), Topics: l.topics}
	if v.Scope == pipeline.All { // no peer will ask
		l.topics, l.endedAt = nil, time.Time{}
	}
	return w
}

func (l *leader) refresh(ctx context.Context, v *pipeline.View, partitions []lag.Partition) {
	l.topics, l.oldest = nil, time.Now()
	maps.DeleteFunc(l.deniedAt, func(_ string, at time.Time) bool { return time.Since(at) >= deniedFor })
	partitions = slices.DeleteFunc(partitions, func(p lag.Partition) bool { return !l.deniedAt[p.Topic].IsZero() })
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
				l.topics, last = append(l.topics, traffic.TopicWatermarks{ID: t.ID()}), p.Topic
			}
			t := &l.topics[len(l.topics)-1]
			t.Ends = append(t.Ends, int64(p.Number), end.Offset)
			if end.At.Before(l.oldest) {
				l.oldest = end.At
			}
		}
	}
	for name := range l.deniedAt {
		if t, exists := v.Image.Topics().ByName(name); exists {
			l.topics = append(l.topics, traffic.TopicWatermarks{ID: t.ID(), IsDenied: true})
		}
	}
}
