package sidecar

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kraftside/kraftside/internal/fault"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/lag/logends"
)

const (
	// topicOffsetsTimeout is how long a scrape waits for brokers. Prometheus abandons a scrape after 10 s by default.
	topicOffsetsTimeout = 3 * time.Second
	// topicOffsetsReaders is the maximum number of brokers that a scrape queries concurrently.
	topicOffsetsReaders = 32
)

// topicOffsets reads the offsets for kafka_exporter's topic metrics. The lag tracker cannot provide them, because it
// only samples the partitions that groups consume. It is safe for concurrent use.
type topicOffsets struct {
	interval  time.Duration // minimum time between reads, since scrapes are not authenticated
	newReader func(kafka.NodeID) logends.Reader

	mu      sync.Mutex
	readers map[kafka.NodeID]logends.Reader
	readAt  time.Time
	offsets map[lag.Partition]lag.End
}

// read implements telemetry.KafkaExporter.Offsets. Within the interval, it returns the previous result.
func (t *topicOffsets) read(byLeader map[kafka.NodeID][]lag.Partition) map[lag.Partition]lag.End {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.readAt) < t.interval {
		return t.offsets
	}
	ctx, cancel := context.WithTimeout(context.Background(), topicOffsetsTimeout)
	defer cancel()
	var (
		reading errgroup.Group
		panics  fault.Relay
		merging sync.Mutex
	)
	reading.SetLimit(topicOffsetsReaders)
	offsets := make(map[lag.Partition]lag.End, len(t.offsets))
	for leader, partitions := range byLeader {
		reader := t.reader(leader)
		reading.Go(func() error {
			defer panics.Recover()
			// An error only makes the series absent. The lag tracker reports problems with the same source.
			starts, _ := reader.Starts(ctx, partitions)
			ends, _ := reader.Ends(ctx, partitions)
			merging.Lock()
			defer merging.Unlock()
			for _, p := range partitions {
				offsets[p] = lag.End{Partition: p, Start: offsetOf(starts, p), End: offsetOf(ends, p)}
			}
			return nil
		})
	}
	_ = reading.Wait() // no goroutine returns an error
	t.offsets, t.readAt = offsets, time.Now()
	panics.Repanic()
	return offsets
}

// reader returns a broker's reader. Readers are kept because they remember the topics that the broker has denied.
func (t *topicOffsets) reader(id kafka.NodeID) logends.Reader {
	if t.readers[id] == nil {
		if t.readers == nil {
			t.readers = make(map[kafka.NodeID]logends.Reader)
		}
		t.readers[id] = t.newReader(id)
	}
	return t.readers[id]
}

// offsetOf returns a partition's offset, or -1 if it is unknown.
func offsetOf(offsets map[lag.Partition]logends.Offset, p lag.Partition) int64 {
	if o, ok := offsets[p]; ok && o.Err == nil {
		return o.Offset
	}
	return -1
}
