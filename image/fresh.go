package image

import "github.com/kraftside/kraftside/internal/kafka"

// freshIndex finds topics while an image is made from nothing, as from a
// snapshot. A trie that grows by one topic after the other is read and written
// all over memory; a flat table takes one access, and the tries are made of it
// at once when the image is done.
type freshIndex struct {
	byID, byName flatTable
}

// flatTable is a hash table with linear probing, half full at most. Nearly every search is for a new
// topic, to learn that it is not there. That reads only tags, which are small enough to stay in the cache.
type flatTable struct {
	entries []trieEntry // in the order in which they came
	tags    []uint8     // by slot: 0 if it is free, or some bits of the hash
	slots   []uint32    // places in entries
	// late are the slots of the last entries, not yet written. Each write waits for memory; many in a row wait together.
	late []uint32
}

const minFlatTable = 64

func tagOf(hash uint32) uint8 { return uint8(hash>>24) | 1 }

// find returns the ordinal of the first entry with the hash whose row is the
// one that is looked for.
func (t *flatTable) find(hash uint32, rows *vector, is func(*topicRow) bool) (ordinal, bool) {
	if len(t.entries) == 0 {
		return 0, false
	}
	last := uint32(len(t.tags) - 1)
	for i := hash & last; t.tags[i] != 0; i = (i + 1) & last {
		if t.tags[i] != tagOf(hash) {
			continue
		}
		t.catchUp()
		if e := t.entries[t.slots[i]]; e.hash == hash && is(rows.at(e.ord)) {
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
	t.tags[i], t.entries, t.late = tagOf(e.hash), append(t.entries, e), append(t.late, i)
}

func (t *flatTable) catchUp() {
	first := len(t.entries) - len(t.late)
	for n, i := range t.late {
		t.slots[i] = uint32(first + n)
	}
	t.late = t.late[:0]
}

func (t *flatTable) grow() {
	old, n := t.entries, max(minFlatTable, 4*len(t.tags))
	*t = flatTable{make([]trieEntry, 0, n/2), make([]uint8, n), make([]uint32, n), make([]uint32, 0, len(old))}
	for _, e := range old {
		t.insert(e)
	}
}

// trie makes the trie of all entries. The table is used up.
func (t *flatTable) trie(w owner) trie {
	return trie{new(bulkTrie(t.entries, make([]trieEntry, len(t.entries)), 0, w))}
}

// index makes the tries of what the flat tables hold, if they are in use.
func (b *TopicsBuilder) index() {
	if b.fresh == nil {
		return
	}
	b.img.byID, b.img.byName = b.fresh.byID.trie(b.owner), b.fresh.byName.trie(b.owner)
	b.fresh = nil
}

func (b *TopicsBuilder) findID(id kafka.TopicID) (ordinal, bool) {
	if b.fresh == nil {
		return b.img.findID(id)
	}
	return b.fresh.byID.find(hashID(id), &b.img.rows, func(r *topicRow) bool { return r.hasID(&id) })
}

func (b *TopicsBuilder) findName(name string) (ordinal, bool) {
	if b.fresh == nil {
		return b.img.findName(name)
	}
	return b.fresh.byName.find(hashName(name), &b.img.rows, func(r *topicRow) bool { return r.data != "" && r.name() == name })
}

// insert makes a new topic known by its id and its name.
func (b *TopicsBuilder) insert(id kafka.TopicID, name string, o ordinal) {
	byID, byName := trieEntry{hashID(id), o}, trieEntry{hashName(name), o}
	if b.fresh != nil {
		b.fresh.byID.insert(byID)
		b.fresh.byName.insert(byName)
		return
	}
	b.img.byID.insert(byID, b.owner)
	b.img.byName.insert(byName, b.owner)
}
