package groups

import (
	"slices"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// topicGroups is the set of groups that subscribe to a topic.
type topicGroups struct {
	name   string
	groups map[*group]struct{}
	hashed int // number of non-classic groups, which use a metadata hash
}

// subscribe increments the reference count of the group's subscription to a topic.
func (s *Shard) subscribe(g *group, topic string) {
	if g.subscribed == nil {
		g.subscribed = make(map[string]int32)
	}
	if s.past.group == g && g.subscribed[topic] == 0 {
		s.past.keepTopics(g)
	}
	g.subscribed[topic]++
	if g.subscribed[topic] > 1 {
		return
	}
	t := s.topics[topic]
	if t == nil {
		t = &topicGroups{name: topic, groups: make(map[*group]struct{}, 1)}
		s.topics[topic] = t
	}
	t.groups[g] = struct{}{}
	if g.kind == Classic {
		return
	}
	t.hashed++
	if t.hashed == 1 {
		s.out.Subscribed = append(s.out.Subscribed, t.name)
	}
}

// unsubscribe decrements the reference count of the group's subscription to a topic.
func (s *Shard) unsubscribe(g *group, topic string) {
	g.subscribed[topic]--
	if g.subscribed[topic] > 0 {
		return
	}
	s.past.keepTopics(g)
	delete(g.subscribed, topic)
	t := s.topics[topic]
	delete(t.groups, g)
	if g.kind != Classic {
		t.hashed--
		if t.hashed == 0 {
			s.out.Unsubscribed = append(s.out.Unsubscribed, t.name)
		}
	}
	if len(t.groups) == 0 {
		delete(s.topics, topic)
	}
}

// resubscribe moves a group's subscription references from the topics in before to the topics in after. It adds the new
// references first, so that the count of a topic in both lists never drops to zero.
func (s *Shard) resubscribe(g *group, before, after []string) {
	if same(before, after) || slices.Equal(before, after) {
		return
	}
	for _, topic := range after {
		s.subscribe(g, topic)
	}
	for _, topic := range before {
		s.unsubscribe(g, topic)
	}
}

// names returns the sorted, deduplicated union of lists, reusing the shard's topic name strings. Members of a group
// usually have identical subscriptions, so the previous result is reused if it matches.
func (s *Shard) names(lists ...[]string) []string {
	if len(lists) == 1 && wire.EqualStrings(lists[0], s.lastListed) {
		return s.lastTopics
	}
	var all []string
	for i, list := range lists {
		if i == 0 || !same(list, lists[i-1]) {
			all = append(all, list...)
		}
	}
	if len(all) == 0 {
		return nil
	}
	s.lastListed = append(s.lastListed[:0], all...)
	slices.Sort(all)
	if all = slices.Compact(all); slices.Equal(all, s.lastTopics) {
		return s.lastTopics
	}
	for i, name := range all {
		if t := s.topics[name]; t != nil {
			all[i] = t.name // avoid one copy of the name per member
		}
	}
	s.lastTopics = all
	return all
}

// same reports whether a and b are the same slice, not merely equal.
func same[T any](a, b []T) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}
