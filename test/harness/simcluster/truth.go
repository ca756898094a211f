package simcluster

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Written returns the earliest and the latest time at which the first message from an offset on can have been written:
// its timestamp, and when the recorder first saw it. ok is false if the partition had no such message at the given time.
func (r *Recording) Written(topic string, partition int32, offset int64, at time.Time) (earliest, latest time.Time, ok bool) {
	name := (&broker{Recording: r, id: math.MaxInt32, now: at.UnixMilli()}).partitionName(topic, partition)
	rest, s := r.messagesFrom(name, offset), Subject{kmsg.ListOffsets, anyBroker, name}
	if now, _ := valueAt[Offsets](r, s, at.UnixMilli()); len(rest) == 0 || rest[0].offset < now.Start {
		return earliest, latest, false
	}
	for _, fact := range r.timelines[s][:r.indexAt(s, at.UnixMilli())] {
		if o, _ := valueAt[Offsets](r, s, fact.at); o.End > rest[0].offset {
			return time.UnixMilli(rest[0].timestamp), time.UnixMilli(fact.at), true
		}
	}
	return earliest, latest, false
}

// WasRebalancing reports whether a classic group's coordinator listed it as rebalancing at the given time.
func (r *Recording) WasRebalancing(group string, at time.Time) bool {
	g, _ := valueAt[kmsg.ListGroupsResponseGroup](r, Subject{kmsg.ListGroups, anyBroker, group}, at.UnixMilli())
	return strings.HasSuffix(g.GroupState, "Rebalance")
}

// HasGroup reports whether a coordinator listed the group at the given time.
func (r *Recording) HasGroup(group string, at time.Time) bool {
	_, listed := valueAt[kmsg.ListGroupsResponseGroup](r, Subject{kmsg.ListGroups, anyBroker, group}, at.UnixMilli())
	return listed
}

// WasWritten reports whether the high watermark of one of a topic's partitions advanced in a period.
func (r *Recording) WasWritten(topic string, from, until time.Time) bool {
	described, _ := get[kmsg.MetadataResponseTopic]((&broker{Recording: r, id: math.MaxInt32, now: until.UnixMilli()}).first(), kmsg.Metadata, topic)
	return slices.ContainsFunc(described.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool {
		s := Subject{kmsg.ListOffsets, anyBroker, PartitionName(described.TopicID, p.Partition)}
		before, _ := valueAt[Offsets](r, s, from.UnixMilli())
		after, _ := valueAt[Offsets](r, s, until.UnixMilli())
		return after.End > before.End
	})
}
