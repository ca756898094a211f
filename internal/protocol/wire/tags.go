package wire

import "fmt"

// RawTag is an unknown tagged field (KIP-482). It is preserved so that a record from a newer Kafka version can be
// re-encoded byte for byte.
type RawTag struct {
	Tag  uint32
	Data []byte
}

// Tag reads the tag and size of a tagged field. It returns the position at which the field must end, to be passed to
// EndTag or UnknownTag.
func (r *Reader) Tag() (tag uint32, end int) {
	tag = r.Uvarint()
	size := r.Uvarint()
	if uint64(size) > uint64(r.Len()) {
		r.Fail(fmt.Errorf("%w: a tagged field declares %d bytes, but only %d remain", ErrTruncated, size, r.Len()))
		return tag, r.pos
	}
	return tag, r.pos + int(size)
}

// EndTag records a failure unless the Reader is exactly at the end of the field.
func (r *Reader) EndTag(end int) {
	if r.OK() && r.pos != end {
		r.Fail(fmt.Errorf("%w: tagged field ends at byte %d", ErrMalformed, end))
	}
}

// UnknownTag reads an unknown tagged field that ends at position end, and appends a copy of it to tags. It reuses the
// spare capacity of tags.
func (r *Reader) UnknownTag(tags []RawTag, tag uint32, end int) []RawTag {
	data := r.next(end - r.pos)
	if !r.OK() {
		return tags
	}
	r.unknownTags++
	tags = Extend(tags)
	last := &tags[len(tags)-1]
	last.Tag, last.Data = tag, append(last.Data[:0], data...)
	return tags
}

// UnknownTags reads the tagged fields of a struct whose schema defines none.
func (r *Reader) UnknownTags(tags []RawTag) []RawTag {
	tags = tags[:0]
	for n := r.Uvarint(); n > 0 && r.OK(); n-- {
		tag, end := r.Tag()
		tags = r.UnknownTag(tags, tag, end)
	}
	return tags
}

// TagWriter writes the tagged fields of one struct. The caller writes each known field between Begin and End, in tag
// order. Unknown fields are interleaved in tag order, as Kafka does.
type TagWriter struct {
	w       *Writer
	unknown []RawTag
	count   uint32
	start   int // start of the section; the count is backfilled before it
	field   int // start of the current value; the size is backfilled before it
}

// Tags begins the tagged fields section. unknown must be sorted by tag, as decoding leaves it.
func (w *Writer) Tags(unknown []RawTag) TagWriter {
	w.buf = append(w.buf, 0)
	return TagWriter{w: w, unknown: unknown, start: len(w.buf)}
}

// UnknownTags writes the tagged fields of a struct whose schema defines none.
func (w *Writer) UnknownTags(unknown []RawTag) {
	tags := w.Tags(unknown)
	tags.Close()
}

// Begin starts the tagged field with the given tag.
func (t *TagWriter) Begin(tag uint32) {
	t.unknownBelow(uint64(tag))
	t.count++
	t.w.Uvarint(tag)
	t.w.buf = append(t.w.buf, 0)
	t.field = len(t.w.buf)
}

// End ends the current field.
func (t *TagWriter) End() {
	t.w.backfill(t.field, uint32(len(t.w.buf)-t.field))
}

// Close ends the tagged fields section.
func (t *TagWriter) Close() {
	t.unknownBelow(1 << 32)
	t.w.backfill(t.start, t.count)
}

// unknownBelow writes the unknown tagged fields whose tags are lower than tag.
func (t *TagWriter) unknownBelow(tag uint64) {
	for len(t.unknown) > 0 && uint64(t.unknown[0].Tag) < tag {
		u := t.unknown[0]
		t.unknown = t.unknown[1:]
		t.count++
		t.w.Uvarint(u.Tag)
		t.w.Uvarint(uint32(len(u.Data)))
		t.w.Raw(u.Data)
	}
}
