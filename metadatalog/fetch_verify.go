package metadatalog

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

// lastRecord remembers the last record read, so that a replaced metadata log can be detected. Reformatted controllers
// restart at offset 0 and epoch 1. Once the new log is longer than the old one, offsets and epochs line up, and Fetch
// detects no divergence.
type lastRecord struct {
	time int64 // append time of the last fetched record; 0 if unknown
	// needsVerify is true if the quorum was unavailable and may have been replaced in the meantime.
	needsVerify bool
}

// scheduleVerify makes the next fetch compare the last record read with the leader's copy before reading continues.
func (q *Quorum) scheduleVerify() { q.last.needsVerify = q.tail.end().Offset > 0 }

// verify checks that the refetched last record in p matches the record that was read earlier at that offset.
func (q *Quorum) verify(target endpoint, p *kmsg.FetchResponseTopicPartition) (outcome, error) {
	q.last.needsVerify = false
	b, _, err := recordbatch.Split(p.RecordBatches)
	end := q.tail.end()
	if err != nil || b.NextOffset() < end.Offset || b.LeaderEpoch == end.Epoch && b.MaxTimestamp == q.last.time {
		return redirected, nil // the next fetch reports any other problem
	}
	return q.reset(target, fmt.Errorf("%w: the record at offset %d has changed", errDiverged, end.Offset-1))
}
