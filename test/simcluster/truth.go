package simcluster

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Written returns the earliest and the latest time at which the first message from an offset on can have been written:
// its timestamp, and when the recorder first saw it. ok is false if the partition had no such message at the given time.
func (r *Recording) Written(topic string, partition int32, offset int64, at time.Time) (earliest, latest time.Time, ok bool) {
	for _, id := range r.brokers {
		name := (&broker{Recording: r, id: id, now: at.UnixMilli()}).partitionName(topic, partition)
		rest := r.messagesFrom(name, offset)
		s := Subject{kmsg.ListOffsets, id, name}
		for _, fact := range r.timelines[s] {
			seen := time.UnixMilli(fact.at)
			o, _ := valueAt[Offsets](r, s, fact.at)
			isFirstSight := len(rest) > 0 && o.End > rest[0].offset && (!ok || seen.Before(latest))
			if isFirstSight && seen.Before(at) {
				earliest, latest, ok = time.UnixMilli(rest[0].timestamp), seen, true
			}
		}
	}
	return earliest, latest, ok
}

// WasRebalancing reports whether a classic group's coordinator listed it as rebalancing at the given time.
func (r *Recording) WasRebalancing(group string, at time.Time) bool {
	for _, id := range r.brokers {
		g, _ := valueAt[kmsg.ListGroupsResponseGroup](r, Subject{kmsg.ListGroups, id, group}, at.UnixMilli())
		if strings.HasSuffix(g.GroupState, "Rebalance") {
			return true
		}
	}
	return false
}
