package wire

import (
	"encoding/binary"
	"fmt"
	"math"
	"unsafe"

	"github.com/kraftside/kraftside/kafka"
)

// MaxString is the maximum size of a string in bytes. Kafka's generated classes reject longer strings when both reading
// and writing, regardless of the width of the length field.
const MaxString = math.MaxInt16

// The methods in this file read variable-length values into memory that the caller already owns. An unchanged string is
// returned as is, and a slice is filled within its capacity. Decoding repeatedly into the same struct therefore stops
// allocating, except for new strings.

// array returns the element count n if n elements of at least size bytes fit in the remaining input. A count of -1
// means null.
func (r *Reader) array(n, size int) int {
	if n < -1 || n > 0 && n*size > r.Len() { // n has 32 bits: no overflow
		r.badLen("array", n)
		return -1
	}
	return n
}

// ArrayLen reads the int32 length of a non-compact array. size is the minimum size of an element in bytes, and must be
// at least 1. A length of -1 means null.
func (r *Reader) ArrayLen(size int) int { return r.array(int(r.Int32()), size) }

// CompactArrayLen is like ArrayLen, but reads the length of a compact array.
func (r *Reader) CompactArrayLen(size int) int { return r.array(int(r.Uvarint())-1, size) }

// Count is like ArrayLen, but fails if the array is null.
func (r *Reader) Count(size int) int { return r.notNull(r.ArrayLen(size)) }

// CompactCount is like CompactArrayLen, but fails if the array is null.
func (r *Reader) CompactCount(size int) int { return r.notNull(r.CompactArrayLen(size)) }

// notNull turns a null length into a failure.
func (r *Reader) notNull(n int) int {
	if n < 0 {
		r.Fail(errNull)
		return 0
	}
	return n
}

var (
	errNull       = fmt.Errorf("%w: null where a value is required", ErrMalformed)
	errLongString = fmt.Errorf("%w: string longer than %d bytes", ErrMalformed, MaxString)
)

// stringLen checks a string length against MaxString.
func (r *Reader) stringLen(n int) int {
	if n > MaxString {
		r.Fail(errLongString)
		return -1
	}
	return n
}

// text returns the next n bytes as a string, reusing prev if it is equal. With BorrowStrings, prev is ignored, because
// it may point to memory that has changed.
func (r *Reader) text(n int, prev string) string {
	b := r.next(n)
	if r.borrow {
		return unsafe.String(unsafe.SliceData(b), len(b))
	}
	if string(b) == prev {
		return prev
	}
	return string(b)
}

// String reads a non-compact string that must not be null. If the value equals prev, it reuses prev instead of
// allocating.
func (r *Reader) String(prev string) string {
	return r.text(r.notNull(r.ShortLen()), prev)
}

// CompactString reads a compact string that must not be null. If the value equals prev, it reuses prev instead of
// allocating.
func (r *Reader) CompactString(prev string) string {
	return r.text(r.notNull(r.stringLen(r.CompactLen())), prev)
}

// NullableString reads a non-compact string, and returns nil if it is null.
func (r *Reader) NullableString(prev *string) *string {
	return r.nullableText(r.ShortLen(), prev)
}

// CompactNullableString reads a compact string, and returns nil if it is null.
func (r *Reader) CompactNullableString(prev *string) *string {
	return r.nullableText(r.stringLen(r.CompactLen()), prev)
}

func (r *Reader) nullableText(n int, prev *string) *string {
	if n < 0 {
		return nil
	}
	b := r.next(n)
	if r.borrow {
		s := unsafe.String(unsafe.SliceData(b), len(b))
		return &s
	}
	if prev != nil && string(b) == *prev {
		return prev
	}
	s := string(b)
	return &s
}

// Bytes reads a non-compact byte string, which must not be null, into dst.
func (r *Reader) Bytes(dst []byte) []byte { return r.blob(r.notNull(r.IntLen()), dst) }

// CompactBytes reads a compact byte string, which must not be null, into dst.
func (r *Reader) CompactBytes(dst []byte) []byte { return r.blob(r.notNull(r.CompactLen()), dst) }

// NullableBytes reads a non-compact byte string into dst. The result is nil only if the value is null.
func (r *Reader) NullableBytes(dst []byte) []byte { return r.blob(r.IntLen(), dst) }

func (r *Reader) blob(n int, dst []byte) []byte {
	if n < 0 {
		return nil
	}
	return append(Sized(dst, 0), r.next(n)...)
}

// Int16s reads n big-endian int16 values into dst. The result is nil if n < 0.
func (r *Reader) Int16s(dst []int16, n int) []int16 {
	b := r.elements(n, 2)
	if b == nil {
		return nil
	}
	dst = Sized(dst, n)
	for i := range dst {
		dst[i] = int16(binary.BigEndian.Uint16(b[2*i:]))
	}
	return dst
}

// Int32s reads n big-endian int32 values into dst. The result is nil if n < 0.
func (r *Reader) Int32s(dst []int32, n int) []int32 {
	b := r.elements(n, 4)
	if b == nil {
		return nil
	}
	dst = Sized(dst, n)
	for i := range dst {
		dst[i] = int32(binary.BigEndian.Uint32(b[4*i : 4*i+4]))
	}
	return dst
}

// CompactInt32s reads a compact array of int32 that must not be null.
func (r *Reader) CompactInt32s(dst []int32) []int32 {
	n, b := r.shortArray(4)
	if b == nil || dst == nil || n > cap(dst) {
		return r.Int32s(dst, r.CompactCount(4))
	}
	r.pos += 1 + len(b)
	dst = dst[:n]
	for i := range dst {
		dst[i] = int32(binary.BigEndian.Uint32(b[4*i : 4*i+4]))
	}
	return dst
}

// CompactUUIDs reads a non-null compact array of UUIDs.
func (r *Reader) CompactUUIDs(dst []kafka.UUID) []kafka.UUID {
	n, b := r.shortArray(16)
	if b == nil || dst == nil || n > cap(dst) {
		return r.UUIDs(dst, r.CompactCount(16))
	}
	r.pos += 1 + len(b)
	dst = dst[:n]
	for i := range dst {
		dst[i] = kafka.UUID(b[16*i:])
	}
	return dst
}

// shortArray peeks at a compact array with a one-byte length, which covers nearly every array in the metadata log. It
// returns the encoded elements without consuming them, or nil if the array is longer, null or invalid.
func (r *Reader) shortArray(size int) (n int, elements []byte) {
	p := r.pos
	if p >= len(r.buf) || r.buf[p] == 0 || r.buf[p] >= 0x80 {
		return 0, nil
	}
	n = int(r.buf[p]) - 1
	if p+1+n*size > len(r.buf) {
		return 0, nil
	}
	return n, r.buf[p+1 : p+1+n*size]
}

// UUIDs reads n UUIDs into dst; the result is nil if n < 0.
func (r *Reader) UUIDs(dst []kafka.UUID, n int) []kafka.UUID {
	b := r.elements(n, 16)
	if b == nil {
		return nil
	}
	dst = Sized(dst, n)
	for i := range dst {
		copy(dst[i][:], b[16*i:])
	}
	return dst
}

// elements consumes the bytes of n elements before anything is allocated for them. It returns nil only for null or on
// failure.
func (r *Reader) elements(n, size int) []byte {
	if n < 0 {
		return nil
	}
	return r.next(n * size)
}

// Sized returns a non-nil slice of n elements, reusing s if it has enough capacity. The elements are not cleared.
func Sized[T any](s []T, n int) []T {
	if s == nil || n > cap(s) {
		return make([]T, n)
	}
	return s[:n]
}

// Extend grows s by one element. If s has spare capacity, the element keeps its previous contents, so that its slices
// and strings can be reused.
func Extend[T any](s []T) []T {
	if len(s) < cap(s) {
		return s[:len(s)+1]
	}
	var zero T
	return append(s, zero)
}

// Park sets *s to nil and saves its memory in *spare, for reuse when a nullable array is next non-null.
func Park[T any](s, spare *[]T) {
	if *s != nil {
		*spare, *s = (*s)[:0], nil
	}
}

// Len returns the length of a nullable array or nullable bytes, or -1 for null.
func Len[T any](s []T) int {
	if s == nil {
		return -1
	}
	return len(s)
}

// ParkPointer is like Park, but for a pointer to a nullable struct.
func ParkPointer[T any](p, spare **T) {
	if *p != nil {
		*spare, *p = *p, nil
	}
}

// Revive ensures that *p points to a struct, reusing *spare if possible. The struct may hold stale contents, which the
// caller must overwrite.
func Revive[T any](p, spare **T) {
	if *p != nil {
		return
	}
	if *spare == nil {
		*spare = new(T)
	}
	*p = *spare
}
