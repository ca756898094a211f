package image

// ordinal is the stable number of a topic inside one line of images: it does
// not change while the topic lives, and is used again after it is deleted.
type ordinal uint32

const (
	leafBits = 3
	nodeBits = 5
	leafRows = 1 << leafBits // topics in a leaf
	nodeKids = 1 << nodeBits // leaves under a node, nodes under an upper node
)

// vector is a persistent array of topics by ordinal: root, upper nodes, nodes,
// leaves. Two versions share every node that no change between them touched.
// A change copies one leaf (192 bytes), one node of each kind (about 270) and
// the root (8 bytes for each 8,192 topics): what a change costs is mostly the
// memory that it takes, so that the nodes are small.
type vector struct {
	root []*vectorUpper
	len  uint32 // ordinals ever used, holes of deleted topics included
}

// owner names the builder that made a node and may therefore still change it
// in place. An owner is never used by two builders.
type owner uint64

type vectorUpper struct {
	owner owner
	nodes [nodeKids]*vectorNode
}

type vectorNode struct {
	owner  owner
	owned  uint32 // a bit for each leaf that is the owner's too
	leaves [nodeKids]*vectorLeaf
}

// vectorLeaf has no owner of its own, so that it is three cache lines exactly.
type vectorLeaf struct {
	rows [leafRows]topicRow
}

// at returns the row of an ordinal below len, for reading only.
func (v *vector) at(o ordinal) *topicRow {
	return &v.node(o).leaves[o>>leafBits%nodeKids].rows[o%leafRows]
}

func (v *vector) node(o ordinal) *vectorNode {
	return v.root[o>>(leafBits+2*nodeBits)].nodes[o>>(leafBits+nodeBits)%nodeKids]
}

// edit returns the row of an ordinal, for writing. It copies what w does not
// own yet: an image that is published must never change, and this is all that keeps it so
// (invariant 2). The root must be a copy already.
func (v *vector) edit(o ordinal, w owner) *topicRow {
	upper := v.ownUpper(int(o>>(leafBits+2*nodeBits)), w)
	node := upper.ownNode(int(o>>(leafBits+nodeBits)%nodeKids), w)
	return &node.ownLeaf(int(o >> leafBits % nodeKids)).rows[o%leafRows]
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
