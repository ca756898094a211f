package admin

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// maxRepeats is how often a request may name the same resource. A broker responds to each mention, so a few bytes
	// that repeat the name of a large group would otherwise demand gigabytes from a sidecar with a small memory limit.
	maxRepeats = 8
	// maxOtherResources limits the resources other than topics in a DescribeConfigs request, in addition to one per
	// existing group. Any group name or broker ID inherits configs, even if it does not exist.
	maxOtherResources = 10_000
)

// checkAmplification returns an error if the response to q could be far larger than both the request and the cluster
// state. The APIs that it does not list either deduplicate their requests or return a small entry for each name.
func (c *call) checkAmplification(q kmsg.Request) error {
	if repeatsResource(q) {
		return fmt.Errorf("%w: it names the same resource more than %d times", errTooLarge, maxRepeats)
	}
	if q, ok := q.(*kmsg.DescribeConfigsRequest); ok {
		others := 0
		for i := range q.Resources {
			if q.Resources[i].ResourceType != kmsg.ConfigResourceTypeTopic {
				others++
			}
		}
		if limit := c.view.NumGroups() + maxOtherResources; others > limit {
			return fmt.Errorf("%w: it names more than %d resources other than topics", errTooLarge, limit)
		}
	}
	return nil
}

// repeatsResource reports whether q names a group, topic, partition or config resource more than maxRepeats times.
func repeatsResource(q kmsg.Request) bool {
	var m mentions
	switch q := q.(type) {
	case *kmsg.DescribeGroupsRequest:
		m.addGroups(q.Groups...)
	case *kmsg.ConsumerGroupDescribeRequest:
		m.addGroups(q.Groups...)
	case *kmsg.ShareGroupDescribeRequest:
		m.addGroups(q.GroupIDs...)
	case *kmsg.StreamsGroupDescribeRequest:
		m.addGroups(q.Groups...)
	case *kmsg.OffsetFetchRequest:
		m.addOffsetFetch(q)
	case *kmsg.DescribeConfigsRequest:
		for _, r := range q.Resources {
			m.add(resource{name: r.ResourceName, number: int32(r.ResourceType)})
		}
	case *kmsg.ListPartitionReassignmentsRequest:
		for _, t := range q.Topics {
			m.addPartitions(resource{name: t.Topic}, t.Partitions)
		}
	case *kmsg.DescribeQuorumRequest:
		for _, t := range q.Topics {
			for _, p := range t.Partitions {
				m.add(resource{name: t.Topic, number: p.Partition})
			}
		}
	}
	return m.most > maxRepeats
}

// resource identifies something that a request names. number is a partition, a config resource type, or -1.
type resource struct {
	group, name string
	id          [16]byte
	number      int32
}

// mentions counts how often a request names each resource. The zero value is empty.
type mentions struct {
	counts map[resource]int
	most   int // the highest count
}

func (m *mentions) add(r resource) {
	if m.counts == nil {
		m.counts = map[resource]int{}
	}
	m.counts[r]++
	m.most = max(m.most, m.counts[r])
}

func (m *mentions) addGroups(ids ...string) {
	for _, id := range ids {
		m.add(resource{group: id, number: -1})
	}
}

// addPartitions counts each partition of a topic, or the topic itself if no partition is listed.
func (m *mentions) addPartitions(topic resource, partitions []int32) {
	if len(partitions) == 0 {
		partitions = []int32{-1}
	}
	for _, topic.number = range partitions {
		m.add(topic)
	}
}

func (m *mentions) addOffsetFetch(q *kmsg.OffsetFetchRequest) {
	for _, t := range q.Topics {
		m.addPartitions(resource{name: t.Topic}, t.Partitions)
	}
	for i := range q.Groups {
		g := &q.Groups[i]
		m.addGroups(g.Group)
		for _, t := range g.Topics {
			m.addPartitions(resource{group: g.Group, name: t.Topic, id: t.TopicID}, t.Partitions)
		}
	}
}
