package group

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/steady"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"maps"
	"slices"
)

// This file finds the groups whose memo holds, without calling recall for each. That takes several dependent cache misses per group,
// which dominate a pass over many healthy groups. A Checker instead starts from the previous Checker's list, compares the inputs that
// groups share once, and calls recall only for a group that has changed. TestMemoAgreesWithFullSweep compares the result with the
// full diagnosis, and TestTriageAgreesWithRecall with recall.

// roster lists the groups that a view is responsible for, with the inputs under which their memos held. It is immutable once published.
type roster struct {
	at      int64
	entries []rosterEntry // in ID order

	rebalances []*rebalance.Rebalance // as pipeline.View.AllRebalances yields them
	homes      map[home]homeInputs
	// shapes has the result of shapeOf for at least the topics of all memos. It was computed from topics and configs.
	shapes  map[string]uint64
	topics  *image.TopicsImage
	configs brokerconfig.Configs
}

type rosterEntry struct {
	group *pipeline.Group
	slot  *steady.Slot // nil unless the group's memo held
	until int64        // when the next Checkers must call recall again
}

func (e rosterEntry) isHealthy() bool { return e.slot != nil }

// Triage divides the groups that the view is responsible for. With WithReuse, numHealthy counts those that are known to keep up and to
// have only informational findings, at a small fraction of the cost of HasProblem. unverified lists all others, in ID order.
func (c *Checker) Triage() (unverified []*pipeline.Group, numHealthy int) {
	all := c.ownGroups()
	for _, e := range all {
		if !e.isHealthy() {
			unverified = append(unverified, e.group)
		}
	}
	return unverified, len(all) - len(unverified)
}

// ownGroups returns the groups that the view is responsible for, in ID order. The result must not be modified.
func (c *Checker) ownGroups() []rosterEntry {
	if c.roster != nil {
		return c.roster.entries
	}
	if !c.usesMemos() {
		c.roster = c.nextRoster(emptyRoster())
		return c.roster.entries
	}
	last, _ := c.shared.Tracker.Roster().Load().(*roster)
	if last == nil || !c.sharesInputs(last) {
		last = emptyRoster()
	}
	c.roster = c.nextRoster(last)
	c.shared.Tracker.Roster().Store(c.roster)
	return c.roster.entries
}

func emptyRoster() *roster {
	return &roster{homes: make(map[home]homeInputs), shapes: make(map[string]uint64)}
}

// sharesInputs reports whether the inputs that r's groups have in common are unchanged.
func (c *Checker) sharesInputs(r *roster) bool {
	if c.shared.Now < r.at { // a memo does not hold before it was made
		return false
	}
	for h, before := range r.homes {
		if in, isReusable := c.homeInputsOf(h); !isReusable || in != before {
			return false
		}
	}
	if r.topics == c.shared.View.Image.Topics() && r.configs == c.shared.Configs {
		return true
	}
	for topic, shape := range r.shapes {
		if c.shapeOf(topic) != shape {
			return false
		}
	}
	return true
}

// nextRoster returns the roster of c's view. c must share the inputs of last.
func (c *Checker) nextRoster(last *roster) *roster {
	v := c.shared.View
	next := &roster{
		at: c.shared.Now, entries: make([]rosterEntry, 0, len(last.entries)),
		rebalances: slices.AppendSeq(make([]*rebalance.Rebalance, 0, len(last.rebalances)), v.AllRebalances()),
		homes:      maps.Clone(last.homes), shapes: maps.Clone(last.shapes), topics: v.Image.Topics(), configs: c.shared.Configs,
	}
	changed, earlier := last.changedGroups(v, next.rebalances), last.entries
	for g := range v.GroupsFrom("") {
		if !v.Answers(g) {
			continue
		}
		// The pointers are compared first, because reading an ID is a cache miss.
		for len(earlier) > 0 && earlier[0].group != g && earlier[0].group.ID <= g.ID {
			earlier = earlier[1:]
		}
		var e rosterEntry
		if len(earlier) > 0 && earlier[0].group == g {
			e, earlier = earlier[0], earlier[1:]
		}
		isStillSteady := e.isHealthy() && !e.slot.HasEnded.Load()
		if !isStillSteady || c.shared.Now >= e.until || changed[g] {
			e = c.enroll(g, next)
		}
		next.entries = append(next.entries, e)
	}
	return next
}

// enroll returns a group's entry according to recall, and adds the shared inputs of its memo to r.
func (c *Checker) enroll(g *pipeline.Group, r *roster) rosterEntry {
	m, s := c.recall(g)
	if m == nil {
		return rosterEntry{group: g}
	}
	r.homes[homeOf(g)] = m.inputs.home
	for _, topic := range m.topics {
		r.shapes[topic] = c.shapeOf(topic)
	}
	e := rosterEntry{group: g, slot: s.Memo, until: m.until}
	if m.inputs.lastOffsetEvent != 0 { // changedGroups cannot see that its events have expired
		e.until = c.shared.Now
	}
	return e
}

// changedGroups returns the groups in v that have offset events, or other rebalances than in r. rebalances lists all that v has.
func (r *roster) changedGroups(v *pipeline.View, rebalances []*rebalance.Rebalance) map[*pipeline.Group]bool {
	if len(r.entries) == 0 {
		return nil
	}
	changed := make(map[*pipeline.Group]bool)
	add := func(id string) {
		if g, exists := v.Group(id); exists {
			changed[g] = true
		}
	}
	for i := range v.Partitions {
		for id := range v.OffsetEvents(v.Partitions[i].Partition) {
			add(id)
		}
	}
	// Both lists are sorted by group.
	for before, after := r.rebalances, rebalances; len(before) > 0 || len(after) > 0; {
		switch {
		case len(before) > 0 && len(after) > 0 && before[0] == after[0]:
			before, after = before[1:], after[1:]
		case len(after) == 0 || len(before) > 0 && before[0].Group <= after[0].Group:
			add(before[0].Group)
			before = before[1:]
		default:
			add(after[0].Group)
			after = after[1:]
		}
	}
	return changed
}
