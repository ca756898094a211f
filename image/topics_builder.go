package image

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/kraftside/kraftside/internal/kafka"
)

// MaxPartitions bounds the number of a partition, so that a corrupt record
// cannot make an image huge. Kafka clusters are limited to about two million
// partitions in all.
const MaxPartitions = 1 << 24

// TopicsBuilder makes the next TopicsImage from one that stays as it is. What
// it does not touch, both share. It belongs to one goroutine, and to package
// delta alone.
//
// The chunk that was changed last is kept open, unpacked for change in place,
// until another chunk is changed: records of one topic come together.
type TopicsBuilder struct {
	img   *TopicsImage
	owner owner
	fresh *freshIndex // in place of the tries, if there was no topic

	open    *openChunk // from openChunks, from when it is needed until Build
	patched []byte     // in place of open, see ChangeIsr
	openOrd ordinal
	openKey uint32
	isOpen  bool
}

// inUse reports whether b was started.
func (b *TopicsBuilder) inUse() bool { return b.owner != 0 }

var lastOwner atomic.Uint64

var openChunks = sync.Pool{New: func() any { return new(openChunk) }}

// NewTopicsBuilder starts from base.
func NewTopicsBuilder(base *TopicsImage) TopicsBuilder {
	b := TopicsBuilder{img: new(TopicsImage)}
	b.start(base)
	return b
}

func (b *TopicsBuilder) start(base *TopicsImage) {
	b.owner = owner(lastOwner.Add(1))
	root := append(b.img.rows.root, base.rows.root...) // into the room that NewBuilder has left
	*b.img = *base
	b.img.rows.root = root
	if base.topics == 0 {
		b.fresh = new(freshIndex)
	}
}

// borrow returns b.open.
func (b *TopicsBuilder) borrow() *openChunk {
	if b.open == nil {
		b.open = openChunks.Get().(*openChunk)
	}
	return b.open
}

// TopicRef is a topic of a builder. It is valid until the topic is removed.
type TopicRef ordinal

// FindID finds a topic by its id.
func (b *TopicsBuilder) FindID(id kafka.TopicID) (TopicRef, bool) {
	// The row of a new topic stays empty until its first chunk is closed.
	if b.isOpen && *(*kafka.TopicID)(b.open.head) == id {
		return TopicRef(b.openOrd), true
	}
	o, ok := b.findID(id)
	return TopicRef(o), ok
}

// FindName finds a topic by its name.
func (b *TopicsBuilder) FindName(name string) (TopicRef, bool) {
	if b.isOpen && string(b.open.head[topicHead:]) == name {
		return TopicRef(b.openOrd), true
	}
	o, ok := b.findName(name)
	return TopicRef(o), ok
}

// Refs yields every topic. Topics may be changed meanwhile, not added or
// removed.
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

// Topic returns the topic, with the changes so far.
func (b *TopicsBuilder) Topic(ref TopicRef) Topic {
	b.flush()
	return b.img.topic(ordinal(ref))
}

// Add adds a topic without partitions. No other topic may have its id or its name.
func (b *TopicsBuilder) Add(id kafka.TopicID, name string) (TopicRef, error) {
	if len(name) > math.MaxUint16 {
		return 0, fmt.Errorf("topic name of %d bytes: at most %d are possible", len(name), math.MaxUint16)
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
	// Places of removed topics are used again. Otherwise the rows would grow without end.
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
	b.index() // entries cannot be taken out of the flat tables
	b.img.topics--
	b.img.partitions -= topic.NumPartitions()
	b.img.byID.remove(trieEntry{hashID(topic.ID()), o}, b.owner)
	b.img.byName.remove(trieEntry{hashName(topic.Name()), o}, b.owner)
	*b.img.rows.edit(o, b.owner) = topicRow{}
	b.img.free = &freeOrdinal{ord: o, next: b.img.free}
}

// Clear removes the partitions of a topic.
func (b *TopicsBuilder) Clear(ref TopicRef) {
	topic := b.Topic(ref)
	b.img.partitions -= topic.NumPartitions()
	row := b.img.rows.edit(ordinal(ref), b.owner)
	n, start := row.nameLen()
	row.data, row.more = row.data[:start+n], nil
}

// Scratch is a partition for the caller to use until Build, with the memory
// that earlier builders left.
func (b *TopicsBuilder) Scratch() *Partition { return &b.borrow().callers }

// Partition reads a partition into p; false, with p undefined, if there is
// none of that number.
func (b *TopicsBuilder) Partition(ref TopicRef, number int32, p *Partition) bool {
	key := uint32(number) / chunkRows
	if b.isOpen && b.openOrd == ordinal(ref) && b.openKey == key {
		return b.open.read(int(number)%chunkRows, b.img.dirs, p)
	}
	c := b.img.rows.at(ordinal(ref)).chunk(key)
	return c != "" && c.read(int(number)%chunkRows, b.img.dirs, p)
}

// SetPartition stores a copy of p.
func (b *TopicsBuilder) SetPartition(ref TopicRef, number int32, p *Partition) error {
	if number < 0 || number >= MaxPartitions {
		return fmt.Errorf("partition %d: numbers from 0 to %d are possible", number, MaxPartitions-1)
	}
	b.openFor(ordinal(ref), uint32(number)/chunkRows)
	var r packed
	fits := r.pack(p, b.img.dirs)
	if r.slotBits() == noSlot && b.learnDirectories(p) { // mostly there is nothing to learn, so pack comes first
		fits = r.pack(p, b.img.dirs)
	}
	b.setRow(int(number)%chunkRows, p, &r, fits)
	return nil
}

// setRow is openChunk.set, and counts a partition that is new.
func (b *TopicsBuilder) setRow(i int, p *Partition, r *packed, isPacked bool) {
	if i >= b.open.n || b.open.rows[i*b.open.size] == rowAbsent {
		b.img.partitions++
	}
	b.open.set(i, p, r, isPacked)
}

// learnDirectories gives the directories of p slots; false if some broker has
// no slot left.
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

// openFor opens a chunk for change.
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

// flush packs the open chunk into its topic. After it no byte of a topic changes.
func (b *TopicsBuilder) flush() {
	b.patched = nil
	if !b.isOpen {
		return
	}
	b.isOpen = false
	b.open.settle(b.img.dirs)
	row := b.img.rows.edit(b.openOrd, b.owner)
	size := b.open.packedSize()
	if b.openKey == 0 {
		buf := append(make([]byte, 0, len(b.open.head)+size), b.open.head...)
		row.data = frozen(b.open.appendTo(buf))
		return
	}
	rows := chunk(frozen(b.open.appendTo(make([]byte, 0, size))))
	row.more = withFar(row, farChunk{b.openKey, rows})
}

// withFar returns the row's far chunks with c among them, instead of an old chunk with
// the same key.
func withFar(row *topicRow, c farChunk) *[]farChunk {
	old := row.farChunks()
	i, replace := row.far(c.key)
	if replace {
		more := slices.Clone(old)
		more[i] = c
		return &more
	}
	// Older images still use the old list, so the new chunk must not be written into its
	// memory.
	more := slices.Insert(slices.Clip(old), i, c)
	return &more
}

// frozen makes a string from bytes that will never change again, without copying them.
func frozen(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// Build returns the new image. The builder must not be used after it.
func (b *TopicsBuilder) Build() *TopicsImage {
	b.flush()
	b.index()
	if b.open != nil {
		openChunks.Put(b.open)
	}
	return b.img
}
