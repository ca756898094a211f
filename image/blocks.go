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
