package image

import "slices"

// trie is a persistent map from 32-bit hashes to ordinals. Entries take eight bytes each, in leaves of at most trieLeaf
// entries. The trie does not store keys, so the caller must compare the key in the topic's row. Versions share
// unchanged nodes.
type trie struct {
	root *trieNode
}

type trieEntry struct {
	hash uint32
	ord  ordinal
}

// child returns the index of the child that e belongs to, in a node at the given depth.
func (e trieEntry) child(depth uint) uint32 { return e.hash >> (depth * trieBits) % trieFan }

// trieNode is a leaf (children is nil) or an inner node (entries is nil). The owner field identifies the builder that
// may modify whichever of the two is set. Children are stored inline in the array, so a lookup takes one memory access
// per level.
type trieNode struct {
	owner    owner
	entries  []trieEntry
	children *[trieFan]trieNode
}

const (
	trieBits  = 4
	trieFan   = 1 << trieBits
	trieLeaf  = 64
	trieDepth = 32 / trieBits // depth at which the hash bits are exhausted
)

// bucket returns the leaf entries for hash. The result may include entries with other hashes.
func (t trie) bucket(hash uint32) []trieEntry {
	n := t.root
	if n == nil {
		return nil
	}
	for ; n.children != nil; hash >>= trieBits {
		n = &n.children[hash%trieFan]
	}
	return n.entries
}

// seek returns the suffix of entries that starts at the first entry with the given hash.
func seek(entries []trieEntry, hash uint32) []trieEntry {
	for i := range entries {
		if entries[i].hash == hash {
			return entries[i:]
		}
	}
	return nil
}

// insert adds an entry. Nodes that w owns are modified in place.
func (t *trie) insert(e trieEntry, w owner) {
	n, depth := t.leaf(e, w)
	n.entries = append(n.entries, e)
	if len(n.entries) > trieLeaf {
		*n = bulkTrie(n.entries, make([]trieEntry, len(n.entries)), depth, w)
	}
}

// remove removes an entry, if present. Inner nodes are never reclaimed, just like the rows of removed topics.
func (t *trie) remove(e trieEntry, w owner) {
	n, _ := t.leaf(e, w)
	if i := slices.Index(n.entries, e); i >= 0 {
		n.entries = slices.Delete(n.entries, i, i+1)
	}
}

// leaf returns the writable leaf that e belongs to, copying any node on the path that w does not own.
func (t *trie) leaf(e trieEntry, w owner) (n *trieNode, depth uint) {
	if t.root == nil {
		t.root = new(trieNode)
	} else if t.root.owner != w {
		t.root = new(*t.root)
	}
	for n = t.root; n.children != nil; depth++ {
		if n.owner != w {
			n.owner, n.children = w, new(*n.children)
		}
		n = &n.children[e.child(depth)]
	}
	if n.owner != w {
		n.owner, n.entries = w, append(make([]trieEntry, 0, len(n.entries)+1), n.entries...)
	}
	return n, depth
}

// bulkTrie builds a subtrie from entries, which it reorders. spare is scratch space of the same length.
//
// Each level counting-sorts the entries by child into spare, and the two slices swap roles at the next level. No other
// temporary memory is needed.
func bulkTrie(entries, spare []trieEntry, depth uint, w owner) trieNode {
	// At trieDepth, no hash bits remain to distinguish entries.
	if len(entries) <= trieLeaf || depth >= trieDepth {
		return trieNode{owner: w, entries: append(make([]trieEntry, 0, len(entries)), entries...)}
	}
	var end [trieFan]int
	for _, e := range entries {
		end[e.child(depth)]++
	}
	for i := 1; i < trieFan; i++ {
		end[i] += end[i-1]
	}
	n := trieNode{owner: w, children: new([trieFan]trieNode)}
	next := end // moves from the end of each child's range to its start
	for _, entrie := range slices.Backward(entries) {
		k := entrie.child(depth)
		next[k]--
		spare[next[k]] = entrie
	}
	for k, start := range next {
		n.children[k] = bulkTrie(spare[start:end[k]], entries[start:end[k]], depth+1, w)
	}
	return n
}
