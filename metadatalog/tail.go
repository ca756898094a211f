package metadatalog

import (
	"errors"
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// maxPending limits the bytes buffered beyond the high watermark. An active controller stops accepting changes long
// before this much is uncommitted.
const maxPending = 32 << 20

var (
	// errOutOfOrder means that a batch does not continue the log read so far.
	errOutOfOrder = errors.New("the log is not contiguous")
	// errDiverged means that the leader's log does not contain the records that were already delivered.
	errDiverged = errors.New("the leader's log has diverged from the log read so far")
)

// tail tracks the end of the fetched log: the position delivered to the sink, and the following batches that are not
// yet known to be committed. It is a pure state machine with no clock or I/O.
type tail struct {
	delivered Position
	// resumed is true while delivered may lie inside a batch.
	resumed bool
	// pending holds the contiguous batches after delivered. They alias the responses that they arrived in.
	pending      []recordbatch.Batch
	pendingBytes int
	// highWatermark is the highest value reported so far, exclusive. After an election, a leader may report -1 or a
	// lower value than its predecessor, but committed records stay committed.
	highWatermark kafka.Offset
}

// restart resets the tail to position p.
func (t *tail) restart(p Position) {
	*t = tail{delivered: p, resumed: true, highWatermark: kafka.UnknownOffset}
}

// end returns the position after the last fetched batch. A fetch must send this position's epoch as its last fetched
// epoch, not the leader's epoch.
func (t *tail) end() Position {
	if n := len(t.pending); n > 0 {
		return after(&t.pending[n-1])
	}
	return t.delivered
}

func after(b *recordbatch.Batch) Position {
	return Position{Offset: b.NextOffset(), Epoch: b.LeaderEpoch}
}

// add appends a fetched batch. It returns false if the buffer is full.
//
// The metadata log is never compacted, so offsets have no gaps and epochs never decrease. A batch that violates either
// rule is corrupt or comes from a different log, and applying it would silently corrupt the image.
func (t *tail) add(b recordbatch.Batch) (bool, error) {
	end := t.end()
	// A leader always sends whole batches, even if the fetch offset is inside one.
	inside := t.resumed && b.BaseOffset < end.Offset && end.Offset <= b.LastOffset()
	switch {
	case b.BaseOffset != end.Offset && !inside:
		return false, fmt.Errorf("%w: received offsets %d to %d, expected offset %d",
			errOutOfOrder, b.BaseOffset, b.LastOffset(), end.Offset)
	case b.LeaderEpoch < end.Epoch:
		return false, fmt.Errorf("%w: the batch at offset %d has epoch %d, but the previous batch has epoch %d",
			errOutOfOrder, b.BaseOffset, b.LeaderEpoch, end.Epoch)
	case t.pendingBytes+b.Size > maxPending && len(t.pending) > 0:
		// The first pending batch is accepted regardless of size; otherwise the log would stall at it.
		return false, nil
	}
	t.pending = append(t.pending, b)
	t.pendingBytes += b.Size
	t.resumed = false
	return true, nil
}

// raise advances the high watermark to hw, if hw is higher.
func (t *tail) raise(hw kafka.Offset) { t.highWatermark = max(t.highWatermark, hw) }

// committed returns the next pending batch if it is entirely below the high watermark, and nil otherwise.
func (t *tail) committed() *recordbatch.Batch {
	if len(t.pending) == 0 || t.pending[0].NextOffset() > t.highWatermark {
		return nil
	}
	return &t.pending[0]
}

// deliver advances the delivered position past the batch that the committed method returned.
func (t *tail) deliver() {
	b := &t.pending[0]
	t.delivered = after(b)
	t.pendingBytes -= b.Size
	*b = recordbatch.Batch{} // release the response buffer
	t.pending = t.pending[1:]
	if len(t.pending) == 0 {
		t.pending = nil
	}
}

// truncate drops the pending batches that the leader's log does not have (Kafka's ReplicatedLog.truncateToEndOffset).
// The at argument holds the largest epoch common to both logs, and that epoch's end offset in the leader's log.
// truncate returns errDiverged if the divergence is in batches that were already delivered.
func (t *tail) truncate(at Position) error {
	n := len(t.pending)
	// Both conditions are needed, because a batch from a lost epoch may end below at.Offset.
	for n > 0 && (t.pending[n-1].LeaderEpoch > at.Epoch || t.pending[n-1].NextOffset() > at.Offset) {
		n--
	}
	if n == len(t.pending) || at.Offset < t.delivered.Offset {
		return fmt.Errorf("%w: in the leader's log, epoch %d ends at offset %d, but kraftside has already applied %v",
			errDiverged, at.Epoch, at.Offset, t.delivered)
	}
	for _, b := range t.pending[n:] {
		t.pendingBytes -= b.Size
	}
	clear(t.pending[n:])
	t.pending = t.pending[:n]
	return nil
}

// behind reports whether the high watermark is beyond the last fetched batch.
func (t *tail) behind() bool { return t.end().Offset < t.highWatermark }
