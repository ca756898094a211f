package image

import "github.com/kraftside/kraftside/kafka"

// bulkIndex indexes topics while an image is built from scratch, as during a snapshot load. Each insertion into a trie
// causes several scattered memory accesses, whereas an insertion into a flat table needs only one. The tries are built
// from the tables in bulk when the image is complete.
type bulkIndex struct {
	byID, byName flatTable
}

// flatTable is a hash table with linear probing and a load factor of at most 0.5. Almost every lookup is a miss for a
// new topic. A miss reads only the tags field, which is small enough to stay in the CPU cache.
type flatTable struct {
	entries []trieEntry // in insertion order
	tags    []uint8     // per slot: 0 if free, otherwise some bits of the hash
	slots   []uint32    // per slot: index into entries
	// pending holds the slots of the newest entries, which have not been written to slots yet. Each write is a cache
	// miss, and batching the writes lets the misses overlap.
	pending []uint32
}

const minFlatTable = 64

func tagOf(hash uint32) uint8 { return uint8(hash>>24) | 1 }

// find returns the topic ordinal of the first entry that has the given hash and whose row satisfies match, or false if
// there is none.
func (t *flatTable) find(hash uint32, rows *vector, match func(*topicRow) bool) (ordinal, bool) {
	if len(t.entries) == 0 {
		return 0, false
	}
	last := uint32(len(t.tags) - 1)
	for i := hash & last; t.tags[i] != 0; i = (i + 1) & last {
		if t.tags[i] != tagOf(hash) {
			continue
		}
		t.flushPending()
		if e := t.entries[t.slots[i]]; e.hash == hash && match(rows.at(e.ord)) {
			return e.ord, true
		}
	}
	return 0, false
}

func (t *flatTable) insert(e trieEntry) {
	if 2*len(t.entries) == len(t.tags) {
		t.grow()
	}
	last := uint32(len(t.tags) - 1)
	i := e.hash & last
	for t.tags[i] != 0 {
		i = (i + 1) & last
	}
	t.tags[i], t.entries, t.pending = tagOf(e.hash), append(t.entries, e), append(t.pending, i)
}

func (t *flatTable) flushPending() {
	first := len(t.entries) - len(t.pending)
	for n, i := range t.pending {
		t.slots[i] = uint32(first + n)
	}
	t.pending = t.pending[:0]
}

func (t *flatTable) grow() {
	old, n := t.entries, max(minFlatTable, 4*len(t.tags))
	*t = flatTable{make([]trieEntry, 0, n/2), make([]uint8, n), make([]uint32, n), make([]uint32, 0, len(old))}
	for _, e := range old {
		t.insert(e)
	}
}

// trie builds a trie from all entries. The table must not be used afterwards.
func (t *flatTable) trie(w owner) trie {
	return trie{new(bulkTrie(t.entries, make([]trieEntry, len(t.entries)), 0, w))}
}

// index replaces the builder's flat lookup tables with tries, if the tables are in use.
func (b *TopicsBuilder) index() {
	if b.bulk == nil {
		return
	}
	b.img.byID, b.img.byName = b.bulk.byID.trie(b.owner), b.bulk.byName.trie(b.owner)
	b.bulk = nil
}

func (b *TopicsBuilder) findID(id kafka.TopicID) (ordinal, bool) {
	if b.bulk == nil {
		return b.img.findID(id)
	}
	return b.bulk.byID.find(hashID(id), &b.img.rows, func(r *topicRow) bool { return r.hasID(&id) })
}

func (b *TopicsBuilder) findName(name string) (ordinal, bool) {
	if b.bulk == nil {
		return b.img.findName(name)
	}
	return b.bulk.byName.find(hashName(name), &b.img.rows, func(r *topicRow) bool { return r.data != "" && r.name() == name })
}

// insert indexes a new topic by ID and by name.
func (b *TopicsBuilder) insert(id kafka.TopicID, name string, o ordinal) {
	byID, byName := trieEntry{hashID(id), o}, trieEntry{hashName(name), o}
	if b.bulk != nil {
		b.bulk.byID.insert(byID)
		b.bulk.byName.insert(byName)
		return
	}
	b.img.byID.insert(byID, b.owner)
	b.img.byName.insert(byName, b.owner)
}
