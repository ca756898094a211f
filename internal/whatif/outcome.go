package whatif

import (
	"fmt"
	"math"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/topichash"
)

// predict combines all possible interleavings of plan steps and heartbeats into one prediction. It returns false if no
// interleaving affects the group.
func (w *walk) predict() (*Prediction, bool) {
	states, truncated := w.follow()
	out := &Prediction{Min: math.MaxInt}
	ends := make(map[int64]struct{})
	for s, n := range states {
		if w.resolvesLater(&s) {
			n.max++
		}
		out.Min, out.Max = min(out.Min, n.min), max(out.Max, n.max)
		ends[s.stored] = struct{}{}
	}
	later := w.leavesStaleHash(states)
	switch {
	case out.Min > 0:
		out.Bump = Certain
	case out.Max > 0:
		out.Bump = IfHeartbeatFallsInside
	case later:
		out.Bump, out.Max = AtNextEvent, 1
	default:
		return nil, false
	}
	last := w.eager(out)
	w.conclude(out, last, len(ends) == 1 && !truncated)
	w.explain(out, later)
	return out, true
}

// resolvesLater reports whether, in coordinator state s, the group's regular expressions still resolve to topics that
// the plan deleted. The coordinator resolves the expressions again on its own some minutes later.
func (w *walk) resolvesLater(s *state) bool {
	return len(w.g.Regexes) > 0 && w.setAt(0) == 0 && w.setAt(len(w.p.images)-1) != s.set
}

// leavesStaleHash reports whether the plan may leave the coordinator with a stale group hash.
func (w *walk) leavesStaleHash(states map[state]span) bool {
	first, last := w.fresh(0, 0), w.fresh(len(w.p.images)-1, 0)
	if first.hash == last.hash {
		return false
	}
	for s := range states {
		if w.fresh(len(w.p.images)-1, s.set).hash != s.stored {
			return true
		}
	}
	return false
}

// fresh computes the group hash from scratch, ignoring the coordinator's cache. image is the index of a plan image, and
// set is the index of a set of subscribed topics.
func (w *walk) fresh(image, set int) groupHash {
	versions := make([]int, len(w.names))
	for i := range versions {
		versions[i] = w.timelines[i].at[image]
	}
	return w.hash(&state{cached: encode(versions), set: set})
}

// eager simulates the case in which a member heartbeats after every plan step. It adds the resulting epoch bumps to
// prediction out, and returns the coordinator's final state.
func (w *walk) eager(out *Prediction) state {
	s := w.begin()[0]
	for number := range w.p.steps {
		if !w.matters(number) {
			continue
		}
		s = w.apply(s, number)
		// Without a coordinator, no heartbeat is handled and nothing is compared.
		if w.lacksCoordinator(number + 1) {
			continue
		}
		bumps := 0
		switch {
		case s.resolve:
			s, bumps = w.resolution(s, number+1)
		case s.expired:
			s, bumps = w.compare(s, number+1)
		}
		if bumps > 0 {
			out.Steps = append(out.Steps, Step{After: w.p.steps[number].after, Hash: w.knownHash(w.hash(&s))})
			w.bumpedAfter = append(w.bumpedAfter, number)
		}
	}
	return s
}

// knownHash returns the value of group hash g. It returns nil if the value depends on a controller decision, such as
// replica placement, or if the coordinator stores no hash.
func (w *walk) knownHash(g groupHash) *int64 {
	if g.open || w.plain {
		return nil
	}
	return &g.hash
}

// conclude sets the group's predicted final hash in out. If anything unknown could affect the hash, conclude records
// the reason instead of a hash, because users may compare the prediction with the stored hash after the change. same
// indicates whether the final hash is independent of heartbeat timing.
func (w *walk) conclude(out *Prediction, last state, same bool) {
	if h := w.g.Hash; h != nil && w.g.Answer.Verdict != topichash.None {
		out.Before = &h.Value
	}
	end := len(w.p.images) - 1
	fresh := w.fresh(end, last.set)
	switch {
	case w.plain:
		out.Reason = wording.PlanHashNotStored
	case out.Bump == AtNextEvent:
		out.After, out.Reason = w.knownHash(fresh), wording.PlanHashDeferred
	case w.unclear() != "":
		out.Reason = wording.PlanHashNeedsRegexes
	case fresh.open:
		out.Reason = w.opens(end)
	case w.end != "":
		out.Reason = wording.PlanHashApplicationFails
	case w.internal() > 0 && w.resized():
		out.Reason = wording.PlanHashNeedsInternalTopics
	case same:
		out.After = &last.stored
	default:
		out.Reason = wording.PlanHashNeedsTiming
	}
	if out.After == nil && out.Reason == "" {
		out.Reason = w.opens(end)
	}
}

// opens returns a description of the controller decision, such as replica placement, that makes the hash of one of the
// group's topics unpredictable in the plan image with the given index. It returns "" if all hashes are predictable.
func (w *walk) opens(image int) string {
	for i, name := range w.names {
		l := w.timelines[i]
		if v := l.versions[l.at[image]]; v.open && v.exists {
			return w.p.open[name].reason
		}
	}
	return ""
}

// resized reports whether the plan creates or deletes any of the group's topics, or adds partitions to one of them.
func (w *walk) resized() bool {
	for _, name := range w.names {
		if len(w.p.timeline(timelineKey{name, true}).versions) > 1 {
			return true
		}
	}
	return false
}

// explain adds to out the reasons why the group's epoch is bumped and what the number of bumps depends on. later
// indicates whether a bump may be deferred until after the plan.
func (w *walk) explain(out *Prediction, later bool) {
	for number := range w.p.steps {
		for i, name := range w.names {
			if l := w.timelines[i]; l.at[number] != l.at[number+1] {
				out.Why = addAll(out.Why, w.p.steps[number].reasons(name))
				w.explainMatch(out, number, name)
			}
		}
	}
	w.explainRegexes(out)
	w.explainHeld(out)
	if out.Bump != AtNextEvent {
		w.explainGroup(out)
	}
	switch {
	case out.Bump == IfHeartbeatFallsInside && w.lazy():
		out.Why = add(out.Why, wording.PlanOnlyClassicMembers)
	case out.Bump == IfHeartbeatFallsInside && out.After != nil && out.Before != nil && *out.After == *out.Before:
		out.Why = add(out.Why, wording.PlanTransientChange)
	case out.Bump == IfHeartbeatFallsInside && later:
		out.Why = add(out.Why, wording.PlanMayBeDeferred(w.staleTopics()))
	case out.Bump == AtNextEvent:
		out.Why = add(out.Why, wording.PlanUnnoticed(w.staleTopics()))
	}
}

// explainMatch adds a reason to out if the given plan step creates the named topic and one of the group's regular
// expressions matches it.
func (w *walk) explainMatch(out *Prediction, stepIndex int, name string) {
	for _, created := range w.p.steps[stepIndex].created {
		for _, r := range w.g.Regexes {
			if created == name && w.p.matches(r.Expression, name) {
				out.Why = add(out.Why, wording.PlanRegexMatches(r.Expression, name))
			}
		}
	}
}

// explainRegexes adds a reason to prediction out if the coordinator's resolution of the group's regular expressions
// includes, or will include, deleted topics.
func (w *walk) explainRegexes(out *Prediction) {
	if len(w.g.Regexes) == 0 {
		return
	}
	switch end := w.setAt(len(w.p.images) - 1); {
	case w.setAt(0) != 0:
		out.Why = add(out.Why, wording.PlanRegexesOutdated)
	case slices.ContainsFunc(w.names, w.isResolved) && !slices.Equal(w.sets[0], w.sets[end]) && !w.createsMatch():
		out.Why = add(out.Why, wording.PlanRegexesRefreshed)
	}
}

// unclear returns one of the group's regular expressions that kraftside cannot compile and that might therefore match a
// topic that the plan creates. It returns "" if there is none.
func (w *walk) unclear() string {
	if !slices.ContainsFunc(w.p.steps, func(s step) bool { return len(s.created) > 0 }) {
		return ""
	}
	return w.unreadable()
}

// createsMatch reports whether the plan creates a topic that matches one of the group's regular expressions.
func (w *walk) createsMatch() bool {
	return slices.ContainsFunc(w.p.steps, func(s step) bool { return slices.ContainsFunc(s.created, w.matches) })
}

// explainHeld adds reasons to out if the coordinator's topic hash cache is already stale or unknown before the plan.
func (w *walk) explainHeld(out *Prediction) {
	a := &w.g.Answer
	switch {
	case a.Verdict == topichash.Stale:
		out.Why = add(out.Why, wording.PlanAlreadyStale(a.Outdated))
	case a.Verdict == topichash.Pending:
		out.Why = add(out.Why, wording.PlanAlreadyPending(a.Outdated))
	case a.Verdict != topichash.Match && a.Verdict != topichash.None:
		out.Why = add(out.Why, wording.PlanCacheUnknown(fmt.Sprint(a.Verdict), a.Reason))
	}
	if r := w.unclear(); r != "" {
		out.Why = add(out.Why, wording.PlanRegexUnsupported(r))
	}
}

// explainGroup adds to out the reasons that are specific to the group's type.
func (w *walk) explainGroup(out *Prediction) {
	for i := range w.p.steps {
		for _, name := range w.names {
			if _, grown := w.p.steps[i].grown[name]; grown && w.g.Type == groups.Share {
				out.Why = add(out.Why, wording.PlanShareStateInitialized)
			}
			if w.p.steps[i].deleted == name && w.g.Type == groups.Share {
				out.Why = add(out.Why, wording.PlanShareStateRemoved)
			}
		}
	}
	if w.internal() > 0 && w.resized() && w.end == "" {
		out.Why = add(out.Why, wording.PlanInternalTopicsMissing)
	}
}

// staleTopics lists the topics for which the coordinator still caches an old hash.
func (w *walk) staleTopics() []string {
	var names []string
	for i, name := range w.names {
		if l := w.timelines[i]; l.at[0] != l.at[len(l.at)-1] {
			names = append(names, name)
		}
	}
	return names
}
