package api

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/internal/whatif"
)

// DeletedTopic describes the groups that use a topic that a plan deletes.
type DeletedTopic struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Groups lists up to 50 groups that subscribe to the topic or may have offsets in it, with the most unconsumed messages
	// first. Groups that are known to have none come last.
	Groups []UnconsumedMessages `json:"groups"`
	// Truncated is true if there are more groups.
	Truncated bool `json:"truncated,omitempty"`
	// Problem explains why groups may be missing, for a reason that the response's completeness does not cover.
	Problem string `json:"problem,omitempty"`
}

// UnconsumedMessages is the number of messages in a topic that a group has not committed.
type UnconsumedMessages struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Subscribes is false if no member subscribes to the topic. The consumers may be stopped, or assign partitions manually.
	Subscribes bool `json:"subscribes"`
	// Messages is the number of messages, or null if it is unknown.
	Messages *int64 `json:"messages"`
	// Problem explains why [UnconsumedMessages.Messages] is unknown or only a lower bound.
	Problem string `json:"problem,omitempty"`
}

const maxUnconsumed = 50

// NewDeletedTopics returns an entry without groups for each topic that the changes delete, sorted by name.
func NewDeletedTopics(changes []whatif.Change) (all []DeletedTopic) {
	for i := range changes {
		if changes[i].Kind == whatif.DeleteTopic {
			all = append(all, DeletedTopic{Topic: changes[i].Topic, Groups: []UnconsumedMessages{}})
		}
	}
	sorting.Func(all, func(a, b DeletedTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return slices.CompactFunc(all, func(a, b DeletedTopic) bool { return a.Topic == b.Topic })
}

// JoinDeletedTopics merges the lists of two instances for the same plan. Every instance lists each deleted topic, so a nil list is from a
// release that does not count unconsumed messages.
func JoinDeletedTopics(a, b []DeletedTopic) []DeletedTopic {
	if a == nil {
		a, b = b, a
	}
	out := slices.Clone(a)
	for i := range out {
		other := DeletedTopic{Problem: wording.PlanSidecarTooOld}
		if at := slices.IndexFunc(b, func(t DeletedTopic) bool { return t.Topic == out[i].Topic }); at >= 0 {
			other = b[at]
		}
		out[i].Truncated = out[i].Truncated || other.Truncated
		out[i].Problem = cmp.Or(out[i].Problem, other.Problem)
		out[i].setGroups(slices.Concat(out[i].Groups, other.Groups))
	}
	return out
}

// setGroups sorts and limits the groups. If a group appears twice, as it can while its coordinator moves, the worse entry is kept.
func (t *DeletedTopic) setGroups(all []UnconsumedMessages) {
	rank := func(u UnconsumedMessages) int64 {
		if u.Messages == nil {
			return 0
		}
		return cmp.Or(*u.Messages, -1)
	}
	sorting.Func(all, func(a, b UnconsumedMessages) int {
		return cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(a.Group, b.Group))
	})
	all = dedupeGroups(all, func(u UnconsumedMessages) string { return u.Group })
	t.Groups = list(all[:min(len(all), maxUnconsumed)])
	t.Truncated = t.Truncated || len(all) > maxUnconsumed
}
