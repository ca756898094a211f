package whatif

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/topichash"
)

// walk simulates the effect of a plan on one group.
//
// A coordinator compares hashes only on a member heartbeat, whose timing is unknown. A walk therefore explores all
// interleavings of plan steps and heartbeats together. It tracks the set of possible coordinator states, each with the
// range of epoch bump counts that lead to that state. Interleavings that reach the same state are merged, which keeps
// the set small.
type walk struct {
	candidates clients.Set // cached result of libraries, or 0

	p *Plan
	g Group
	// plain is set if the coordinator runs Kafka 4.0.
	plain bool
	// end is the reason why the application shuts down; see ends.
	end string
	// names lists the topics that change or whose cached hash may be stale. In parallel, named marks the topics that
	// members subscribe to by name, and expected marks those that a regular expression matches.
	names           []string
	named, expected []bool
	timelines       []*timeline // per name, including the coordinator's cached version
	held            []int       // initially cached version; 0 is the first image's
	fixed           []topichash.NamedHash
	sets            [][]bool // subscription sets, each a mask over names
	memo            map[string]groupHash
	// bumpedAfter holds the plan step number for each of the Steps that eager found.
	bumpedAfter []int
}

// groupHash is a group's metadata hash, derived from the coordinator's cached topic hashes. The open field is true if
// the hash is unpredictable.
type groupHash struct {
	hash int64
	open bool
}

// state is one possible state of the group's coordinator during the simulation of a plan.
type state struct {
	cached  string // a uint16 per name: 1 + the index of the cached version, or 0 if none
	expired bool   // the next heartbeat compares hashes
	resolve bool   // regular expressions must be resolved again
	set     int    // index of the subscription set that they resolved to
	stored  int64
}

// span holds the minimum and maximum number of epoch bumps over all interleavings of plan steps and heartbeats that
// lead to a coordinator state.
type span struct{ min, max int }

// cachedAt returns the index of the hash version that the coordinator has cached for the group's i-th topic, or false
// if none is cached.
func (s *state) cachedAt(i int) (int, bool) {
	v := binary.BigEndian.Uint16([]byte(s.cached[2*i:]))
	return int(v) - 1, v > 0
}

// cachesOtherThan reports whether the coordinator has cached a hash version other than the given one for the group's i-th
// topic.
func (s *state) cachesOtherThan(i, version int) bool {
	cached, ok := s.cachedAt(i)
	return ok && cached != version
}

func encode(versions []int) string {
	b := make([]byte, 0, 2*len(versions))
	for _, v := range versions {
		b = binary.BigEndian.AppendUint16(b, uint16(v+1))
	}
	return string(b)
}

// absent is the sentinel version index for a topic whose hash the coordinator has not cached.
const absent = -1

func (w *walk) decode(s *state) []int {
	versions := make([]int, len(w.names))
	for i := range versions {
		versions[i] = absent
		if v, ok := s.cachedAt(i); ok {
			versions[i] = v
		}
	}
	return versions
}

// begin returns the coordinator's possible initial states, most likely first. The cache contents are not in any log and
// can only be inferred from the verdict on the stored hash.
func (w *walk) begin() []state {
	stored := int64(0)
	if h := w.g.Hash; h != nil && w.g.Answer.Verdict != topichash.None {
		stored = h.Value
	}
	empty, now := make([]int, len(w.names)), make([]int, len(w.names))
	for i := range empty {
		empty[i] = absent
	}
	held := state{cached: encode(w.held), stored: stored}
	fresh := held
	fresh.cached = encode(now)
	fresh.stored = w.hash(&fresh).hash
	switch {
	case w.plain: // Kafka 4.0 compares topic metadata directly and caches no hash
		return []state{fresh}
	case w.g.Answer.Verdict == topichash.Match, w.g.Answer.Verdict == topichash.Stale:
		return []state{held}
	case w.g.Answer.Verdict == topichash.Pending:
		// Either a heartbeat is due, or the evicted topic was not the outdated one.
		due := held
		due.expired = true
		for i, name := range w.names {
			if slices.Contains(w.g.Answer.Outdated, name) {
				now[i] = absent
			}
		}
		due.cached = encode(now)
		return []state{due, held}
	}
	// The cache contents are unknown. They are either the current hashes or the older ones that produced the stored
	// hash.
	other := held
	other.cached = encode(empty)
	return []state{fresh, other}
}

// hash computes the group hash from the cached topic hashes in coordinator state s, which must include every subscribed
// topic.
func (w *walk) hash(s *state) groupHash {
	key := s.cached + string(rune(s.set)) // many states differ only in the stored hash
	if g, ok := w.memo[key]; ok {
		return g
	}
	named, g := slices.Clone(w.fixed), groupHash{}
	for i, name := range w.names {
		v, ok := s.cachedAt(i)
		if !ok || !w.sets[s.set][i] {
			continue
		}
		if v := w.timelines[i].versions[v]; v.exists {
			named = append(named, topichash.NamedHash{Name: name, Hash: v.hash})
			g.open = g.open || v.open
		}
	}
	g.hash = w.p.hasher.Group(topichash.Kafka, named)
	w.memo[key] = g
	return g
}

// fill returns s with its uncached topic hashes computed from the plan image with the given index.
func (w *walk) fill(s state, image int) state {
	versions := w.decode(&s)
	for i := range versions {
		if versions[i] == absent && w.sets[s.set][i] {
			versions[i] = w.timelines[i].at[image]
		}
	}
	s.cached = encode(versions)
	return s
}

// compare simulates a heartbeat on which the coordinator compares metadata hashes. It returns the new coordinator state
// and the number of epoch bumps.
func (w *walk) compare(s state, image int) (state, int) {
	s = w.fill(s, image)
	s.expired = false
	hash := w.hash(&s).hash
	if hash == s.stored { // the topics may have changed and changed back
		return s, 0
	}
	s.stored = hash
	return s, 1
}

// resolution simulates the coordinator resolving the group's regular expressions again, and returns the new state and
// the number of epoch bumps. The epoch is bumped if the expressions match different topics or the hash has changed.
func (w *walk) resolution(s state, image int) (state, int) {
	s.resolve = false
	set := w.setAt(image)
	if set == s.set {
		return w.compare(s, image)
	}
	s.set = set
	s, _ = w.compare(s, image)
	return s, 1
}

// setAt returns the index of the subscription set that the group's regular expressions resolve to in the plan image
// with the given index.
func (w *walk) setAt(image int) int {
	set := make([]bool, len(w.names))
	for i := range set {
		l := w.timelines[i]
		set[i] = w.named[i] || w.expected[i] && l.versions[l.at[image]].exists
	}
	if i := slices.IndexFunc(w.sets, func(other []bool) bool { return slices.Equal(other, set) }); i >= 0 {
		return i
	}
	w.sets = append(w.sets, set)
	return len(w.sets) - 1
}

// apply returns the coordinator's state after the given plan step and before any heartbeat.
func (w *walk) apply(s state, stepIndex int) state {
	step := &w.p.steps[stepIndex]
	versions := w.decode(&s)
	moved := step.moves(w.g.Partition)
	for i, name := range w.names {
		if !moved && !step.touches(name) {
			continue // the cached hash is kept even if it is now stale
		}
		versions[i] = absent
		s.expired = s.expired || moved || w.sets[s.set][i]
	}
	s.expired = s.expired || moved
	s.resolve = s.resolve || len(w.g.Regexes) > 0 && (moved || len(step.created) > 0)
	s.cached = encode(versions)
	return s
}

// extra returns how many additional epoch bumps, beyond the first, the given plan step may cause because its records
// are written over time or have follow-up effects. The plan has one metadata image per step, but in Kafka a member may
// heartbeat between any two records. If s is nil, the result is an upper bound for every coordinator state.
func (w *walk) extra(s *state, stepIndex int) (more int) {
	step := &w.p.steps[stepIndex]
	moments := 0
	for i, name := range w.names {
		if s != nil && !w.sets[s.set][i] && !w.expected[i] {
			continue
		}
		l := w.timelines[i]
		changes := l.at[stepIndex] != l.at[stepIndex+1]
		outdated := s == nil || s.cachesOtherThan(i, l.at[stepIndex+1])
		switch {
		case step.spread && step.parts[name] > 0:
			moments += step.parts[name] // each partition completes at a different time
		case step.spread && step.touches(name) && (changes || outdated):
			moments++
		}
		if _, grown := step.grown[name]; grown && w.g.Type == groups.Share {
			more++ // initializing the share partition state causes another bump
		}
		if step.deleted == name && w.g.Type == groups.Share {
			more += max(len(w.g.Members)-1, 1) // any heartbeat before the topic's share state is removed can cause a bump
		}
		if w.resizes(name, stepIndex) && w.end == "" {
			more += w.internal()
		}
		if step.racks && l.versions[l.at[stepIndex]].open {
			more++ // the topic's replica placement is unknown
		}
	}
	if len(step.created) > 0 && w.unreadable() != "" {
		more++
	}
	return more + max(moments-1, 0) // the first change is counted by the step itself
}

// resizes reports whether the given plan step creates or deletes the named topic, or adds partitions to it.
func (w *walk) resizes(name string, stepIndex int) bool {
	l := w.p.timeline(timelineKey{name, true})
	return l.at[stepIndex] != l.at[stepIndex+1]
}

// resizesAny reports whether the given plan step creates or deletes any of the named topics, or adds partitions to one
// of them.
func (w *walk) resizesAny(names []string, stepIndex int) bool {
	return slices.ContainsFunc(names, func(name string) bool { return w.resizes(name, stepIndex) })
}

// internal returns how many of a streams group's internal topics are missing or are deleted by the plan. The
// coordinator creates them one at a time.
func (w *walk) internal() (n int) {
	if w.topology() == nil {
		return 0
	}
	for i := range w.topology().Subtopologies {
		sub := &w.topology().Subtopologies[i]
		for _, name := range slices.Concat(groups.TopicNames(sub.RepartitionSources), groups.TopicNames(sub.Changelogs)) {
			if slices.ContainsFunc(w.p.timeline(timelineKey{name, true}).versions, func(v version) bool {
				return !v.exists
			}) {
				n++
			}
		}
	}
	return n
}

// maxStates bounds the number of coordinator states tracked per group. Beyond this limit, the prediction falls back to
// a wider range of epoch bump counts, which is always correct.
const maxStates = 128

// follow explores all interleavings of plan steps and heartbeats, and returns the resulting coordinator states with
// their ranges of bump counts. truncated is true if there were too many states to finish. The ranges then still cover the
// whole plan.
func (w *walk) follow() (states map[state]span, truncated bool) {
	states = make(map[state]span)
	for _, s := range w.begin() {
		states[s] = span{}
	}
	states = w.heartbeats(states, 0)
	for number := range w.p.steps {
		if !w.matters(number) {
			continue
		}
		next := make(map[state]span)
		for s, n := range states {
			n.max += w.extra(&s, number)
			join(next, w.apply(s, number), n)
		}
		states = w.heartbeats(next, number+1)
		if len(states) > w.p.maxStates {
			rest := w.mostBumpsFrom(number + 1)
			for s, n := range states {
				states[s] = span{0, n.max + rest}
			}
			return states, true
		}
	}
	return w.settle(states), false
}

// mostBumpsFrom returns an upper bound on the number of epoch bumps from the given plan step onward, whatever the
// coordinator's state before that step.
func (w *walk) mostBumpsFrom(stepIndex int) int {
	perChange := 1 // for comparing hashes
	if len(w.g.Regexes) > 0 {
		perChange++ // for resolving the expressions again
	}
	most := perChange // an earlier step may still be pending
	for number := stepIndex; number < len(w.p.steps); number++ {
		if w.matters(number) {
			most += perChange + w.extra(nil, number)
		}
	}
	return most
}

// matters reports whether the given plan step can affect the group.
func (w *walk) matters(stepIndex int) bool {
	step := &w.p.steps[stepIndex]
	if step.moves(w.g.Partition) || len(step.created) > 0 && len(w.g.Regexes) > 0 {
		return true
	}
	for i, name := range w.names {
		if step.touches(name) || w.timelines[i].at[stepIndex] != w.timelines[i].at[stepIndex+1] {
			return true
		}
	}
	return false
}

func join(states map[state]span, s state, n span) {
	if old, ok := states[s]; ok {
		n = span{min(n.min, old.min), max(n.max, old.max)}
	}
	states[s] = n
}

// heartbeats returns the given coordinator states plus the states that result from a heartbeat, provided that the group
// has a coordinator.
func (w *walk) heartbeats(states map[state]span, image int) map[state]span {
	if w.lacksCoordinator(image) {
		return states
	}
	all := maps.Clone(states)
	for s, n := range states {
		for after, more := range w.heartbeat(s, image) {
			join(all, after, span{n.min + more, n.max + more})
		}
	}
	return all
}

// heartbeat returns the coordinator states that a member heartbeat can lead to from state s, each mapped to the number
// of epoch bumps that the heartbeat causes.
func (w *walk) heartbeat(s state, image int) map[state]int {
	out := make(map[state]int)
	if s.expired {
		after, n := w.compare(s, image)
		out[after] = n
		if s.resolve {
			last, more := w.resolution(after, image)
			out[last] = max(out[last], n+more)
		}
	}
	if s.resolve {
		after, n := w.resolution(s, image)
		out[after] = max(out[after], n)
	}
	return out
}

// settle returns the possible final coordinator states after the plan has finished. It assumes that a heartbeat
// eventually makes the coordinator compare hashes, unless all members use the classic protocol.
func (w *walk) settle(states map[state]span) map[state]span {
	last := len(w.p.images) - 1
	if w.lacksCoordinator(last) || w.lazy() {
		return states
	}
	settled := make(map[state]span)
	for s, n := range w.heartbeats(states, last) {
		if !s.expired && !s.resolve {
			join(settled, s, n)
		}
	}
	return settled
}
