package aclset

import (
	"math"
	"strings"

	"github.com/kraftside/kraftside/kafka"
)

// TopicHistory holds the present and past ACLs on topics. It returns the ACLs of one topic at any time, at a cost that does not depend
// on the number of other ACLs. The zero value is empty. It is not safe for concurrent use.
type TopicHistory struct {
	byName map[string][]*lifetime
	byID   map[kafka.UUID]*lifetime // the earliest lifetime that has been added
}

// lifetime is an ACL that existed from one time until just before another.
type lifetime struct {
	ACL
	from, until int64
}

// Add records an ACL that existed until a time, which is math.MaxInt64 for a present one. Calls of Add and SetCreated must go from the
// present to the past.
func (h *TopicHistory) Add(a ACL, until int64) {
	if a.ResourceType != Topic {
		return
	}
	if h.byName == nil {
		h.byName, h.byID = make(map[string][]*lifetime), make(map[kafka.UUID]*lifetime)
	}
	l := &lifetime{a, math.MinInt64, until}
	h.byName[a.ResourceName], h.byID[a.ID] = append(h.byName[a.ResourceName], l), l
}

// SetCreated records when an ACL that has been added was created.
func (h *TopicHistory) SetCreated(id kafka.UUID, at int64) {
	if l := h.byID[id]; l != nil {
		l.from = at
	}
}

// At returns the ACLs that applied to a topic at a time.
func (h *TopicHistory) At(topic string, at int64) *Set {
	var acls []ACL
	collect := func(name string) {
		for _, l := range h.byName[name] {
			if l.from <= at && at < l.until && l.AppliesToTopic(topic) {
				acls = append(acls, l.ACL)
			}
		}
	}
	collect(wildcard)
	for length := range len(topic) + 1 {
		collect(topic[:length])
	}
	return Of(acls...)
}

// AppliesToTopic reports whether the ACL's resource pattern matches a topic.
func (a ACL) AppliesToTopic(topic string) bool { return a.AppliesTo(Topic, topic) }

// AppliesTo is like AppliesToTopic, for any kind of resource.
func (a ACL) AppliesTo(kind int8, name string) bool {
	switch {
	case a.ResourceType != kind:
		return false
	case a.PatternType == prefixedPattern:
		return strings.HasPrefix(name, a.ResourceName)
	}
	return a.ResourceName == name || a.ResourceName == wildcard
}
