package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/web/api"
)

// Subscriptions merges in another instance's subscriptions.
func Subscriptions(s api.Subscriptions, others api.Subscriptions) {
	for topic, ids := range others {
		all := append(s[topic], ids...)
		slices.Sort(all)
		s[topic] = slices.Compact(all)
	}
}

// LeaderSizes merges in the sizes from other leaders.
func LeaderSizes(s api.LeaderSizes, others api.LeaderSizes) {
	for topic, other := range others {
		own := s[topic]
		s[topic] = api.LeaderSize{Bytes: own.Bytes + other.Bytes, Partitions: own.Partitions + other.Partitions, Problem: cmp.Or(own.Problem, other.Problem)}
	}
}
