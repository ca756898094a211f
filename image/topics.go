package image

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"iter"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// TopicsImage holds all topics of a cluster and their partitions. It is immutable once published and safe for
// concurrent use.
type TopicsImage struct {
	rows       vector
	byID       trie
	byName     trie
	free       *freeOrdinal
	dirs       *directoryTable
	topics     int
	partitions int
}

// freeOrdinal is a node in a persistent stack of the ordinals of deleted topics.
type freeOrdinal struct {
	ord  ordinal
	next *freeOrdinal
}

// topicRow stores one topic. data is the concatenation of the topic ID, the name length, the name, and the chunk for
// partitions 0 to 255. It is empty if the ordinal is unused.
type topicRow struct {
	data string
	more *[]extraChunk // chunks for partitions 256 and up, sorted by key; nil if none
}

// extraChunk is any chunk after a topic's first. key is the partition number divided by chunkRows.
type extraChunk struct {
	key  uint32
	rows chunk
}

// hashSeed seeds the hashes that index topics. It is random per process, so that topic names cannot be crafted to
// collide.
var hashSeed = maphash.MakeSeed()

func hashID(id kafka.TopicID) uint32 { return uint32(maphash.Bytes(hashSeed, id[:])) }

func hashName(name string) uint32 { return uint32(maphash.String(hashSeed, name)) }

var emptyTopics = &TopicsImage{dirs: &directoryTable{}}

// NumTopics returns the number of topics.
func (t *TopicsImage) NumTopics() int { return t.topics }

// NumPartitions returns the total number of partitions across all topics.
func (t *TopicsImage) NumPartitions() int { return t.partitions }

// ByID looks up a topic by ID.
func (t *TopicsImage) ByID(id kafka.TopicID) (Topic, bool) {
	o, ok := t.findID(id)
	if !ok {
		return Topic{}, false
	}
	return t.topic(o), true
}

// ByName looks up a topic by name.
func (t *TopicsImage) ByName(name string) (Topic, bool) {
	o, ok := t.findName(name)
	if !ok {
		return Topic{}, false
	}
	return t.topic(o), true
}

// At returns the topic that ref refers to. ref must come from the builder that built this image. At returns false if
// the topic was removed.
func (t *TopicsImage) At(ref TopicRef) (Topic, bool) {
	topic := t.topic(ordinal(ref))
	return topic, topic.row.data != ""
}

func (t *TopicsImage) findID(id kafka.TopicID) (ordinal, bool) {
	h := hashID(id)
	for rest := seek(t.byID.bucket(h), h); len(rest) > 0; rest = seek(rest[1:], h) {
		if t.rows.at(rest[0].ord).hasID(&id) {
			return rest[0].ord, true
		}
	}
	return 0, false
}

func (t *TopicsImage) findName(name string) (ordinal, bool) {
	h := hashName(name)
	for rest := seek(t.byName.bucket(h), h); len(rest) > 0; rest = seek(rest[1:], h) {
		if row := t.rows.at(rest[0].ord); row.data != "" && row.name() == name {
			return rest[0].ord, true
		}
	}
	return 0, false
}

func (t *TopicsImage) topic(o ordinal) Topic { return Topic{row: *t.rows.at(o), dirs: t.dirs} }

// All yields the topics roughly in creation order. The order is deterministic for a given sequence of changes.
func (t *TopicsImage) All() iter.Seq[Topic] {
	return func(yield func(Topic) bool) {
		for o := range t.rows.len {
			topic := t.topic(ordinal(o))
			if topic.row.data != "" && !yield(topic) {
				return
			}
		}
	}
}

// Sorted returns the topics sorted bytewise by name.
func (t *TopicsImage) Sorted() []Topic {
	all := slices.AppendSeq(make([]Topic, 0, t.topics), t.All())
	sorting.Func(all, func(a, b Topic) int { return strings.Compare(a.Name(), b.Name()) })
	return all
}

// Equal reports whether t and u hold the same topics with the same partitions.
func (t *TopicsImage) Equal(u *TopicsImage) bool {
	if t.topics != u.topics || t.partitions != u.partitions {
		return false
	}
	for topic := range t.All() {
		other, ok := u.ByID(topic.ID())
		if !ok || !topic.Equal(other) {
			return false
		}
	}
	return true
}

func (r *topicRow) id() (id kafka.TopicID) {
	copy(id[:], r.data)
	return id
}

func (r *topicRow) hasID(id *kafka.TopicID) bool { return r.data != "" && r.data[:16] == string(id[:]) }

func (r *topicRow) name() string {
	n, start := r.nameLen()
	return r.data[start : start+n]
}

// nameLen returns the length of the topic name and its offset in data.
func (r *topicRow) nameLen() (n, start int) {
	return int(r.data[16]) | int(r.data[17])<<8, topicHead
}

// topicHead is the combined size in bytes of the topic ID and the name length.
const topicHead = 18

func (r *topicRow) first() chunk {
	n, start := r.nameLen()
	return chunk(r.data[start+n:])
}

// chunk returns the chunk with the given key, or "" if there is none.
func (r *topicRow) chunk(key uint32) chunk {
	if key == 0 {
		return r.first()
	}
	if i, ok := r.findExtraChunk(key); ok {
		return (*r.more)[i].rows
	}
	return ""
}

// extraChunks returns the chunks after the first.
func (r *topicRow) extraChunks() []extraChunk {
	if r.more == nil {
		return nil
	}
	return *r.more
}

func (r *topicRow) findExtraChunk(key uint32) (int, bool) {
	return slices.BinarySearchFunc(r.extraChunks(), key, func(c extraChunk, k uint32) int { return cmp.Compare(c.key, k) })
}

func appendTopicHead(b []byte, id kafka.TopicID, name string) []byte {
	b = append(b, id[:]...)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(name)))
	return append(b, name...)
}

// Topic is a view of one topic in an image. It is small and may be copied. Its strings remain valid for as long as they
// are referenced.
type Topic struct {
	row  topicRow
	dirs *directoryTable
}

// ID returns the topic ID.
func (t Topic) ID() kafka.TopicID { return t.row.id() }

// Name returns the topic name. The string shares memory with the topic's rows, so clone it if it will outlive the
// image.
func (t Topic) Name() string { return t.row.name() }

// NumPartitions returns the number of partitions.
func (t Topic) NumPartitions() int {
	n := 0
	if first := t.row.first(); first != "" {
		n = first.count()
	}
	for _, c := range t.row.extraChunks() {
		n += c.rows.count()
	}
	return n
}

// Partition reads a partition into p. If the partition does not exist, it returns false and p is undefined.
func (t Topic) Partition(number int32, p *Partition) bool {
	c := t.row.chunk(uint32(number) / chunkRows)
	return c != "" && c.read(int(number)%chunkRows, t.dirs, p)
}

// AppendReplicas appends a partition's replicas to list, in order. It returns false if the partition does not exist. It
// allocates only to grow list.
func (t Topic) AppendReplicas(list []kafka.NodeID, number int32) ([]kafka.NodeID, bool) {
	c := t.row.chunk(uint32(number) / chunkRows)
	if c == "" {
		return list, false
	}
	return c.replicas(int(number)%chunkRows, list)
}

// Leader returns a partition's leader, or kafka.NoNode, without decoding the rest of the partition. It returns false if the
// partition does not exist.
func (t Topic) Leader(number int32) (kafka.NodeID, bool) {
	c := t.row.chunk(uint32(number) / chunkRows)
	if c == "" {
		return kafka.NoNode, false
	}
	return c.leader(int(number) % chunkRows)
}

// Partitions yields each partition and its number, in ascending order. The *Partition is reused between iterations.
func (t Topic) Partitions() iter.Seq2[int32, *Partition] {
	return func(yield func(int32, *Partition) bool) {
		var p Partition
		if c := t.row.first(); c != "" && !yieldChunk(c, 0, t.dirs, &p, yield) {
			return
		}
		for _, c := range t.row.extraChunks() {
			if !yieldChunk(c.rows, c.key, t.dirs, &p, yield) {
				return
			}
		}
	}
}

func yieldChunk(c chunk, key uint32, dirs *directoryTable, p *Partition, yield func(int32, *Partition) bool) bool {
	for i := range c.rows() {
		if c.read(i, dirs, p) && !yield(int32(key*chunkRows)+int32(i), p) {
			return false
		}
	}
	return true
}

// Equal reports whether t and u have the same ID, name and partitions.
func (t Topic) Equal(u Topic) bool {
	if t.ID() != u.ID() || t.Name() != u.Name() || t.NumPartitions() != u.NumPartitions() {
		return false
	}
	var other Partition
	for number, p := range t.Partitions() {
		if !u.Partition(number, &other) || !p.Equal(&other) {
			return false
		}
	}
	return true
}

// SameRows reports whether t and u share the same packed memory, which implies that they are equal. It returns false
// for equal topics that were packed separately.
func (t Topic) SameRows(u Topic) bool {
	return t.dirs == u.dirs && sameMemory(t.row.data, u.row.data) && t.row.more == u.row.more
}
