package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

const maxUnconsumed = 50

// DeletedTopics merges the lists of two instances for the same plan. Every instance lists each deleted topic, so a topic that
// one list lacks may have further unconsumed messages.
func DeletedTopics(a, b []api.DeletedTopic) []api.DeletedTopic {
	if a == nil {
		a, b = b, a
	}
	out := slices.Clone(a)
	for i := range out {
		other := api.DeletedTopic{Problem: wording.PlanNotCounted}
		if at := slices.IndexFunc(b, func(t api.DeletedTopic) bool { return t.Topic == out[i].Topic }); at >= 0 {
			other = b[at]
		}
		out[i].Truncated = out[i].Truncated || other.Truncated
		out[i].Problem = cmp.Or(out[i].Problem, other.Problem)
		SetUnconsumed(&out[i], slices.Concat(out[i].Groups, other.Groups))
	}
	return out
}

// SetUnconsumed sorts and limits the groups. If a group appears twice, as it can while its coordinator moves, the worse entry is kept.
func SetUnconsumed(t *api.DeletedTopic, all []api.UnconsumedMessages) {
	rank := func(u api.UnconsumedMessages) int64 {
		if u.Messages == nil {
			return 0
		}
		return cmp.Or(*u.Messages, -1)
	}
	sorting.Func(all, func(a, b api.UnconsumedMessages) int {
		return cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(a.Group, b.Group))
	})
	all = dedupeGroups(all, func(u api.UnconsumedMessages) string { return u.Group })
	t.Groups = api.OrEmpty(all[:min(len(all), maxUnconsumed)])
	t.Truncated = t.Truncated || len(all) > maxUnconsumed
}

// Examined merges lists into one list, sorted by partition. If a partition appears more than once, as it can while
// its coordinator moves, the largest count is used.
func Examined(lists ...[]api.Examined) []api.Examined {
	all := slices.Concat(lists...)
	sorting.Func(all, func(a, b api.Examined) int {
		if a.OffsetsPartition != b.OffsetsPartition {
			return int(a.OffsetsPartition - b.OffsetsPartition)
		}
		return b.Groups - a.Groups
	})
	return api.OrEmpty(slices.CompactFunc(all, func(a, b api.Examined) bool { return a.OffsetsPartition == b.OffsetsPartition }))
}
