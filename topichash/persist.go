package topichash

import (
	"encoding/binary"
	"errors"
	"iter"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// ErrBadRow means that a row is not valid output of Topic.Append.
var ErrBadRow = errors.New("invalid topic hash history row")

// TakeChanged is TakeUnsaved for a caller that does not persist the metadata history. It first completes the histories of
// the evicted topics, because their rows are then the only record of their earlier hashes.
func (c *Cache) TakeChanged() []string {
	c.followEvicted()
	return c.TakeUnsaved()
}

// Changed yields the topic names that the next call to TakeChanged will return, and computes the same hashes.
func (c *Cache) Changed() iter.Seq[string] {
	c.followEvicted()
	return maps.Keys(c.changed)
}

func (c *Cache) followEvicted() {
	names := maps.Keys(c.changed)
	if c.racksMoved {
		names = c.Names()
	}
	for name := range names {
		if t := c.topics[name]; t != nil {
			c.follow(t)
		}
	}
}

// TakeUnsaved returns the topics that must be persisted: those whose history changed, or that lost their last
// subscriber, since the last call. It computes no hash. The caller must persist the metadata history with the rows,
// because a restored cache computes the missing versions from it.
func (c *Cache) TakeUnsaved() []string {
	c.racksMoved = false
	if len(c.changed) == 0 { // the common case; even sorting an empty map allocates
		return nil
	}
	names := slices.Sorted(maps.Keys(c.changed))
	clear(c.changed)
	return names
}

// Peek returns a topic's hash history, or false if no group subscribes to the topic. Unlike Topic, it leaves the history
// empty until the topic is first read or evicted.
func (c *Cache) Peek(name string) (*Topic, bool) {
	t, ok := c.topics[name]
	if ok && (t.evicted || len(t.ahead) > 0) {
		c.follow(t)
	}
	return t, ok
}

// Cached returns a topic's hash history without computing anything, or false if no group subscribes to the topic. The
// history may be empty or lack the latest versions.
func (c *Cache) Cached(name string) (*Topic, bool) {
	t, ok := c.topics[name]
	return t, ok
}

// Append appends the topic's history to b, in the format that Restore reads. The subscriber count is not included.
func (t *Topic) Append(b []byte) []byte {
	b = binary.AppendVarint(b, int64(t.Since))
	b = appendProvenance(b, t.Touched)
	b = binary.AppendUvarint(b, uint64(len(t.Versions)))
	for _, v := range t.Versions {
		b = appendProvenance(b, v.From)
		if !v.Exists {
			b = append(b, 0)
			continue
		}
		b = append(b, 1)
		b = binary.LittleEndian.AppendUint64(b, uint64(v.Hash))
	}
	return b
}

func appendProvenance(b []byte, p image.Provenance) []byte {
	b = binary.AppendVarint(b, int64(p.Offset))
	b = binary.AppendVarint(b, int64(p.Epoch))
	return binary.AppendVarint(b, p.AppendTime)
}

// Restore loads the stored history of a subscribed topic, up to the image that the cache was created with. It ignores
// topics without subscribers.
func (c *Cache) Restore(name string, row []byte) error {
	t := c.topics[name]
	if t == nil {
		return nil
	}
	r := rowReader{row: row}
	since, touched, n := kafka.Offset(r.number()), r.provenance(), r.length()
	if n > maxVersions {
		return ErrBadRow
	}
	versions := make([]Version, 0, n)
	for range n {
		v := Version{From: r.provenance()}
		if v.Exists = r.flag(); v.Exists {
			v.Hash = r.hash()
		}
		versions = append(versions, v)
	}
	if r.bad { // trailing bytes from a newer version are allowed
		return ErrBadRow
	}
	t.begin(c.Image().Provenance())
	t.Since, t.Touched = since, touched
	// Later versions are recomputed from the retained images, which are more detailed than the row.
	oldest := c.past.Oldest().Provenance().Offset
	t.Versions = slices.DeleteFunc(versions, func(v Version) bool { return v.From.Offset > oldest })
	return nil
}

// rowReader decodes the output of Topic.Append. The first failure sets the field named bad.
type rowReader struct {
	row []byte
	bad bool
}

func (r *rowReader) number() int64 {
	v, n := binary.Varint(r.row)
	r.skip(n)
	return v
}

func (r *rowReader) length() uint64 {
	v, n := binary.Uvarint(r.row)
	r.skip(n)
	return v
}

func (r *rowReader) skip(n int) {
	if n <= 0 || n > len(r.row) {
		r.row, r.bad = nil, true
		return
	}
	r.row = r.row[n:]
}

func (r *rowReader) provenance() image.Provenance {
	offset, epoch, time := r.number(), r.number(), r.number()
	r.bad = r.bad || epoch != int64(int32(epoch))
	return image.Provenance{Offset: kafka.Offset(offset), Epoch: kafka.Epoch(epoch), AppendTime: time}
}

func (r *rowReader) flag() bool {
	set := len(r.row) > 0 && r.row[0] == 1
	r.bad = r.bad || len(r.row) > 0 && r.row[0] > 1
	r.skip(1)
	return set
}

func (r *rowReader) hash() (h int64) {
	if len(r.row) >= 8 {
		h = int64(binary.LittleEndian.Uint64(r.row))
	}
	r.skip(8)
	return h
}
