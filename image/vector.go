package image

// ordinal is a topic's index within a sequence of images. It is stable for the lifetime of the topic, and is reused
// after the topic is deleted.
type ordinal uint32

const (
	leafBits   = 3
	nodeBits   = 5
	leafRows   = 1 << leafBits // topics per leaf
	nodeFanout = 1 << nodeBits // leaves per node, and nodes per upper node
)

// vector is a persistent array of topics indexed by ordinal. It has four levels: the root, upper nodes, nodes and
// leaves. Versions share unchanged nodes. An update copies one leaf (192 bytes), one node and one upper node (about 270
// bytes each), and the root (8 bytes per 8,192 topics). Nodes are small because allocation dominates the cost of an
// update.
type vector struct {
	root []*vectorUpper
	len  uint32 // number of ordinals ever used, including freed ones
}

// owner identifies the builder that created a node and may therefore modify it in place. Each builder has a unique
// owner.
type owner uint64

type vectorUpper struct {
	owner owner
	nodes [nodeFanout]*vectorNode
}

type vectorNode struct {
	owner  owner
	owned  uint32 // bitmap of the leaves that owner also owns
	leaves [nodeFanout]*vectorLeaf
}

// vectorLeaf is a leaf of a vector, and holds topic rows. It has no owner field, so that it fills exactly three cache
// lines.
type vectorLeaf struct {
	rows [leafRows]topicRow
}

// at returns the read-only row for o, which must be less than v.len.
func (v *vector) at(o ordinal) *topicRow {
	return &v.node(o).leaves[o>>leafBits%nodeFanout].rows[o%leafRows]
}

func (v *vector) node(o ordinal) *vectorNode {
	return v.root[o>>(leafBits+2*nodeBits)].nodes[o>>(leafBits+nodeBits)%nodeFanout]
}

// edit returns the writable row for o, copying any node on the path that w does not own. This copying is the only thing
// that keeps published images immutable (invariant 2). The caller must already have copied the root.
func (v *vector) edit(o ordinal, w owner) *topicRow {
	upper := v.ownUpper(int(o>>(leafBits+2*nodeBits)), w)
	node := upper.ownNode(int(o>>(leafBits+nodeBits)%nodeFanout), w)
	return &node.ownLeaf(int(o >> leafBits % nodeFanout)).rows[o%leafRows]
}

func (v *vector) ownUpper(i int, w owner) *vectorUpper {
	if i == len(v.root) {
		v.root = append(v.root, &vectorUpper{owner: w})
	}
	upper := v.root[i]
	if upper.owner == w {
		return upper
	}
	c := *upper
	c.owner = w
	v.root[i] = &c
	return &c
}

func (u *vectorUpper) ownNode(i int, w owner) *vectorNode {
	node := u.nodes[i]
	switch {
	case node == nil:
		node = &vectorNode{owner: w}
	case node.owner != w:
		c := *node
		c.owner, c.owned = w, 0
		node = &c
	default:
		return node
	}
	u.nodes[i] = node
	return node
}

func (n *vectorNode) ownLeaf(i int) *vectorLeaf {
	switch leaf := n.leaves[i]; {
	case leaf == nil:
		n.leaves[i] = new(vectorLeaf)
	case n.owned&(1<<i) == 0:
		n.leaves[i] = new(*leaf)
	}
	n.owned |= 1 << i
	return n.leaves[i]
}
