package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

// NotCurrent merges the lists of two responses. Reasons about the metadata log come first, since they are the
// usual cause of the others. Otherwise the order is preserved.
func NotCurrent(a, b []api.NotCurrent) []api.NotCurrent {
	all := slices.Clone(a)
	for _, n := range b {
		if !slices.ContainsFunc(all, func(known api.NotCurrent) bool { return isSameReason(n, known) }) {
			all = append(all, n)
		}
	}
	sorting.StableFunc(all, func(x, y api.NotCurrent) int { return cmp.Compare(x.Log, y.Log) })
	return all
}

func isSameReason(n api.NotCurrent, o api.NotCurrent) bool {
	return n.What == o.What && (n.Broker == o.Broker || n.Broker != nil && o.Broker != nil && *n.Broker == *o.Broker)
}

// Completeness merges in the completeness of another instance's response.
func Completeness(c *api.Completeness, other api.Completeness) {
	c.Missing = api.OrEmpty(c.Missing)
	for _, m := range other.Missing {
		if !m.Hidden || !slices.ContainsFunc(c.Missing, func(known api.Missing) bool { return known.Hidden }) {
			c.Missing = append(c.Missing, m)
		}
	}
	c.Loading = append(c.Loading, other.Loading...)
	c.PolledMetadata = cmp.Or(c.PolledMetadata, other.PolledMetadata)
	c.NotCurrent = NotCurrent(c.NotCurrent, other.NotCurrent)
	c.OffsetsPartitions = append(api.OrEmpty(c.OffsetsPartitions), other.OffsetsPartitions...)
	sorting.Func(c.Missing, func(a, b api.Missing) int { return cmp.Compare(a.Broker, b.Broker) })
	sorting.Func(c.Loading, func(a, b api.Loading) int { return cmp.Compare(a.Partition, b.Partition) })
	slices.Sort(c.OffsetsPartitions)
	c.OffsetsPartitions = slices.Compact(c.OffsetsPartitions)
}
