package history

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/delta"
)

// maxOthers is the maximum number of changes that OtherSummaries describes.
const maxOthers = 2

// OtherSummaries describes the most significant changes after the entry's first. The first change is often the least
// interesting one, such as the restart with which a broker moved to another rack.
func (e *Entry) OtherSummaries() (summaries []string) {
	shown := []int{0}
	for len(shown) <= maxOthers {
		best, highest := 0, 0
		for i := range e.Changes {
			if s := e.significance(i, shown); s > highest {
				best, highest = i, s
			}
		}
		if highest == 0 {
			break
		}
		shown = append(shown, best)
	}
	slices.Sort(shown)
	for _, i := range shown[1:] {
		summaries = append(summaries, e.Summary(i))
	}
	return summaries
}

// significance ranks change i as an addition to the changes that are shown. It is 0 for a change that only needs to be counted.
func (e *Entry) significance(i int, shown []int) (rank int) {
	c := &e.Changes[i]
	isNewKind := !slices.ContainsFunc(shown, func(j int) bool { return e.Changes[j].Kind == c.Kind })
	isRepeated := !isNewKind && (isBulk(c) || c.Kind == delta.FeatureChanged || isThrottle(c))
	if isRepeated || e.IsConsequence(c) || slices.Contains(shown, i) {
		return 0
	}
	rank = 1
	if isDisruptive(c) {
		rank += 2
	}
	if isNewKind {
		rank += 3
	}
	return rank
}

// IsConsequence reports whether one of the entry's changes only follows from another.
func (e *Entry) IsConsequence(c *delta.Change) bool {
	return c.Kind == delta.RacksChanged || e.isConfigOfNewOrDeletedTopic(c)
}

func isThrottle(c *delta.Change) bool {
	return c.Kind == delta.ConfigChanged && strings.Contains(c.Name, ".throttled.")
}

// isDisruptive reports whether a change can lose data, stop clients or rebalance groups.
func isDisruptive(c *delta.Change) bool {
	switch c.Kind {
	case delta.LeaderLost, delta.LeaderUnclean, delta.LeaderEmptied, delta.MinISRLost, delta.DirectoriesLost, delta.BrokerFenced,
		delta.BrokerUnregistered, delta.BrokerRackChanged, delta.TopicDeleted, delta.TopicRecreated, delta.PartitionsAdded,
		delta.AclDeleted, delta.CredentialChanged:
		return true
	}
	return false
}
