package pipeline

import (
	"slices"

	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/rebalance"
)

// notifier publishes rebalances and metadata changes to readers, but only once they are durable (invariant 4).
type notifier struct {
	*Options
	explainer   *rebalance.Explainer
	history     *history.Log
	viewBuilder *viewBuilder // receives published updates
	slice       report       // updates of the current slice
	unpublished []report     // updates of earlier slices, oldest first
}

// report holds the rebalance and metadata change updates from one slice, a unit of work that the store commits
// atomically.
type report struct {
	commit  uint64 // the store commit that makes the report durable
	groups  map[string][]*rebalance.Rebalance
	states  []*rebalance.Rebalance // for OnRebalance
	entries []*history.Entry       // for OnChange
	// replayed is set if the entries come from the initial replay of the metadata log, and so are not news.
	replayed bool
}

func newNotifier(o *Options, e *rebalance.Explainer, d *viewBuilder) *notifier {
	return &notifier{Options: o, explainer: e, history: history.New(history.DefaultLimits), viewBuilder: d}
}

// endSlice writes the rebalance and metadata change updates of the current slice (a unit of work that the store commits
// atomically) to the store, and queues them for publishing.
func (n *notifier) endSlice() {
	changed := n.explainer.TakeChanged() // may append to n.slice.states
	r := n.slice
	n.slice = report{}
	n.storeHistory()
	if n.Store != nil {
		n.explainer.TakeRows(changed, n.Store.Rebalance)
		r.commit = n.Store.Commit()
	}
	if len(changed)+len(r.states)+len(r.entries) == 0 {
		return
	}
	r.groups = make(map[string][]*rebalance.Rebalance, len(changed))
	for _, group := range changed {
		r.groups[group] = n.explainer.Group(group)
	}
	n.unpublished = append(n.unpublished, r)
}

// publishDurable publishes the queued rebalance and metadata change updates that have become durable.
func (n *notifier) publishDurable() {
	for len(n.unpublished) > 0 && n.durable(n.unpublished[0].commit) {
		n.publish(&n.unpublished[0])
		n.unpublished = n.unpublished[1:]
	}
}

// durable reports whether the updates in the given store commit may be published. While the store is not persisting,
// updates are published immediately, because there is no commit to wait for and readers may need the updates.
func (n *notifier) durable(commit uint64) bool {
	return n.Store == nil || commit <= n.Store.Committed() || !n.Store.Status().Persisting
}

func (n *notifier) publish(r *report) {
	n.viewBuilder.deferPublish = false
	n.publishHistory(r)
	for group, list := range r.groups {
		n.viewBuilder.setRebalances(group, list)
	}
	if n.OnRebalance != nil {
		for _, state := range r.states {
			n.OnRebalance(state)
		}
	}
}

// isUnpublished reports whether a group has updates that are waiting to become durable.
func (n *notifier) isUnpublished(group string) bool {
	return slices.ContainsFunc(n.unpublished, func(r report) bool { _, ok := r.groups[group]; return ok })
}

// showRestored adds restored rebalances directly to the next view, since they are already durable.
func (n *notifier) showRestored() {
	for _, group := range n.explainer.TakeChanged() {
		n.viewBuilder.setRebalances(group, n.explainer.Group(group))
	}
}
