package recordbatch

import (
	"encoding/binary"
	"fmt"

	"github.com/kraftside/kraftside/kafka"
)

// minRecordSize is the size, in bytes, of a record with a null key and a null value, which has seven one-byte fields.
const minRecordSize = 7

// Record is a decoded record. Key and Value alias the batch, or the Decoder's buffer if the batch is compressed, and
// are valid until the Decoder starts another batch. A nil Key or Value is null; an empty one is non-nil. Record headers
// are validated and dropped, because neither the metadata log nor __consumer_offsets uses them.
type Record struct {
	Offset kafka.Offset
	// Timestamp is in Unix milliseconds.
	Timestamp  int64
	Key, Value []byte
}

// Decoder iterates over the records of one batch at a time. The zero value is ready to use. It retains its
// decompression buffers, so reuse one Decoder per goroutine. It is not safe for concurrent use.
type Decoder struct {
	header  Header
	data    []byte
	pos     int
	index   int32 // index of the record that Next reads
	last    int32 // offset delta of the previous record, or -1
	err     error
	inflate inflater
}

// Start begins iterating over b, decompressing its records if necessary. The batch must not be modified until the
// iteration ends.
func (d *Decoder) Start(b *Batch) error {
	d.header, d.pos, d.index, d.last, d.err = b.Header, 0, 0, -1, nil
	d.data, d.err = d.inflate.payload(b)
	if d.err != nil {
		d.err = fmt.Errorf("batch at offset %d: %s: %w", b.BaseOffset, b.Compression(), d.err)
	} else if int64(b.Count)*minRecordSize > int64(len(d.data)) {
		d.err = fmt.Errorf("batch at offset %d: %w: %d records cannot fit in %d bytes", b.BaseOffset, ErrCorrupt, b.Count, len(d.data))
	}
	if d.err != nil {
		d.data = nil
	}
	return d.err
}

// Next reads the next record into r. It returns false at the end of the batch or at the first invalid record. Use Err
// to distinguish the two.
func (d *Decoder) Next(r *Record) bool { return d.nextKeyless(r) || d.nextAny(r) }

// nextAny is the general path, which decodes any record.
//
// The CRC proves only that the bytes are as written, not that they are well formed, so no length is trusted. A position
// of -1 marks a failed read and propagates through later reads, so most fields need no check of their own.
func (d *Decoder) nextAny(r *Record) bool {
	if d.err != nil || d.index >= d.header.Count {
		if d.err == nil && d.pos != len(d.data) {
			d.fail("%d unexpected bytes follow the last of %d records", len(d.data)-d.pos, d.header.Count)
		}
		return false
	}
	end, pos := d.frame()
	if end < 0 {
		return false
	}
	b := d.data[:end]
	pos++ // skip the record attributes, which are unused
	timestamp, pos := varint(b, pos)
	delta, pos := varint(b, pos)
	if pos < 0 || delta <= int64(d.last) || delta > int64(d.header.LastOffsetDelta) {
		return d.fail("invalid offset delta or timestamp delta")
	}
	if r.Key, pos = field(b, pos); pos < 0 {
		return d.fail("bad key length")
	}
	if r.Value, pos = field(b, pos); pos < 0 {
		return d.fail("bad value length")
	}
	if pos = skipHeaders(b, pos); pos != end {
		return d.fail("the record's fields do not match its length")
	}
	r.Offset = d.header.BaseOffset + kafka.Offset(delta)
	r.Timestamp = d.header.BaseTimestamp + timestamp
	if d.header.Attributes&LogAppendTime != 0 {
		r.Timestamp = d.header.MaxTimestamp // brokers rewrite only the header, not the records
	}
	d.pos, d.last = end, int32(delta)
	d.index++
	return true
}

// frame reads the next record's length, and returns the positions of its end and its first field, or -1 on error.
func (d *Decoder) frame() (end, pos int) {
	length, pos := varint(d.data, d.pos)
	if pos < 0 || length < minRecordSize-1 || length > int64(len(d.data)-pos) {
		d.fail("bad length")
		return -1, -1
	}
	return pos + int(length), pos
}

// Err returns the error that stopped Next, or nil at the end of the batch. The error wraps ErrCorrupt and identifies
// the batch and the record.
func (d *Decoder) Err() error { return d.err }

func (d *Decoder) fail(format string, args ...any) bool {
	d.err = fmt.Errorf("record %d of the batch at offset %d, byte %d of its records: %w: %s",
		d.index, d.header.BaseOffset, d.pos, ErrCorrupt, fmt.Sprintf(format, args...))
	return false
}

// varint reads a zigzag varint at pos and returns the position after it, or -1 if it is invalid. A negative pos also
// returns -1, so reads can be chained and checked once.
func varint(b []byte, pos int) (int64, int) {
	if uint(pos) < uint(len(b)) && b[pos] < 0x80 { // one byte: the common case
		return int64(b[pos]>>1) ^ -int64(b[pos]&1), pos + 1
	}
	return longVarint(b, pos)
}

func longVarint(b []byte, pos int) (int64, int) {
	if uint(pos) >= uint(len(b)) {
		return 0, -1
	}
	if len(b)-pos > 1 && b[pos+1] < 0x80 { // two bytes: most record lengths
		u := uint64(b[pos]&0x7f) | uint64(b[pos+1])<<7
		return int64(u>>1) ^ -int64(u&1), pos + 2
	}
	if len(b)-pos > 2 && b[pos+2] < 0x80 { // three bytes: offset deltas in a large batch
		u := uint64(b[pos]&0x7f) | uint64(b[pos+1]&0x7f)<<7 | uint64(b[pos+2])<<14
		return int64(u>>1) ^ -int64(u&1), pos + 3
	}
	v, n := binary.Varint(b[pos:])
	if n <= 0 {
		return 0, -1
	}
	return v, pos + n
}

// field reads a length-prefixed byte string. A length of -1 means null.
func field(b []byte, pos int) ([]byte, int) {
	n, pos := varint(b, pos)
	switch {
	case pos < 0 || n < -1 || n > int64(len(b)-pos):
		return nil, -1
	case n == -1:
		return nil, pos
	}
	end := pos + int(n)
	return b[pos:end:end], end
}

// skipHeaders skips the record headers at pos and returns the position after them, or -1 on error. A header key must
// not be null.
func skipHeaders(b []byte, pos int) int {
	n, pos := varint(b, pos)
	if pos < 0 || n < 0 || n > int64(len(b)) {
		return -1
	}
	for ; n > 0; n-- {
		var key []byte
		if key, pos = field(b, pos); key == nil {
			return -1
		}
		if _, pos = field(b, pos); pos < 0 {
			return -1
		}
	}
	return pos
}
