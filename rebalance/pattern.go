package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// patterns determines whether a topic entered a subscription by matching a client-side pattern, or because the
// application was changed. A client that evaluates a pattern itself sends only the matching topic names, so the pattern
// is not recorded. A pattern is assumed if the topic was created since the last rebalance, because an existing member
// would not otherwise have learned of the topic.
func (s *settlement) patterns() {
	if s.b.Subscribed == 0 {
		return
	}
	for i := range s.causes {
		c := &s.causes[i]
		if c.Kind != SubscriptionChanged || !isSubset(c.Before, c.After) {
			continue
		}
		if !s.due && s.creationPending(c) {
			s.open = true
			return
		}
		var created []string
		evidence := slices.Clone(c.Evidence)
		for _, name := range added(c) {
			r := s.creation(name)
			if r == nil {
				created = nil
				break
			}
			created, evidence = append(created, name), append(evidence, metadataEvidence(r, ""))
		}
		if len(created) == 0 {
			continue
		}
		c.Summary = wording.PatternMatched(s.memberName(c.Member), created)
		c.Confidence, c.Reason, c.Evidence = Likely, wording.PatternAssumed, evidence
	}
}

// memberName returns the full display name of the member with the given ID in the rebalance being explained.
func (s *settlement) memberName(id string) string {
	m := &Member{MemberID: id}
	if t := s.b.track; t.index(s.b.id) >= 0 {
		m = t.rebalances[t.index(s.b.id)].member(id)
	}
	return wording.MemberInFull(m.Identity())
}

// added returns the topics that a subscription change added.
func added(c *Cause) []string { return without(c.After, c.Before) }

// creationPending reports whether a topic that subscription change c added may have been created by a metadata record
// that has not been read yet.
func (s *settlement) creationPending(c *Cause) bool {
	return slices.ContainsFunc(added(c), func(name string) bool {
		_, there := s.e.past.Image().Topics().ByName(name)
		return !there
	})
}

func isSubset(part, all []string) bool {
	return len(part) > 0 && !slices.ContainsFunc(part, func(name string) bool { return !slices.Contains(all, name) })
}

// creation returns the metadata record that created the named topic since the group's last generation, or nil if there
// is none. A topic created after the epoch bump does not count, because the subscription itself may have auto-created
// the topic.
func (s *settlement) creation(topic string) *history.Record {
	sources := s.e.past.Sources(topic)
	for i := range sources {
		if r := &sources[i]; r.Creates() && s.b.Subscribed < r.Image.AppendTime && r.Image.AppendTime <= s.b.time {
			return &r.Record
		}
	}
	return nil
}
