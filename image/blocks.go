package image

import "iter"

// TopicBlock is up to 256 topics of an image. Images share the blocks in which nothing has changed
// between them, and these are equal by ==. So what was found in a block need not be looked for again.
type TopicBlock struct {
	node *vectorNode
	dirs *directoryTable
}

// Blocks yields the topics in blocks, in the order of All.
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

// BlockOf is the block of the topic with a name; false if there is none.
func (t *TopicsImage) BlockOf(name string) (TopicBlock, bool) {
	o, ok := t.findName(name)
	if !ok {
		return TopicBlock{}, false
	}
	return TopicBlock{t.rows.node(o), t.dirs}, true
}

// Topics yields those of the block.
func (b TopicBlock) Topics(yield func(Topic) bool) {
	for _, leaf := range &b.node.leaves {
		for i := 0; leaf != nil && i < leafRows; i++ {
			if row := &leaf.rows[i]; row.data != "" && !yield(Topic{row: *row, dirs: b.dirs}) {
				return
			}
		}
	}
}
