package image

import "iter"

// TopicBlock is a set of up to 256 topics. Images share unchanged blocks, and shared blocks compare equal with ==, so
// callers can cache results per block.
type TopicBlock struct {
	node *vectorNode
	dirs *directoryTable
}

// Blocks yields the topics in blocks, in the same order as All.
func (t *TopicsImage) Blocks() iter.Seq[TopicBlock] {
	return func(yield func(TopicBlock) bool) {
		for _, upper := range t.rows.root {
			for _, node := range &upper.nodes {
				if node != nil && !yield(TopicBlock{node, t.dirs}) {
					return
				}
			}
		}
	}
}

// BlockOf returns the block that contains the named topic, or false if the topic does not exist.
func (t *TopicsImage) BlockOf(name string) (TopicBlock, bool) {
	o, ok := t.findName(name)
	if !ok {
		return TopicBlock{}, false
	}
	return TopicBlock{t.rows.node(o), t.dirs}, true
}

// Topics yields the topics in the block.
func (b TopicBlock) Topics(yield func(Topic) bool) {
	for _, leaf := range &b.node.leaves {
		for i := 0; leaf != nil && i < leafRows; i++ {
			if row := &leaf.rows[i]; row.data != "" && !yield(Topic{row: *row, dirs: b.dirs}) {
				return
			}
		}
	}
}

// Without yields the topic and number of each partition of b that other does not hold unchanged. It compares packed
// rows without decoding them, so it may also yield unchanged partitions, but then other.Without(b) yields them too.
// If other is the zero TopicBlock, it yields every partition.
func (b TopicBlock) Without(other TopicBlock) iter.Seq2[Topic, int32] {
	return func(yield func(Topic, int32) bool) {
		var none vectorNode
		others := other.node
		if others == nil || !b.dirs.agrees(other.dirs) {
			others = &none
		}
		for n, leaf := range &b.node.leaves {
			for i := 0; leaf != nil && leaf != others.leaves[n] && i < leafRows; i++ {
				topic, before := Topic{row: leaf.rows[i], dirs: b.dirs}, topicRow{}
				if others.leaves[n] != nil {
					before = others.leaves[n].rows[i]
				}
				if topic.row.data != "" && !topic.without(&before, yield) {
					return
				}
			}
		}
	}
}

// without yields the partitions of t whose rows differ from those in other, and reports whether to continue.
func (t Topic) without(other *topicRow, yield func(Topic, int32) bool) bool {
	sameTopic := other.data != "" && other.id() == t.ID() && other.name() == t.Name()
	yieldChanged := func(key uint32, c chunk) bool {
		var before chunk
		if sameTopic {
			before = other.chunk(key)
		}
		if c == "" || c == before {
			return true
		}
		l, common := c.layout(), 0
		if before != "" && before.layout() == l {
			common = before.rows()
		}
		for i, size := 0, l.size(); i < c.rows(); i++ {
			row := c.row(i, size)
			unchanged := i < common && row[0] != rowWide && row == before.row(i, size)
			if !unchanged && row[0] != rowAbsent && !yield(t, int32(key*chunkRows)+int32(i)) {
				return false
			}
		}
		return true
	}
	if !yieldChanged(0, t.row.first()) {
		return false
	}
	for _, c := range t.row.extraChunks() {
		if !yieldChanged(c.key, c.rows) {
			return false
		}
	}
	return true
}
