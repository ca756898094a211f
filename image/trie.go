package image

import "slices"

// trie is a persistent map from a 32-bit hash to ordinals: eight bytes an
// entry, in leaves of at most trieLeaf entries. It does not hold the keys:
// the caller compares the key in the topic's own row. Two versions share
// every node that no change between them touched.
type trie struct {
	root *trieNode
}

type trieEntry struct {
	hash uint32
	ord  ordinal
}

// kid is the child that the entry belongs to under a node of the depth.
func (e trieEntry) kid(depth uint) uint32 { return e.hash >> (depth * trieBits) % trieFan }

// trieNode is a leaf (kids is nil) or an inner node (entries is nil); owner is that of the one that it has.
// Children lie in the array itself, so that a search reads memory once for each level.
type trieNode struct {
	owner   owner
	entries []trieEntry
	kids    *[trieFan]trieNode
}

const (
	trieBits  = 4
	trieFan   = 1 << trieBits
	trieLeaf  = 64
	trieDepth = 32 / trieBits // levels that the hash can tell apart
)

// bucket returns the entries among which those of hash are. It may hold
// entries of other hashes.
func (t trie) bucket(hash uint32) []trieEntry {
	n := t.root
	if n == nil {
		return nil
	}
	for ; n.kids != nil; hash >>= trieBits {
		n = &n.kids[hash%trieFan]
	}
	return n.entries
}

// seek returns the entries from the first one with the hash on.
func seek(entries []trieEntry, hash uint32) []trieEntry {
	for i := range entries {
		if entries[i].hash == hash {
			return entries[i:]
		}
	}
	return nil
}

// insert adds an entry; w may change the nodes that it owns in place.
func (t *trie) insert(e trieEntry, w owner) {
	n, depth := t.leaf(e, w)
	n.entries = append(n.entries, e)
	if len(n.entries) > trieLeaf {
		*n = bulkTrie(n.entries, make([]trieEntry, len(n.entries)), depth, w)
	}
}

// remove takes an entry out, if it is there. Inner nodes stay, as the places of removed topics do.
func (t *trie) remove(e trieEntry, w owner) {
	n, _ := t.leaf(e, w)
	if i := slices.Index(n.entries, e); i >= 0 {
		n.entries = slices.Delete(n.entries, i, i+1)
	}
}

// leaf returns the leaf that an entry belongs to, for writing. It copies what w does not own yet.
func (t *trie) leaf(e trieEntry, w owner) (n *trieNode, depth uint) {
	if t.root == nil {
		t.root = new(trieNode)
	} else if t.root.owner != w {
		t.root = new(*t.root)
	}
	for n = t.root; n.kids != nil; depth++ {
		if n.owner != w {
			n.owner, n.kids = w, new(*n.kids)
		}
		n = &n.kids[e.kid(depth)]
	}
	if n.owner != w {
		n.owner, n.entries = w, append(make([]trieEntry, 0, len(n.entries)+1), n.entries...)
	}
	return n, depth
}

// bulkTrie makes the node over entries, whose order it changes. spare is of the
// same length.
//
// It sorts the entries by child, by counting, into spare. One level below, both slices change
// their roles. So the whole trie needs no memory but these two and its own.
func bulkTrie(entries, spare []trieEntry, depth uint, w owner) trieNode {
	// Below trieDepth the hash has no bits left that could tell entries apart.
	if len(entries) <= trieLeaf || depth >= trieDepth {
		return trieNode{owner: w, entries: append(make([]trieEntry, 0, len(entries)), entries...)}
	}
	var end [trieFan]int
	for _, e := range entries {
		end[e.kid(depth)]++
	}
	for i := 1; i < trieFan; i++ {
		end[i] += end[i-1]
	}
	n := trieNode{owner: w, kids: new([trieFan]trieNode)}
	next := end // falls from the end of each child's entries to their start
	for i := len(entries) - 1; i >= 0; i-- {
		k := entries[i].kid(depth)
		next[k]--
		spare[next[k]] = entries[i]
	}
	for k, start := range next {
		n.kids[k] = bulkTrie(spare[start:end[k]], entries[start:end[k]], depth+1, w)
	}
	return n
}
