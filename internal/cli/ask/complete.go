package ask

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// complete merges the completeness information of several responses. A sidecar counts as missing only if no server
// reached it, and a partition counts as loading only if no server has loaded it.
func (c *Client) complete(ctx context.Context, all []*api.Completeness) (out api.Completeness) {
	for _, one := range all {
		out.OffsetsPartitions = append(out.OffsetsPartitions, one.OffsetsPartitions...)
	}
	slices.Sort(out.OffsetsPartitions)
	out.OffsetsPartitions = slices.Compact(out.OffsetsPartitions)
	reached := false
	var hidden []api.Missing // any response may be the one that is used
	for _, one := range all {
		out.PolledMetadata = cmp.Or(out.PolledMetadata, one.PolledMetadata)
		for _, m := range one.Missing {
			if m.Hidden {
				hidden = []api.Missing{m}
			} else if !missingInAll(all, m.Broker) {
				reached = true
			} else if !isMissing(out.Missing, m.Broker) {
				out.Missing = append(out.Missing, m)
			}
		}
		for _, l := range one.Loading {
			if !isRead(all, l.Partition) && !isLoading(out.Loading, l.Partition) {
				out.Loading = append(out.Loading, l)
			}
		}
		out.NotCurrent = merge.NotCurrent(out.NotCurrent,
			slices.DeleteFunc(slices.Clone(one.NotCurrent), func(n api.NotCurrent) bool {
				return isCovered(all, n.Partitions)
			}))
	}
	if reached {
		// One server reached a sidecar that another did not, so check for partitions that no response covers.
		out.Missing = append(out.Missing, c.uncovered(ctx, &out)...)
	}
	out.Missing = append(hidden, out.Missing...)
	return out
}

func isMissing(missing []api.Missing, broker kafka.NodeID) bool {
	return slices.ContainsFunc(missing, func(m api.Missing) bool { return m.Broker == broker && !m.Hidden })
}

func missingInAll(all []*api.Completeness, broker kafka.NodeID) bool {
	return !slices.ContainsFunc(all, func(c *api.Completeness) bool { return !isMissing(c.Missing, broker) })
}

func isLoading(loading []api.Loading, partition int32) bool {
	return slices.ContainsFunc(loading, func(l api.Loading) bool { return l.Partition == partition })
}

// isRead reports whether any response in all comes from a sidecar that has fully loaded the given __consumer_offsets
// partition.
func isRead(all []*api.Completeness, partition int32) bool {
	return slices.ContainsFunc(all, func(c *api.Completeness) bool {
		return slices.Contains(c.OffsetsPartitions, partition) && !isLoading(c.Loading, partition)
	})
}

// isCovered reports whether, for each of the given __consumer_offsets partitions, some response in all has current
// data. It returns false if partitions is empty.
func isCovered(all []*api.Completeness, partitions []int32) bool {
	for _, partition := range partitions {
		affects := func(n api.NotCurrent) bool {
			return len(n.Partitions) == 0 || slices.Contains(n.Partitions, partition)
		}
		if !slices.ContainsFunc(all, func(c *api.Completeness) bool {
			return slices.Contains(c.OffsetsPartitions, partition) && !slices.ContainsFunc(c.NotCurrent, affects)
		}) {
			return false
		}
	}
	return len(partitions) > 0
}

// uncovered returns the leaders of the __consumer_offsets partitions that no response covers, which can happen if a
// coordinator moves during the query. Brokers that are already listed as missing are omitted.
func (c *Client) uncovered(ctx context.Context, answers *api.Completeness) (missing []api.Missing) {
	lacking := make(map[kafka.NodeID][]int32)
	for _, p := range c.offsetsTopic(ctx) {
		leader := kafka.NoNode
		if p.Leader != nil {
			leader = *p.Leader
		}
		if !slices.Contains(answers.OffsetsPartitions, p.Partition) && !isMissing(answers.Missing, leader) {
			lacking[leader] = append(lacking[leader], p.Partition)
		}
	}
	for leader, partitions := range lacking {
		missing = append(missing, api.Missing{
			Broker: leader, Error: fmt.Sprintf("none of the queried instances returned data for %s of %s (%s)",
				humanize.Count(len(partitions), "partition"), kafka.OffsetsTopic, humanize.Ranges(partitions)),
		})
	}
	slices.SortFunc(missing, func(a, b api.Missing) int { return int(a.Broker - b.Broker) })
	return missing
}

// offsetsTopic returns the partitions of __consumer_offsets from the first server that knows the topic, or nil if no
// server does.
func (c *Client) offsetsTopic(ctx context.Context) []api.Partition {
	for _, s := range c.servers {
		var t api.OneTopic
		if _, err := c.get(ctx, s, "/topics/"+kafka.OffsetsTopic, url.Values{"local": {"true"}}, &t); err == nil &&
			t.Topic != nil {
			return t.Partitions
		}
	}
	return nil
}
