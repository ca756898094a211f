package recordbatch

import "github.com/kraftside/kraftside/kafka"

// This file is the fast path for metadata log records. They have no key, no headers and small varints, so everything
// before the value fits in the first few bytes. Decoding those bytes as a fixed-size array takes half the time of
// nextAny, which would otherwise account for a fifth of a snapshot load.
//
// The fast path either declines a record without changing any state, or decodes it exactly as nextAny does.
// TestKeylessIsAny checks this.

// recordHead holds the first bytes of an encoded record. It is large enough for four three-byte varints, the attributes
// and a null key.
type recordHead [16]byte

// null is the zigzag encoding of -1, the length that denotes a null key or value.
const null = 1

// small reads a varint of up to three bytes that starts at the given index, without undoing the zigzag encoding. It
// returns the value and the index after the varint. For a longer varint, it returns the constant null and the unchanged
// index.
func (h *recordHead) small(at uint) (v, end uint) {
	if v = uint(h[at]); v < 0x80 {
		return v, at + 1
	}
	if v += uint(h[at+1])<<7 - 1<<7; v < 1<<14 {
		return v, at + 2
	}
	if v += uint(h[at+2])<<14 - 1<<14; v < 1<<21 {
		return v, at + 3
	}
	return null, at
}

func (d *Decoder) nextKeyless(r *Record) bool {
	b := d.data[d.pos:]
	if len(b) < len(recordHead{}) || d.err != nil || d.index >= d.header.Count || d.header.Attributes&LogAppendTime != 0 {
		return false
	}
	h := (*recordHead)(b)
	length, at := h.small(0)
	end := at + length/2
	timestamp, at := h.small(at + 1)
	offset, at := h.small(at)
	if h[at] != null {
		return false
	}
	size, at := h.small(at + 1)
	negative, delta := (length|timestamp|offset|size)&1 != 0, int32(offset/2)
	if negative || end > uint(len(b)) || at+size/2 != end-1 || b[end-1] != 0 || delta <= d.last ||
		delta > d.header.LastOffsetDelta {
		return false
	}
	r.Offset, r.Timestamp = d.header.BaseOffset+kafka.Offset(delta), d.header.BaseTimestamp+int64(timestamp/2)
	r.Key, r.Value = nil, b[at:end-1:end-1]
	d.pos, d.last, d.index = d.pos+int(end), delta, d.index+1
	return true
}
