package assignor

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// load fills the table with a group's members and subscribed topics.
func (t *table) load(a *Assignor, g *groups.Group) {
	*t = table{topics: t.topics[:0], members: t.members[:0], owner: t.owner[:0], same: true, byName: g.Type == groups.Classic}
	for i, m := range g.Members {
		var s *subscription
		if i > 0 && sameSubscription(m, g.Members[i-1]) {
			s = t.members[i-1].subscription
		} else {
			s = &subscription{names: subscribed(g, m)}
			t.addTopics(a, s.names)
		}
		t.members = append(t.members, member{m, had(g, m), int32(i), s})
		// Kafka also treats the group as heterogeneous if a member has both topic names and a regex.
		t.same = t.same && s == t.members[0].subscription && (m.SubscribedRegex == "" || len(m.SubscribedTopics) == 0)
	}
	t.layOut()
	t.resolve(a)
}

func sameSubscription(a, b *groups.Member) bool {
	return a.SubscribedRegex == b.SubscribedRegex && slices.Equal(a.SubscribedTopics, b.SubscribedTopics)
}

// subscribed returns the topic names that a member subscribes to, including those matched by its regex.
func subscribed(g *groups.Group, m *groups.Member) []string {
	if m.SubscribedRegex == "" {
		return m.SubscribedTopics
	}
	i := slices.IndexFunc(g.Regexes, func(r *groups.Regex) bool { return r.Expression == m.SubscribedRegex })
	if i < 0 {
		return m.SubscribedTopics
	}
	if len(m.SubscribedTopics) == 0 {
		return g.Regexes[i].Topics
	}
	both := slices.Concat(m.SubscribedTopics, g.Regexes[i].Topics)
	slices.Sort(both)
	return slices.Compact(both)
}

func (t *table) addTopics(a *Assignor, names []string) {
	for _, name := range names {
		if found := a.topic(name); found.partitions > 0 {
			t.topics = append(t.topics, found)
		}
	}
}

func (a *Assignor) topic(name string) topic {
	found, known := a.found[name]
	if !known {
		found.name, found.hash = name, hashOfString(name)
		found.id, found.partitions = a.find(name)
		a.found[name] = found
	}
	if a.table.byName {
		found.id = kafka.TopicID{}
	} else {
		found.name = ""
	}
	return found
}

// layOut sorts and deduplicates the topics, and assigns each topic a contiguous range of partition indexes.
func (t *table) layOut() {
	sorting.Func(t.topics, func(a, b topic) int { return a.compare(b.key) })
	t.topics = slices.CompactFunc(t.topics, func(a, b topic) bool { return a.key == b.key })
	var n int32
	for i := range t.topics {
		t.topics[i].first = n
		n += t.topics[i].partitions
	}
	t.owner = slices.Grow(t.owner[:0], int(n))[:n]
}

// resolve maps the topic names of each subscription to indexes into t.topics.
func (t *table) resolve(a *Assignor) {
	for i := range t.members {
		s := t.members[i].subscription
		if i > 0 && s == t.members[i-1].subscription {
			continue
		}
		for _, name := range s.names {
			if found := a.topic(name); found.partitions > 0 {
				s.topics = append(s.topics, t.indexOf(found.key))
			}
		}
		slices.Sort(s.topics)
	}
}

// had returns the member's previous assignment, from which an assignor starts. For a classic group this is the current
// assignment, because only the group leader knows the target.
func had(g *groups.Group, m *groups.Member) []groups.TopicPartitions {
	switch g.Type {
	case groups.Classic:
		return m.Assigned
	case groups.Streams:
		return asPartitions(assignedTasks(m).Active)
	}
	return m.Target
}
