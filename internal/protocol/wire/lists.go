package wire

import (
	"bytes"
	"slices"
	"unsafe"
)

// Strings reads n non-compact strings into dst. The result is nil if n < 0.
func (r *Reader) Strings(dst []string, n int) []string {
	if n < 0 {
		return nil
	}
	dst = Sized(dst, 0)
	for ; n > 0 && r.OK(); n-- {
		dst = Extend(dst)
		last := &dst[len(dst)-1]
		*last = r.String(*last)
	}
	return dst
}

// CompactStrings is like Strings, but reads compact strings.
func (r *Reader) CompactStrings(dst []string, n int) []string {
	if n < longList || r.borrow {
		return r.eachCompactString(dst, n)
	}
	if r.lastList == nil {
		r.lastList = new(stringList)
	}
	last, start := r.lastList, r.pos
	if n == len(last.strings) && bytes.HasPrefix(r.Rest(), last.encoded) {
		r.pos += len(last.encoded)
		if EqualStrings(dst, last.strings) {
			return dst
		}
		return append(dst[:0], last.strings...)
	}
	if dst = r.eachCompactString(dst, n); r.OK() {
		last.encoded, last.strings = append(last.encoded[:0], r.buf[start:r.pos]...), append(last.strings[:0], dst...)
	}
	return dst
}

// stringList caches the most recently read long list of strings. The members of a group usually repeat the same topic
// list, which a single byte comparison detects. Equal bytes decode to equal strings; see
// TestRepeatedListMatchesFreshReader.
type stringList struct {
	encoded []byte
	strings []string
}

const longList = 8

func (r *Reader) eachCompactString(dst []string, n int) []string {
	if n < 0 {
		return nil
	}
	dst = Sized(dst, 0)
	for ; n > 0 && r.OK(); n-- {
		dst = Extend(dst)
		last := &dst[len(dst)-1]
		*last = r.CompactString(*last)
	}
	return dst
}

// EqualStrings is equivalent to slices.Equal, with a fast path. A Reader returns the same string headers for a repeated
// list, so comparing the slices' memory is often enough.
func EqualStrings(a, b []string) bool {
	memory := func(list []string) string {
		return unsafe.String((*byte)(unsafe.Pointer(unsafe.SliceData(list))), len(list)*int(unsafe.Sizeof("")))
	}
	return memory(a) == memory(b) || slices.Equal(a, b)
}
