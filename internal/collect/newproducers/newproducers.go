// Package newproducers finds short-lived producers in the batch headers at the end of a partition's log. A producer's first batch in
// a partition has the base sequence 0, so many such batches with distinct IDs mean that producers are not reused.
//
// DescribeProducers would list them too, but it copies every ID under the lock that appends need.
package newproducers

import (
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

const (
	// TailOffsets is the number of offsets at the end of a log that are examined.
	TailOffsets = 200
	// MinProducers is the fewest new producers in one tail that are reported. A deployment may start a few at the same time.
	MinProducers = 10
)

// Tail counts the new producers in consecutive batches.
type Tail struct {
	// FirstID is the first producer ID that was allocated during the storm.
	FirstID int64

	batches          int
	ids              map[int64]bool
	earliest, latest int64
}

// Add counts a batch, and reports whether more are wanted.
func (t *Tail) Add(h *recordbatch.Header) bool {
	t.batches++
	if h.BaseSequence == 0 && h.ProducerID >= t.FirstID && !h.IsControl() {
		if t.ids == nil {
			t.ids, t.earliest = make(map[int64]bool), h.MaxTimestamp
		}
		t.ids[h.ProducerID] = true
		t.earliest, t.latest = min(t.earliest, h.MaxTimestamp), max(t.latest, h.MaxTimestamp)
	}
	return t.batches < TailOffsets
}

// Result returns the counts, and whether they show short-lived producers.
func (t *Tail) Result(topic string, partition int32) (readings.NewProducers, bool) {
	found := readings.NewProducers{Topic: topic, Partition: partition, Batches: t.batches, Count: len(t.ids), Span: t.latest - t.earliest}
	return found, found.Count >= MinProducers
}
