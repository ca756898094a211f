package convert

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// maxQueriedNames limits the topics and the hosts of a BrokerLogQuery, each.
	maxQueriedNames = 1000
	// formerMemberAge is how long before a group's latest rebalance a member may have left for its host to count, in
	// milliseconds. Older addresses often belong to other pods by now.
	formerMemberAge = 60 * 60 * 1000
)

// BrokerLogQuery returns the query for a group's topics, its __consumer_offsets partition, and the hosts of its current
// and recent members. topics are added to the subscribed ones, and take precedence if there are too many.
func BrokerLogQuery(v *pipeline.View, group string, topics ...string) *api.BrokerLogQuery {
	var hosts []string
	if g, exists := v.Group(group); exists {
		topics = slices.Concat(topics, g.SubscribedTopics)
		for _, m := range g.Members {
			hosts = append(hosts, strings.TrimPrefix(m.ClientHost, "/"))
		}
	}
	rebalances := v.Rebalances(group)
	for _, r := range rebalances {
		if r.StartedAt < rebalances[0].StartedAt-formerMemberAge {
			break
		}
		for i := range r.Members {
			if m := &r.Members[i]; m.Left {
				hosts = append(hosts, strings.TrimPrefix(m.ClientHost, "/"))
			}
		}
	}
	q := &api.BrokerLogQuery{Group: group, Topics: firstNames(topics), Hosts: firstNames(hosts)}
	if number, ok := v.PartitionOf(group); ok {
		q.OffsetsPartition = &number
	}
	return q
}

// firstNames returns the first maxQueriedNames distinct names, sorted.
func firstNames(names []string) (distinct []string) {
	for _, name := range names {
		if at, found := slices.BinarySearch(distinct, name); !found && name != "" && len(distinct) < maxQueriedNames {
			distinct = slices.Insert(distinct, at, name)
		}
	}
	return distinct
}

// SelectEvents returns the matching events of l, which may be nil, oldest first.
func SelectEvents(q *api.BrokerLogQuery, l *brokerlog.Log) []brokerlog.Event {
	topics := firstNames(q.Topics)
	isTopic := func(name string) bool { _, found := slices.BinarySearch(topics, name); return found }
	isPartition := func(name string) bool {
		return isTopic(name[:max(0, strings.LastIndexByte(name, '-'))]) ||
			q.OffsetsPartition != nil && name == humanize.Partition(kafka.OffsetsTopic, *q.OffsetsPartition)
	}
	names := slices.DeleteFunc(l.Topics(), func(name string) bool { return !isTopic(name) && !isPartition(name) })
	// A name such as orders-0 can be both a topic and a partition of another topic.
	return slices.DeleteFunc(l.Select(q.Group, names, firstNames(q.Hosts)), func(e brokerlog.Event) bool {
		if e.Kind == brokerlog.Denied {
			return e.Topic != "" && !isTopic(e.Topic)
		}
		return e.Topic != "" && !isPartition(e.Topic)
	})
}
