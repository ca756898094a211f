package lag

import (
	"slices"
	"sync/atomic"

	"github.com/kraftside/kraftside/internal/facts/steady"
)

// isSteady reports whether nothing about the group's lag needs a diagnosis.
func (g *group) isSteady() bool {
	isConsuming := false
	for i := range g.readStates {
		r := &g.readStates[i]
		isTroubled := r.loss != nil || r.log.problem != "" || r.exceedsWatermark()
		if r.state != KeepsUp || r.share != nil || isTroubled {
			return false
		}
		isConsuming = isConsuming || g.subscribes(r.log.Topic)
	}
	mayHaveMessages := func(u uncommitted) bool {
		return u.committed || u.reset.Count > 0 || len(u.log.ends) == 0 || u.log.ends.last().end > u.log.start
	}
	return isConsuming && g.problem == "" && !slices.ContainsFunc(g.uncommitted, mayHaveMessages)
}

// followSteadiness starts or ends the period in which the group is steady.
func (g *group) followSteadiness() {
	if !g.isSteady() {
		g.discardMemo()
	} else if g.memo == nil {
		g.memo = new(steady.Slot)
	}
}

// discardMemo ends the period in which the group is steady. Nothing else may clear g.memo, because Checkers keep the slot.
func (g *group) discardMemo() {
	if g.memo != nil {
		g.memo.HasEnded.Store(true)
		g.memo = nil
	}
}

// forgetGroups removes the groups that isGone selects. The caller must hold t.mu.
func (t *Tracker) forgetGroups(isGone func(*group) bool) {
	for id, g := range t.groups {
		if isGone(g) {
			g.discardMemo()
			t.wake(g) // the archive outlasts the group
			delete(t.groups, id)
		}
	}
}

// Steady reports whether a group keeps up in all of its partitions, at a much lower cost than Group. Its result has an internal
// type, and is only for kraftside's own packages.
func (t *Tracker) Steady(id string) (_ steady.Group, isSteady bool) {
	if t == nil {
		return steady.Group{}, false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.current(id)
	if g == nil || g.memo == nil || t.failure != nil {
		return steady.Group{}, false
	}
	return steady.Group{At: g.at, Messages: g.messages, Age: g.age, Memo: g.memo}, true
}

// Memo holds what kraftside's own packages derive from the lag of all groups. The Tracker replaces it with an empty one while most
// groups are new.
func (t *Tracker) Memo() *atomic.Value { return t.memo.Load() }

// Roster holds the list of steady groups that kraftside's own packages keep. The Tracker never reads or replaces it.
func (t *Tracker) Roster() *atomic.Value { return &t.roster }

// Sweep is like Roster, for what one sweep of the diagnosis passes on to the next.
func (t *Tracker) Sweep() *atomic.Value { return &t.sweep }

// followGrowth discards the memo if the number of groups has doubled within two rounds, which is how long a group's lag takes to be known.
func (t *Tracker) followGrowth() {
	if len(t.groups) > 2*t.sizes[1] {
		t.memo.Store(new(atomic.Value))
	}
	t.sizes = [2]int{len(t.groups), t.sizes[0]}
}
