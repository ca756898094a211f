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
		s[topic] = api.LeaderSize{
			Bytes: own.Bytes + other.Bytes, Partitions: own.Partitions + other.Partitions, Problem: cmp.Or(own.Problem, other.Problem),
			DatedPartitions: own.DatedPartitions + other.DatedPartitions, Newest: max(own.Newest, other.Newest),
		}
	}
}

// BatchSamples returns the combination of two samples of different partitions, of which either may be nil. It modifies neither.
func BatchSamples(a, b *api.BatchSample) *api.BatchSample {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	union := func(a, b []int64) []int64 { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	sum := &api.BatchSample{
		Partitions: a.Partitions + b.Partitions, Batches: a.Batches + b.Batches, Messages: a.Messages + b.Messages, Bytes: a.Bytes + b.Bytes,
		ProducerIDs: union(a.ProducerIDs, b.ProducerIDs), TransactionalProducerIDs: union(a.TransactionalProducerIDs, b.TransactionalProducerIDs),
		WithoutIdempotence: a.WithoutIdempotence + b.WithoutIdempotence, Problem: cmp.Or(a.Problem, b.Problem),
		Compression: make(map[string]int),
	}
	for _, one := range []*api.BatchSample{a, b} {
		if one.Oldest != nil && one.Newest != nil {
			sum.Oldest, sum.Newest = new(min(*one.Oldest, *cmp.Or(sum.Oldest, one.Oldest))), new(max(*one.Newest, *cmp.Or(sum.Newest, one.Newest)))
		}
		for codec, batches := range one.Compression {
			sum.Compression[codec] += batches
		}
	}
	return sum
}
