// Package history retains the history of the metadata log. A Past holds the images and records from which hashes and
// explanations are computed. A Log holds the changes in each image, so that users can later look up what happened when.
// It is less detailed and is retained for longer.
//
// The package starts no goroutines, reads no clock, and does no logging or I/O. Its types are not safe for concurrent
// use, except for entries, which are immutable.
package history

import (
	"errors"
	"fmt"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
)

// Entry lists the changes that produced one metadata image. They come from a record batch, a transaction or a snapshot.
type Entry struct {
	// Log counts how many times the metadata log has been replaced, for example by reformatting the controllers. Each
	// new log starts again at offset 0.
	Log int64 `cbor:"-"` // stored in the key
	// Offset is the offset of the image's last record. From is the offset of the first record that is not in the
	// previous image.
	Offset kafka.Offset `cbor:"-"` // stored in the key
	From   kafka.Offset `cbor:"From"`
	Epoch  kafka.Epoch  `cbor:"Epoch"`
	Time   int64        `cbor:"Time"` // append time in Unix milliseconds
	// Snapshot is set if the entry is the difference between a snapshot and the previous image. The changes may have
	// happened at any time since From.
	Snapshot bool           `cbor:"Snapshot"`
	Changes  []delta.Change `cbor:"Changes"`
	More     int            `cbor:"More"` // number of changes beyond those listed
}

// Has reports whether the entry covers the given metadata log offset.
func (e *Entry) Has(offset kafka.Offset) bool { return offset >= e.From && offset <= e.Offset }

// Place returns the entry's sort position, which orders entries even if the metadata log was replaced between them. For
// entries from the first metadata log, the position equals the offset.
func (e *Entry) Place() kafka.Offset { return PlaceOf(e.Log, e.Offset) }

// offsetBits is the number of low bits of a Place that hold the offset. The remaining bits hold the log number. 48 bits
// are enough for a million records per second for nine years.
const offsetBits = 48

// PlaceOf returns the Place of an entry at the given offset of the given log.
func PlaceOf(log int64, offset kafka.Offset) kafka.Offset {
	return kafka.Offset(log<<offsetBits) + offset
}

// beginLog marks the entry as the start of a new metadata log or, if diverged is set, as the point where the log
// diverged. The contents of a new log's snapshot are not reported as changes, because the state before the snapshot is
// unknown.
func (e *Entry) beginLog(diverged bool) {
	c := delta.Change{Kind: delta.LogReplaced}
	switch {
	case diverged:
		c.New = fmt.Sprint(e.From)
	case e.Snapshot:
		e.Changes, e.More = nil, 0
	}
	e.Changes = append([]delta.Change{c}, e.Changes...)
}

func (e *Entry) beginsLog() bool { return len(e.Changes) > 0 && e.Changes[0].Kind == delta.LogReplaced }

func (e *Entry) row() []byte { return rowvalue.Encode(e) }

// ErrRow is wrapped by the errors that Restore returns for rows that TakeRows cannot have produced.
var ErrRow = errors.New("invalid metadata history row")

// parse decodes a stored row into an Entry. place is the row's key (see Entry.Place).
func parse(place kafka.Offset, row []byte) (*Entry, error) {
	e := &Entry{Log: int64(place) >> offsetBits, Offset: place & (1<<offsetBits - 1)}
	if err := read(row, e); err != nil {
		return nil, err
	}
	if e.From > e.Offset || e.From < 0 || place < 0 {
		return nil, fmt.Errorf("%w: unexpected start offset %d", ErrRow, e.From)
	}
	return e, nil
}
