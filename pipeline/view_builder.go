package pipeline

import (
	"sync/atomic"

	"github.com/benbjohnson/immutable"

	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// tables holds a view's groups, topics, rebalances and changes. Copies are cheap, because they share unchanged data.
type tables struct {
	groups     sorted[string, *Group]
	index      *immutable.Map[string, *Group]         // hash index over groups
	topics     sorted[string, topicRecords]           // subscribed topics only
	rebalances sorted[string, []*rebalance.Rebalance] // by group, newest first
	changes    sorted[kafka.Offset, *history.Entry]   // by history.Entry.Place
}

func (t *tables) copy() tables {
	return tables{t.groups.fork(), t.index, t.topics.fork(), t.rebalances.fork(), t.changes.fork()}
}

// viewBuilder accumulates the tables of the next view.
type viewBuilder struct {
	tables
	changed bool // some state, in these tables or elsewhere, differs from the last view
	// moved is set if the position in a __consumer_offsets partition advanced. That happens with every offset commit,
	// so on its own it defers the next view until a reader asks for one or the next tick.
	moved atomic.Bool
	// deferPublish is set if the current slice is a batch of group records that published nothing. A source reports its
	// progress after a run of such batches, and one view then covers them all.
	deferPublish bool
}

func newViewBuilder() *viewBuilder {
	return &viewBuilder{changed: true,
		groups:     newSorted[string, *Group](),
		index:      immutable.NewMap[string, *Group](nil),
		topics:     newSorted[string, topicRecords](),
		rebalances: newSorted[string, []*rebalance.Rebalance](),
		changes:    newSorted[kafka.Offset, *history.Entry]()}
}

// showMoved requests a new view if a partition's read position has advanced.
func (d *viewBuilder) showMoved() { d.changed = d.changed || d.moved.Load() }

func (d *viewBuilder) setGroup(g *Group) {
	d.groups.Set(g.ID, g)
	d.index = d.index.Set(g.ID, g)
	d.changed = true
}

// setRebalances replaces a group's rebalances. An empty list removes the group's entry.
func (d *viewBuilder) setRebalances(group string, list []*rebalance.Rebalance) {
	if len(list) > 0 {
		d.rebalances.Set(group, list)
	} else {
		d.rebalances.Delete(group)
	}
	d.changed = true
}

func (d *viewBuilder) removeGroup(id string) {
	d.groups.Delete(id)
	d.index = d.index.Delete(id)
	d.changed = true
}
