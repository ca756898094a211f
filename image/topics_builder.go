package image

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/kraftside/kraftside/kafka"
)

// MaxPartitions is the exclusive upper bound on partition numbers. It keeps a corrupt record from inflating an image.
// Kafka clusters are limited to about two million partitions in total.
const MaxPartitions = 1 << 24

// TopicsBuilder builds a new TopicsImage from a base image, which it does not modify. The two images share all
// unchanged data. It is intended only for package delta and is not safe for concurrent use.
//
// Records for one topic are usually adjacent, so the most recently modified chunk stays open for in-place updates until
// another chunk is modified.
type TopicsBuilder struct {
	img   *TopicsImage
	owner owner
	bulk  *bulkIndex // replaces the tries if the base image had no topics

	open    *openChunk // taken from openChunks on first use, returned by Build
	patched []byte     // used instead of open by ChangeIsr
	openOrd ordinal
	openKey uint32
	isOpen  bool
}

// inUse reports whether the builder has been initialized by a call to start.
func (b *TopicsBuilder) inUse() bool { return b.owner != 0 }

var lastOwner atomic.Uint64

var openChunks = sync.Pool{New: func() any { return new(openChunk) }}

// NewTopicsBuilder returns a builder that starts from base.
func NewTopicsBuilder(base *TopicsImage) TopicsBuilder {
	b := TopicsBuilder{img: new(TopicsImage)}
	b.start(base)
	return b
}

func (b *TopicsBuilder) start(base *TopicsImage) {
	b.owner = owner(lastOwner.Add(1))
	root := append(b.img.rows.root, base.rows.root...) // uses the capacity that NewBuilder preallocated
	*b.img = *base
	b.img.rows.root = root
	if base.topics == 0 {
		b.bulk = new(bulkIndex)
	}
}

// borrow returns the builder's open chunk, b.open, and takes it from a pool on first use.
func (b *TopicsBuilder) borrow() *openChunk {
	if b.open == nil {
		b.open = openChunks.Get().(*openChunk)
	}
	return b.open
}

// TopicRef is a builder's handle to a topic. It is valid until the topic is removed.
type TopicRef ordinal

// FindID looks up a topic by ID.
func (b *TopicsBuilder) FindID(id kafka.TopicID) (TopicRef, bool) {
	// A new topic's row stays empty until its first chunk is flushed.
	if b.isOpen && *(*kafka.TopicID)(b.open.head) == id {
		return TopicRef(b.openOrd), true
	}
	o, ok := b.findID(id)
	return TopicRef(o), ok
}

// FindName looks up a topic by name.
func (b *TopicsBuilder) FindName(name string) (TopicRef, bool) {
	if b.isOpen && string(b.open.head[topicHead:]) == name {
		return TopicRef(b.openOrd), true
	}
	o, ok := b.findName(name)
	return TopicRef(o), ok
}

// Refs yields every topic. During iteration, topics may be modified but not added or removed.
func (b *TopicsBuilder) Refs() iter.Seq[TopicRef] {
	return func(yield func(TopicRef) bool) {
		b.flush()
		for o := range b.img.rows.len {
			if b.img.rows.at(ordinal(o)).data != "" && !yield(TopicRef(o)) {
				return
			}
		}
	}
}

// Topic returns the topic, including the changes so far.
func (b *TopicsBuilder) Topic(ref TopicRef) Topic {
	b.flush()
	return b.img.topic(ordinal(ref))
}

// Add adds a topic with no partitions. The ID and the name must both be unused.
func (b *TopicsBuilder) Add(id kafka.TopicID, name string) (TopicRef, error) {
	if len(name) > math.MaxUint16 {
		return 0, fmt.Errorf("topic name is %d bytes long; the limit is %d", len(name), math.MaxUint16)
	}
	b.flush()
	o := b.newOrdinal()
	b.img.rows.edit(o, b.owner)
	b.isOpen, b.openOrd, b.openKey = true, o, 0
	b.borrow().reset()
	b.open.head = appendTopicHead(b.open.head[:0], id, name)
	b.insert(id, name, o)
	b.img.topics++
	return TopicRef(o), nil
}

func (b *TopicsBuilder) newOrdinal() ordinal {
	// Reuse the ordinals of removed topics, so that the vector does not grow without bound.
	if f := b.img.free; f != nil {
		b.img.free = f.next
		return f.ord
	}
	o := ordinal(b.img.rows.len)
	b.img.rows.len++
	return o
}

// Remove removes a topic and its partitions.
func (b *TopicsBuilder) Remove(ref TopicRef) {
	topic := b.Topic(ref)
	o := ordinal(ref)
	b.index() // flat tables do not support removal
	b.img.topics--
	b.img.partitions -= topic.NumPartitions()
	b.img.byID.remove(trieEntry{hashID(topic.ID()), o}, b.owner)
	b.img.byName.remove(trieEntry{hashName(topic.Name()), o}, b.owner)
	*b.img.rows.edit(o, b.owner) = topicRow{}
	b.img.free = &freeOrdinal{ord: o, next: b.img.free}
}

// Clear removes all partitions of a topic, but keeps the topic.
func (b *TopicsBuilder) Clear(ref TopicRef) {
	topic := b.Topic(ref)
	b.img.partitions -= topic.NumPartitions()
	row := b.img.rows.edit(ordinal(ref), b.owner)
	n, start := row.nameLen()
	row.data, row.more = row.data[:start+n], nil
}

// Scratch returns a Partition that the caller may use until Build. It reuses the buffers of earlier builders.
func (b *TopicsBuilder) Scratch() *Partition { return &b.borrow().scratch }

// Partition reads a partition into p. If the partition does not exist, it returns false and p is undefined.
func (b *TopicsBuilder) Partition(ref TopicRef, number int32, p *Partition) bool {
	key := uint32(number) / chunkRows
	if b.isOpen && b.openOrd == ordinal(ref) && b.openKey == key {
		return b.open.read(int(number)%chunkRows, b.img.dirs, p)
	}
	c := b.img.rows.at(ordinal(ref)).chunk(key)
	return c != "" && c.read(int(number)%chunkRows, b.img.dirs, p)
}

// SetPartition stores a copy of p as the topic's partition with the given number.
func (b *TopicsBuilder) SetPartition(ref TopicRef, number int32, p *Partition) error {
	if number < 0 || number >= MaxPartitions {
		return fmt.Errorf("partition %d is out of range; expected 0 to %d", number, MaxPartitions-1)
	}
	b.openFor(ordinal(ref), uint32(number)/chunkRows)
	var r packed
	fits := r.pack(p, b.img.dirs)
	if r.slotBits() == noSlot && b.learnDirectories(p) { // new directories are rare, so try pack first
		fits = r.pack(p, b.img.dirs)
	}
	b.setRow(int(number)%chunkRows, p, &r, fits)
	return nil
}

// setRow stores partition p as row i of the open chunk (see openChunk.set) and updates the partition count.
func (b *TopicsBuilder) setRow(i int, p *Partition, r *packed, isPacked bool) {
	if i >= b.open.n || b.open.rows[i*b.open.size] == rowAbsent {
		b.img.partitions++
	}
	b.open.set(i, p, r, isPacked)
}

// learnDirectories assigns slots to the directories of p. It returns false if a broker has run out of slots.
func (b *TopicsBuilder) learnDirectories(p *Partition) bool {
	for i, id := range p.Replicas {
		if b.img.dirs.slot(id, &p.Directories[i]) != noSlot {
			continue
		}
		known := b.img.dirs.of(id)
		if len(known) == dirSlots {
			return false
		}
		b.img.dirs = b.img.dirs.with(id, append(slices.Clip(known), p.Directories[i]), b.owner)
	}
	return true
}

// openFor opens a topic's chunk for writing. o is the topic's ordinal and key is the chunk's key. Any other open chunk
// is flushed first.
func (b *TopicsBuilder) openFor(o ordinal, key uint32) {
	if b.isOpen && b.openOrd == o && b.openKey == key {
		return
	}
	b.flush()
	b.borrow()
	b.isOpen, b.openOrd, b.openKey = true, o, key
	row := b.img.rows.at(o)
	n, start := row.nameLen()
	b.open.head = append(b.open.head[:0], row.data[:start+n]...)
	if c := row.chunk(key); c != "" {
		b.open.load(c)
	} else {
		b.open.reset()
	}
}

// flush packs the open chunk into its topic. Afterwards, all bytes that topics reference are immutable.
func (b *TopicsBuilder) flush() {
	b.patched = nil
	if !b.isOpen {
		return
	}
	b.isOpen = false
	b.open.compact(b.img.dirs)
	row := b.img.rows.edit(b.openOrd, b.owner)
	size := b.open.packedSize()
	if b.openKey == 0 {
		buf := append(make([]byte, 0, len(b.open.head)+size), b.open.head...)
		row.data = frozen(b.open.appendTo(buf))
		return
	}
	rows := chunk(frozen(b.open.appendTo(make([]byte, 0, size))))
	row.more = withExtraChunk(row, extraChunk{b.openKey, rows})
}

// withExtraChunk returns a copy of the row's extra chunks that includes c, replacing any chunk with the same key.
func withExtraChunk(row *topicRow, c extraChunk) *[]extraChunk {
	old := row.extraChunks()
	i, replace := row.findExtraChunk(c.key)
	if replace {
		more := slices.Clone(old)
		more[i] = c
		return &more
	}
	// Older images still reference the old slice, so Clip forces Insert to allocate.
	more := slices.Insert(slices.Clip(old), i, c)
	return &more
}

// frozen converts b to a string without copying. b must not be modified afterwards.
func frozen(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// Build returns the new image. The builder must not be used afterwards.
func (b *TopicsBuilder) Build() *TopicsImage {
	b.flush()
	b.index()
	if b.open != nil {
		openChunks.Put(b.open)
	}
	return b.img
}
