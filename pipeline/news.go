package pipeline

import (
	"slices"

	"github.com/kraftside/kraftside/history"
	"github.com/kraftside/kraftside/rebalance"
)

// news is what readers are told of rebalances, and of how the metadata changed. They
// are told once the store has it (invariant 4).
type news struct {
	*Options
	explainer *rebalance.Explainer
	history   *history.Log
	draft     *draft   // shows what was told
	slice     report   // what is new in this slice
	untold    []report // of slices before, oldest first
}

// report is what is new in a slice.
type report struct {
	commit  uint64 // of the store: once it is durable, so is the report
	groups  map[string][]*rebalance.Rebalance
	states  []*rebalance.Rebalance // for OnRebalance
	entries []*history.Entry       // for OnChange
}

func newNews(o *Options, e *rebalance.Explainer, d *draft) *news {
	return &news{Options: o, explainer: e, history: history.New(history.DefaultLimits), draft: d}
}

// endSlice hands what is new to the store.
func (n *news) endSlice() {
	changed := n.explainer.TakeChanged() // which may add states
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
	n.untold = append(n.untold, r)
}

// tellDurable tells what is durable by now.
func (n *news) tellDurable() {
	for len(n.untold) > 0 && n.durable(n.untold[0].commit) {
		n.tell(&n.untold[0])
		n.untold = n.untold[1:]
	}
}

// durable reports whether what belongs to a commit may be told. While the store does
// not work that is so at once: there is nothing to wait for, and somebody may need
// to know.
func (n *news) durable(commit uint64) bool {
	return n.Store == nil || commit <= n.Store.Committed() || !n.Store.Status().Persisting
}

func (n *news) tell(r *report) {
	n.draft.waits = false
	n.tellHistory(r.entries)
	for group, list := range r.groups {
		n.draft.setRebalances(group, list)
	}
	if n.OnRebalance != nil {
		for _, state := range r.states {
			n.OnRebalance(state)
		}
	}
}

// isUntold reports whether something of a group is not durable yet.
func (n *news) isUntold(group string) bool {
	return slices.ContainsFunc(n.untold, func(r report) bool { _, ok := r.groups[group]; return ok })
}

// showRestored has views show what was restored: it is durable.
func (n *news) showRestored() {
	for _, group := range n.explainer.TakeChanged() {
		n.draft.setRebalances(group, n.explainer.Group(group))
	}
}
