package pipeline

import (
	"sync/atomic"

	"github.com/benbjohnson/immutable"

	"github.com/kraftside/kraftside/history"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// tables are what a view has of groups, topics, rebalances and changes. A copy
// costs little, since it shares what does not change afterwards.
type tables struct {
	groups     sorted[string, *Group]
	index      *immutable.Map[string, *Group]         // the same groups, found faster
	topics     sorted[string, topicRecords]           // those that groups subscribe to
	rebalances sorted[string, []*rebalance.Rebalance] // by group, newest first
	changes    sorted[kafka.Offset, *history.Entry]   // by the offset of their image
}

func (t *tables) copy() tables {
	return tables{t.groups.fork(), t.index, t.topics.fork(), t.rebalances.fork(), t.changes.fork()}
}

// draft is the tables of the next view.
type draft struct {
	tables
	changed bool // the state differs from the last view, in these tables or elsewhere
	// moved: a partition of __consumer_offsets was read further. That alone happens with every
	// commit of offsets, so its view waits for a reader or for the next tick.
	moved atomic.Bool
	// waits: the slice is a batch of groups and has told nothing. A source says its progress
	// after a run of such, and one view does for them all.
	waits bool
}

func newDraft() *draft {
	return &draft{changed: true, tables: tables{
		groups:     newSorted[string, *Group](),
		index:      immutable.NewMap[string, *Group](nil),
		topics:     newSorted[string, topicRecords](),
		rebalances: newSorted[string, []*rebalance.Rebalance](),
		changes:    newSorted[kafka.Offset, *history.Entry](),
	}}
}

// showMoved has a view made if a partition has moved.
func (d *draft) showMoved() { d.changed = d.changed || d.moved.Load() }

func (d *draft) setGroup(g *Group) {
	d.groups.Set(g.ID, g)
	d.index = d.index.Set(g.ID, g)
	d.changed = true
}

// setRebalances shows those of a group, of which there may be none any more.
func (d *draft) setRebalances(group string, list []*rebalance.Rebalance) {
	if len(list) > 0 {
		d.rebalances.Set(group, list)
	} else {
		d.rebalances.Delete(group)
	}
	d.changed = true
}

func (d *draft) removeGroup(id string) {
	d.groups.Delete(id)
	d.index = d.index.Delete(id)
	d.changed = true
}
