package offsetslog

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// End indicates whether an Entry is a transaction marker and, if so, whether it commits or aborts.
type End int8

// These are the possible values of End. NoEnd denotes an ordinary record, and Commit and Abort denote transaction
// markers.
const (
	NoEnd End = iota
	Commit
	Abort
)

// Entry is a record or a transaction marker. For a marker, only Offset, Timestamp and ProducerID are set in the Record.
// Key and Value are valid only as long as the batch is.
type Entry struct {
	groups.Record
	End End
}

// Batch is one record batch of a __consumer_offsets partition. Its entries can be read only once, with Read.
type Batch struct {
	Partition int32
	// Epoch is the leader epoch of the batch.
	Epoch kafka.Epoch
	// Next is the offset after the batch. Because of compaction, it may be far beyond the last entry, and the batch may
	// have no entries at all.
	Next kafka.Offset
	// PolledFrom is the groups.Record.PolledFrom of every entry.
	PolledFrom int64

	batch   recordbatch.Batch
	decoder *recordbatch.Decoder
	record  recordbatch.Record
	begun   bool
	err     error
	// groupRecords counts the records read so far that are not offset commits.
	groupRecords int
}

// NewBatch wraps a record batch, for use by sources outside this package. The decoder must not be used for anything
// else while the batch is being read.
func NewBatch(partition int32, batch *recordbatch.Batch, decoder *recordbatch.Decoder) *Batch {
	b := new(Batch)
	b.reset(partition, batch, decoder)
	return b
}

// reset reinitializes b to read the given batch.
func (b *Batch) reset(partition int32, batch *recordbatch.Batch, decoder *recordbatch.Decoder) {
	*b = Batch{Partition: partition, Epoch: batch.LeaderEpoch, Next: batch.NextOffset(), batch: *batch, decoder: decoder}
}

// Size returns the size of the batch in the log, in bytes.
func (b *Batch) Size() int { return b.batch.Size }

// MaxTimestamp returns the maximum timestamp from the batch header, in Unix milliseconds. It is negative if the entries
// have no timestamps.
func (b *Batch) MaxTimestamp() int64 { return b.batch.MaxTimestamp }

// Read reads the next entry into e. It returns false at the end of the batch or at the first unreadable entry; use Err
// to distinguish the two.
func (b *Batch) Read(e *Entry) bool {
	if !b.begun {
		b.begun = true
		b.err = b.decoder.Start(&b.batch)
	}
	for b.err == nil && b.decoder.Next(&b.record) {
		e.Record = groups.Record{Offset: b.record.Offset, Timestamp: b.record.Timestamp, ProducerID: -1}
		e.PolledFrom = b.PolledFrom
		e.End = NoEnd
		if !b.batch.IsControl() {
			b.data(e)
			return true
		}
		if b.marker(e) {
			return true
		}
	}
	return false
}

func (b *Batch) data(e *Entry) {
	e.Key, e.Value = b.record.Key, b.record.Value
	if len(e.Key) < 2 || e.Key[0] != 0 || e.Key[1] > 1 { // offset commits have record type 0 or 1
		b.groupRecords++
	}
	if b.batch.IsTransactional() {
		e.ProducerID = b.batch.ProducerID
	}
}

// marker decodes a transaction marker into e. It returns false for other control records, which the coordinator also
// ignores (CoordinatorLoaderImpl).
func (b *Batch) marker(e *Entry) bool {
	kind, err := recordbatch.ParseControlKey(b.record.Key)
	e.ProducerID = b.batch.ProducerID
	switch {
	case err != nil:
		b.err = err
	case kind == recordbatch.CommitMarker:
		e.End = Commit
	case kind == recordbatch.AbortMarker:
		e.End = Abort
	}
	return e.End != NoEnd
}

// Err returns the error that stopped Read, or nil at the end of the batch. The source counts a batch with an error as
// unreadable, and continues with the next batch.
func (b *Batch) Err() error {
	if b.err != nil || !b.begun {
		return b.err
	}
	return b.decoder.Err()
}

// finish reads any entries that the sink did not, so that corruption is always detected.
func (b *Batch) finish() error {
	var e Entry
	for b.Read(&e) {
	}
	return b.Err()
}
