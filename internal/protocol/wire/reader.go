// Package wire reads and writes the primitive types of Kafka's encoding:
// fixed-width big-endian integers, varints, and the classic and the compact
// (flexible) forms of strings, bytes and arrays.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/kraftside/kraftside/kafka"
)

// ErrTruncated means that the input ends inside a value.
var ErrTruncated = errors.New("unexpected end of input")

// ErrMalformed means that a value is invalid: a length below -1, an overlong varint, or a null where none is allowed.
var ErrMalformed = errors.New("malformed value")

// Reader reads values from a byte slice, which it never modifies. After the first failure, every read returns a zero
// value, so a caller can read a whole structure and check Err once. Every length is checked against the remaining input
// before memory is allocated for it. A Reader is not safe for concurrent use.
type Reader struct {
	buf []byte
	pos int
	err error
	cut int // 1 + the position of a truncated value, if that was the first failure

	unknownTags int
	borrow      bool
	lastList    *stringList
}

// NewReader returns a Reader over b, which must not change while it is read.
func NewReader(b []byte) Reader { return Reader{buf: b} }

// Reset restarts the Reader on b.
func (r *Reader) Reset(b []byte) { r.buf, r.pos, r.err, r.cut = b, 0, nil, 0 }

// OK reports whether no read has failed.
func (r *Reader) OK() bool { return r.err == nil && r.cut == 0 }

// Err returns the first failure, with its position, or nil.
func (r *Reader) Err() error {
	if r.cut > 0 && r.err == nil {
		r.err = fmt.Errorf("byte %d: %w", r.cut-1, ErrTruncated)
	}
	return r.err
}

// Pos returns the number of bytes read so far.
func (r *Reader) Pos() int { return r.pos }

// Len returns the number of unread bytes.
func (r *Reader) Len() int { return len(r.buf) - r.pos }

// Rest returns the unread bytes without consuming them. The slice aliases the input.
func (r *Reader) Rest() []byte { return r.buf[r.pos:] }

// BorrowStrings makes returned strings alias the input instead of copying it. They are valid until the input changes,
// and the caller must clone any that it keeps longer. Reset does not clear this mode.
func (r *Reader) BorrowStrings() { r.borrow = true }

// UnknownTagsSeen returns the number of unknown tagged fields read since the Reader was created. Reset does not clear
// the count.
func (r *Reader) UnknownTagsSeen() int { return r.unknownTags }

// Fail records a failure at the current position, unless one is already recorded.
func (r *Reader) Fail(cause error) {
	if r.OK() {
		r.err = fmt.Errorf("byte %d: %w", r.pos, cause)
	}
	r.pos = len(r.buf)
}

// short records ErrTruncated without constructing the error, which keeps its callers cheap enough to inline.
func (r *Reader) short() {
	if r.cut == 0 {
		r.cut = r.pos + 1
	}
	r.pos = len(r.buf)
}

// End records a failure if any bytes remain.
func (r *Reader) End() {
	if n := r.Len(); n > 0 {
		r.Fail(fmt.Errorf("%w: %d trailing bytes", ErrMalformed, n))
	}
}

// next returns the next n bytes. It returns nil only after recording ErrTruncated; for n == 0 the result is empty.
func (r *Reader) next(n int) []byte {
	if n > len(r.buf)-r.pos {
		r.short()
		return nil
	}
	p := r.pos
	r.pos = p + n
	return r.buf[p : p+n : p+n]
}

// Raw reads n bytes. n must not be negative. The returned slice aliases the input.
func (r *Reader) Raw(n int) []byte { return r.next(n) }

// Int8 reads a signed byte.
func (r *Reader) Int8() int8 {
	p := r.pos
	if p >= len(r.buf) {
		r.short()
		return 0
	}
	r.pos = p + 1
	return int8(r.buf[p])
}

// Bool reads a byte. As in Kafka, any nonzero value is true.
func (r *Reader) Bool() bool { return r.Int8() != 0 }

// Int16 reads a big-endian int16.
func (r *Reader) Int16() int16 {
	p := r.pos
	if len(r.buf)-p < 2 {
		r.short()
		return 0
	}
	r.pos = p + 2
	return int16(binary.BigEndian.Uint16(r.buf[p:]))
}

// Uint16 reads a big-endian uint16.
func (r *Reader) Uint16() uint16 { return uint16(r.Int16()) }

// Int32 reads a big-endian int32.
func (r *Reader) Int32() int32 {
	p := r.pos
	if len(r.buf)-p < 4 {
		r.short()
		return 0
	}
	r.pos = p + 4
	return int32(binary.BigEndian.Uint32(r.buf[p:]))
}

// Uint32 reads a big-endian uint32.
func (r *Reader) Uint32() uint32 { return uint32(r.Int32()) }

// Int64 reads a big-endian int64.
func (r *Reader) Int64() int64 {
	p := r.pos
	if len(r.buf)-p < 8 {
		r.short()
		return 0
	}
	r.pos = p + 8
	return int64(binary.BigEndian.Uint64(r.buf[p:]))
}

// Float64 reads a big-endian IEEE 754 double.
func (r *Reader) Float64() float64 { return math.Float64frombits(uint64(r.Int64())) }

// UUID reads 16 bytes.
func (r *Reader) UUID() kafka.UUID {
	if b := r.next(16); len(b) == 16 {
		return kafka.UUID(b)
	}
	return kafka.UUID{}
}

// Uvarint reads an unsigned varint of at most five bytes (Kafka's
// ByteUtils.readUnsignedVarint).
func (r *Reader) Uvarint() uint32 {
	p := r.pos
	if p >= len(r.buf) || r.buf[p] >= 0x80 {
		return r.longUvarint()
	}
	r.pos = p + 1 // one byte: by far the usual case
	return uint32(r.buf[p])
}

func (r *Reader) longUvarint() uint32 {
	v, n := binary.Uvarint(r.buf[r.pos:])
	switch {
	case n == 0:
		r.Fail(ErrTruncated)
		return 0
	case n < 0 || n > 5 || v > math.MaxUint32:
		r.Fail(fmt.Errorf("%w: varint overflows 32 bits", ErrMalformed))
		return 0
	}
	r.pos += n
	return uint32(v)
}

// Varint reads a zigzag varint of at most five bytes.
func (r *Reader) Varint() int32 {
	v := r.Uvarint()
	return int32(v>>1) ^ -int32(v&1)
}

// Varlong reads a zigzag varint of at most ten bytes.
func (r *Reader) Varlong() int64 {
	v, n := binary.Varint(r.buf[r.pos:])
	switch {
	case n == 0:
		r.Fail(ErrTruncated)
		return 0
	case n < 0:
		r.Fail(fmt.Errorf("%w: varlong overflows 64 bits", ErrMalformed))
		return 0
	}
	r.pos += n
	return v
}

// checked validates the length n against the remaining input, and returns n if at least that many bytes remain. A
// length of -1 means null.
func (r *Reader) checked(n int) int {
	if n < -1 || n > r.Len() {
		r.badLen("value", n)
		return -1
	}
	return n
}

// badLen records an invalid length.
//
//go:noinline
func (r *Reader) badLen(what string, n int) {
	cause := ErrTruncated
	if n < -1 {
		cause = ErrMalformed
	}
	r.Fail(fmt.Errorf("%w: %s of length %d, %d bytes left", cause, what, n, r.Len()))
}

// ShortLen reads the int16 length of a non-compact string. A length of -1 means null.
func (r *Reader) ShortLen() int { return r.checked(int(r.Int16())) }

// IntLen reads the int32 length of a non-compact byte string. A length of -1 means null.
func (r *Reader) IntLen() int { return r.checked(int(r.Int32())) }

// CompactLen reads the length of a compact string or byte string, which is encoded as a varint of the length plus one.
// A length of -1 means null.
func (r *Reader) CompactLen() int { return r.checked(int(r.Uvarint()) - 1) }
