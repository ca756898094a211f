package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/topichash"
)

// topics returns the group's subscribed topics, plus the new topics that its regular expressions match.
func (w *walk) topics() []string {
	all := slices.Clone(w.g.SubscribedTopics)
	for _, name := range w.p.created() {
		if w.matches(name) {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (p *Plan) newWalk(g Group) *walk {
	hashless := g.Answer.Verdict == topichash.None && g.Type == groups.Consumer
	return &walk{p: p, g: g, plain: hashless, memo: make(map[string]groupHash)}
}

func (w *walk) key(name string) timelineKey { return timelineKey{name, w.plain} }

// concerned reports whether the plan can affect the group, and determines which of the group's topics are relevant.
//
// A plan is evaluated against every group in the cluster but affects few groups, so the negative case must be fast. The
// hashes of topics that cannot change are recorded once and not tracked further.
func (w *walk) concerned() bool {
	if w.g.Streams != nil && w.g.Streams.Topology == nil {
		return false // a streams group without a topology has no topics
	}
	moves, creates := false, false
	for i := range w.p.steps {
		moves = moves || w.p.steps[i].moves(w.g.Partition)
		creates = creates || len(w.p.steps[i].created) > 0
	}
	// Only these events make a coordinator re-resolve regular expressions immediately.
	reresolves := len(w.g.Regexes) > 0 && (moves || creates)
	outdated := w.g.Answer.Outdated
	var rest []string
	for _, name := range w.topics() {
		if slices.Contains(outdated, name) || w.p.concerns(w.key(name)) ||
			reresolves && !w.p.timeline(w.key(name)).versions[0].exists {
			w.names = append(w.names, name)
		} else {
			rest = append(rest, name)
		}
	}
	// Even if no topic changes, a new coordinator detects a stored hash that was already wrong.
	if len(w.names) == 0 && !(moves && !w.agrees()) && !(creates && w.unreadable() != "") {
		return false
	}
	for _, name := range rest {
		if v := w.p.timeline(w.key(name)).versions[0]; v.exists {
			w.fixed = append(w.fixed, topichash.NamedHash{Name: name, Hash: v.hash})
		}
	}
	w.prepare()
	for number := range w.p.steps {
		if w.matters(number) {
			return true
		}
	}
	return false
}

// agrees reports whether the group's stored hash equals the hash that a coordinator would compute before the plan. It
// also returns true if the coordinator stores no hash.
func (w *walk) agrees() bool {
	return w.g.Answer.Verdict == topichash.Match || w.plain
}

// concerns reports whether any plan step changes a topic's metadata or its hash.
func (p *Plan) concerns(key timelineKey) bool {
	racks := false
	for i := range p.steps {
		if p.steps[i].touches(key.topic) {
			return true
		}
		racks = racks || p.steps[i].racks
	}
	return racks && len(p.timeline(key).versions) > 1
}

// prepare initializes the sets of topics that the group may subscribe to during the plan, and the topic hashes that the
// coordinator has cached before the plan.
func (w *walk) prepare() {
	held := make(map[string]int64)
	for _, h := range w.g.Answer.Held {
		held[h.Name] = h.Hash
	}
	for _, name := range w.names {
		l := w.p.timeline(w.key(name))
		at := 0
		if slices.Contains(w.g.Answer.Outdated, name) {
			hash, exists := held[name]
			l = &timeline{versions: slices.Clone(l.versions), at: l.at}
			at = l.add(version{exists: exists, hash: hash})
		}
		w.timelines, w.held = append(w.timelines, l), append(w.held, at)
		w.named = append(w.named, w.isNamed(name))
		w.expected = append(w.expected, w.isResolved(name) || w.matches(name))
	}
	first := make([]bool, len(w.names))
	for i, name := range w.names {
		first[i] = w.named[i] || w.isResolved(name)
	}
	w.sets = [][]bool{first}
}

// isNamed reports whether a member subscribes to a topic by name, rather than only by regular expression.
func (w *walk) isNamed(name string) bool {
	_, subscribed := slices.BinarySearch(w.g.SubscribedTopics, name)
	if !subscribed || !w.isResolved(name) {
		return subscribed
	}
	return slices.ContainsFunc(w.g.Members, func(m *groups.Member) bool {
		return slices.Contains(m.SubscribedTopics, name)
	})
}

func (w *walk) isResolved(name string) bool {
	return slices.ContainsFunc(w.g.Regexes, func(r *groups.Regex) bool { return slices.Contains(r.Topics, name) })
}

// matches reports whether any of the group's regular expressions matches a new topic.
func (w *walk) matches(name string) bool {
	return slices.ContainsFunc(w.g.Regexes, func(r *groups.Regex) bool { return w.p.matches(r.Expression, name) })
}

// unreadable returns one of the group's regular expressions that kraftside cannot compile and whose matches are
// therefore unknown. It returns "" if there is none.
func (w *walk) unreadable() string {
	for _, r := range w.g.Regexes {
		if w.p.expression(r.Expression) == nil {
			return r.Expression
		}
	}
	return ""
}

// hasMembers reports whether the group has a member that sends heartbeats. A static member that has left temporarily
// does not count.
func (w *walk) hasMembers() bool {
	return slices.ContainsFunc(w.g.Members, func(m *groups.Member) bool { return m.Epoch != staticAway })
}

const staticAway = -2

// lazy reports whether all of the group's members use the classic protocol, in which case the coordinator compares
// metadata hashes only when a member joins.
func (w *walk) lazy() bool {
	return !slices.ContainsFunc(w.g.Members, func(m *groups.Member) bool {
		return m.Epoch != staticAway && !m.ClassicProtocol
	})
}
