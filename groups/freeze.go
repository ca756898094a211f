package groups

import (
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/kafka"
)

// Freeze returns an immutable snapshot of a group, or nil if the group does not exist. The snapshot is cached until the
// group changes. Building a snapshot only lists and sorts the members, which are shared with the shard.
func (s *Shard) Freeze(id string) *Group {
	g := s.groups[id]
	if g == nil || g.kind == noType {
		return nil
	}
	if g.view == nil {
		g.view = s.freeze(g)
	}
	return g.view
}

// Member returns a member of a non-classic group, or nil if there is no such member. It is cheaper than Freeze.
func (s *Shard) Member(group, id string) *Member {
	g := s.groups[group]
	if g == nil || g.modern == nil {
		return nil
	}
	if m := g.modern.members[id]; m != nil && m.rows&rowExists != 0 {
		g.modern.exposed = true
		return m
	}
	return nil
}

// lists holds the sorted collections of a Group.
type lists struct {
	topics  []string
	members []*Member
	regexes []*Regex
}

func (s *Shard) freeze(g *group) *Group {
	l := lists{topics: slices.Sorted(maps.Keys(g.subscribed))}
	if g.modern != nil {
		l.members, l.regexes = g.modern.list(), g.modern.sortedRegexes()
	}
	return s.assemble(g, l)
}

func (s *Shard) assemble(g *group, l lists) *Group {
	v := &Group{ID: g.id, Type: g.kind, State: Empty, SubscribedTopics: l.topics, Takeovers: g.takeovers}
	if v.Unreadable = s.unreadable(g.id); g.anomalies != nil {
		v.Anomalies, v.LastAnomaly = g.anomalies.count, &g.anomalies.last
	}
	switch {
	case g.modern != nil:
		v.Members, v.Regexes = l.members, l.regexes
		s.freezeModern(v, g.modern)
	case g.classic != nil:
		freezeClassic(v, g.classic)
	}
	return v
}

func freezeClassic(v *Group, c *classicGroup) {
	v.Epoch, v.AssignmentEpoch = c.generation, c.generation
	v.Assignor = c.Protocol
	v.Members = c.members
	v.Classic, v.Polled = &c.ClassicGroup, c.polled
	if len(c.members) > 0 {
		v.State = Stable
	}
}

func (s *Shard) freezeModern(v *Group, m *modernGroup) {
	v.Epoch, v.AssignmentEpoch = s.groupEpoch(m), s.assignmentEpoch(m)
	v.AssignmentTimestamp = m.target.timestamp
	v.Assignor = preferredAssignor(v.Members)
	v.Subscription = m.subscription
	v.Hash = freezeHash(m)
	v.Polled = m.hash != nil && kafka.IsPolled(m.hash.Offset)
	v.Share = m.share
	if v.Type == Streams {
		streams := m.streams
		v.Streams = &streams
	}
	v.State = v.state()
}

// list returns the existing members, sorted by ID. During a rebalance, a large group is listed after every batch of
// records, and sorting it each time would dominate the cost. Membership rarely changes between calls, so list reuses
// the previous order.
func (m *modernGroup) list() []*Member {
	m.exposed = true
	all := make([]*Member, 0, m.size)
	add := func(n *Member) {
		if n != nil && n.rows&rowExists != 0 {
			all = append(all, n)
		}
	}
	if m.order == nil {
		for _, n := range m.members {
			add(n)
		}
	}
	for _, id := range m.order {
		add(m.members[id])
	}
	if m.order != nil && len(all) == len(m.order) && len(m.added) == 0 {
		return all // no member joined or left since the last call
	}
	sorted := len(all)
	if m.order == nil {
		sorted = 0
	}
	for _, id := range m.added {
		add(m.members[id])
	}
	all = merge(all, sorted)
	m.order, m.added = make([]string, len(all)), nil
	for i, n := range all {
		m.order[i] = n.ID
	}
	return all
}

// merge sorts members by ID and removes duplicates. The first numSorted elements must already be in order. A member
// appears twice if it was removed and then rejoined.
func merge(members []*Member, numSorted int) []*Member {
	const few = 8
	byID := func(a, b *Member) int { return strings.Compare(a.ID, b.ID) }
	if len(members)-numSorted > few { // each insertion would shift the whole list
		slices.SortFunc(members, byID)
		return slices.Compact(members)
	}
	added := slices.Clone(members[numSorted:])
	members = members[:numSorted]
	for _, n := range added {
		if i, there := slices.BinarySearchFunc(members, n, byID); !there {
			members = slices.Insert(members, i, n)
		}
	}
	return members
}

// noteAdded records the ID of a new member that the cached sort order, m.order, may not contain yet.
func (m *modernGroup) noteAdded(id string) {
	switch {
	case m.order == nil:
	case len(m.added) > len(m.order):
		m.order, m.added = nil, nil // most members are new, so let list sort from scratch
	default:
		m.added = append(m.added, id)
	}
}

func (m *modernGroup) sortedRegexes() (all []*Regex) {
	for _, expression := range slices.Sorted(maps.Keys(m.regexes)) {
		all = append(all, m.regexes[expression])
	}
	return all
}

func freezeHash(m *modernGroup) *StoredHash {
	if m.hash == nil {
		return nil
	}
	h := *m.hash
	h.None = h.None || h.Value == 0 && m.subscription != nil
	return &h
}

// preferredAssignor returns the server assignor that the most members prefer. Kafka leaves ties unspecified
// (ConsumerGroup.preferredServerAssignor); this function picks the first name in sort order.
func preferredAssignor(members []*Member) (name string) {
	votes := make(map[string]int)
	for _, m := range members {
		if m.Assignor != "" {
			votes[m.Assignor]++
		}
	}
	for _, candidate := range slices.Sorted(maps.Keys(votes)) {
		if votes[candidate] > votes[name] {
			name = candidate
		}
	}
	return name
}

// state derives the state of a non-classic group (ConsumerGroup.maybeUpdateGroupState and its equivalents).
func (v *Group) state() State {
	switch {
	case len(v.Members) == 0:
		return Empty
	case v.Type == Share:
		return Stable
	case v.Type == Streams && !v.ready():
		return NotReady
	case v.Epoch > v.AssignmentEpoch:
		return Assigning
	}
	for _, m := range v.Members {
		if m.State != MemberStable || m.Epoch != v.AssignmentEpoch {
			return Reconciling
		}
	}
	return Stable
}

// ready reports whether the coordinator has validated the streams topology. Kafka 4.1 records neither the validation
// nor AssignmentConfigs. It assigns no tasks until the topology is valid, however, so an assignment implies validation.
func (v *Group) ready() bool {
	t := v.Streams
	switch {
	case t.Topology == nil:
		return false
	case t.ValidatedTopologyEpoch == -1 && len(t.AssignmentConfigs) == 0:
		return slices.ContainsFunc(v.Members, func(m *Member) bool {
			return len(m.Streams.Target.Active) > 0
		})
	}
	return t.ValidatedTopologyEpoch == t.Topology.Epoch
}
