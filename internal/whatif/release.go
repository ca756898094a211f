package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/topichash"
)

// What a coordinator stores about a group's topics depends on its release. Kafka 4.0 stores a consumer group's topic
// metadata, later releases store a hash of it, and neither reads the other's format. A group is therefore bumped when
// its coordinator moves between these releases, even though nothing has changed. A streams group is bumped when it
// moves from 4.1 to a later release, which records that its topology is valid. Other releases do not differ in anything
// that the coordinator compares.

// coordinatorLevels returns, for each image of the plan, the highest metadata.version that the coordinator of a
// __consumer_offsets partition supports. The level is 0 if there is no coordinator or it advertises none.
func (p *Plan) coordinatorLevels(partition int32) []int16 {
	if levels, known := p.releases[partition]; known {
		return levels
	}
	levels := make([]int16, len(p.images))
	for i, m := range p.images {
		if broker, ok := m.Cluster().Broker(groups.Coordinator(m, partition)); ok {
			levels[i] = supported(broker)
		}
	}
	p.releases[partition] = levels
	return levels
}

// acrossReleases extends a prediction with the epoch bumps that occur because the group's coordinator switches to a
// different Kafka version. The concerned argument indicates whether the plan affects the group in any other way. The
// bool result reports whether the plan affects the group at all.
func (w *walk) acrossReleases(out *Prediction, concerned bool) (*Prediction, bool) {
	if w.g.Type != groups.Consumer && w.g.Type != groups.Streams || !w.hasMembers() {
		return out, concerned
	}
	own := &Prediction{}
	crossedAfter := w.crossings(own)
	if w.g.Type == groups.Consumer && w.p.mayReturn(w.g.Partition) && w.computed(0).exists {
		own.Max += 2
		own.Why = add(own.Why, wording.PlanCoordinatorMayReturn)
	}
	if own.Max == 0 {
		return out, concerned
	}
	if concerned && slices.ContainsFunc(w.topics(), func(name string) bool { return w.p.concerns(w.key(name)) }) {
		own.Min, own.Max = max(own.Min, out.Min), own.Max+out.Max
		own.Steps = mergeSteps(own.Steps, crossedAfter, out.Steps, w.bumpedAfter)
		own.Why = addAll(own.Why, out.Why)
	}
	w.concludeRelease(own)
	return own, true
}

// mergeSteps merges two lists of epoch bumps in plan order. aAfter and bAfter hold the number of the plan step that
// each bump follows. Among bumps that follow the same step, those from the first list come first.
func mergeSteps(a []Step, aAfter []int, b []Step, bAfter []int) (merged []Step) {
	i := 0
	for j := range b {
		for ; i < len(a) && aAfter[i] <= bAfter[j]; i++ {
			merged = append(merged, a[i])
		}
		merged = append(merged, b[j])
	}
	return append(merged, a[i:]...)
}

// crossings adds to out the epoch bumps caused by changes in the coordinator's Kafka version, assuming that a member
// heartbeats after every plan step. It returns the plan step number of each bump.
func (w *walk) crossings(out *Prediction) (after []int) {
	levels := w.p.coordinatorLevels(w.g.Partition)
	was := levels[0]
	for i, level := range levels {
		if level == 0 {
			continue
		}
		why := w.missed(was, level)
		was = level
		if why == "" {
			continue
		}
		if c := w.computed(i); c.exists { // with no topics, there is nothing to store
			out.Max++
			out.Steps = append(out.Steps, Step{After: w.p.steps[i-1].after, Hash: c.storedBy(level)})
			out.Why = add(out.Why, why)
			after = append(after, i-1)
		}
	}
	out.Min = out.Max % 2 // after a round trip with no heartbeat, the first release finds its own records
	return after
}

// missed returns the reason why a new coordinator bumps the group's epoch after loading records that a different Kafka
// version wrote, or "" if the version change causes no bump. oldLevel and newLevel are the highest metadata.version
// levels that the old and new coordinators support.
func (w *walk) missed(oldLevel, newLevel int16) string {
	switch {
	case oldLevel == 0:
		return ""
	case w.g.Type == groups.Streams:
		if oldLevel <= newest41 && newLevel > newest41 && len(w.g.Streams.AssignmentConfigs) == 0 {
			return wording.PlanTopologyValidated
		}
		return ""
	case oldLevel >= supports41 && newLevel < supports41:
		return wording.PlanHashUnsupported
	case oldLevel < supports41 && newLevel >= supports41:
		return wording.PlanFirstHash
	}
	return ""
}

// concludeRelease records in out whether a change in the coordinator's Kafka version bumps the group's epoch, and the
// group's final hash.
func (w *walk) concludeRelease(out *Prediction) {
	if w.lazy() {
		out.Min = 0
		out.Why = add(out.Why, wording.PlanOnlyClassicMembers)
	}
	out.Bump = IfHeartbeatFallsInside
	if out.Min > 0 {
		out.Bump = Certain
	}
	if h := w.g.Hash; h != nil && w.g.Answer.Verdict != topichash.None {
		out.Before = &h.Value
	}
	last := len(w.p.images) - 1
	level, end := w.p.coordinatorLevels(w.g.Partition)[last], w.computed(last)
	out.After = end.storedBy(level)
	switch {
	case out.After != nil:
	case end.open != "":
		out.Reason = end.open
	default:
		out.Reason = wording.PlanHashNotStored
	}
}

// computed holds the group hash computed from a group's topics in one metadata image of the plan.
type computed struct {
	hash   int64
	exists bool   // at least one of the topics exists
	open   string // the controller choice that makes the hash unpredictable, if any
}

func (w *walk) computed(image int) (c computed) {
	var named []topichash.NamedHash
	for _, name := range w.topics() {
		v := w.p.version(timelineKey{name, false}, image)
		if !v.exists {
			continue
		}
		named = append(named, topichash.NamedHash{Name: name, Hash: v.hash})
		if v.open {
			c.open = w.p.open[name].reason
		}
	}
	c.hash, c.exists = w.p.hasher.Group(topichash.Kafka, named), len(named) > 0
	return c
}

// storedBy returns the group hash that a coordinator stores if level is the highest metadata.version that it supports.
// It returns nil if that coordinator stores no hash or the hash is unknown.
func (c *computed) storedBy(level int16) *int64 {
	if level < supports41 || c.open != "" {
		return nil
	}
	return &c.hash
}
