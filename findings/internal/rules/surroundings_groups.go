package rules

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/pipeline"
)

// This file answers who else is affected. A sidecar sees only the groups in the __consumer_offsets partitions that it reads,
// which include all groups of its own coordinator.

// neighbors summarizes the progress of all groups.
type neighbors struct {
	coordinators map[kafka.NodeID]*coordinatorProgress
	partitions   map[lag.Partition]*partitionProgress
	// cutOff lists, by broker, the groups that are stalled in all of the broker's partitions, but advance elsewhere.
	cutOff map[kafka.NodeID][]string
}

// coordinatorProgress describes the groups of one coordinator.
type coordinatorProgress struct {
	// lastProgress is when any of its groups last committed a new offset.
	lastProgress int64
	// stops holds the last progress of each group that is stalled in all partitions that have waiting messages.
	stops []int64
	// isPartial is set while some of its groups have not been read. The busiest ones take the longest.
	isPartial bool
}

// partitionProgress describes the groups that consume one partition.
type partitionProgress struct {
	// furthest is the highest committed offset, and furthestAt when it was committed.
	furthest, furthestAt int64
	// blocked lists, by offset, the groups that are stalled there while they advance in another partition of the topic.
	blocked map[int64][]string
}

func newNeighbors() *neighbors {
	return &neighbors{
		make(map[kafka.NodeID]*coordinatorProgress), make(map[lag.Partition]*partitionProgress), make(map[kafka.NodeID][]string),
	}
}

func findNeighbors(v *pipeline.View, tracker *lag.Tracker) *neighbors {
	n := newNeighbors()
	var l lag.Group
	for g := range v.GroupsFrom("") {
		if tracker.ReadGroup(g.ID, &l) && !l.Dormant {
			n.add(&l, g.Coordinator, v.Image.Topics())
		}
	}
	for _, p := range v.FollowedPartitions() {
		if c := n.coordinators[p.Coordinator]; c != nil && p.Loading {
			c.isPartial = true
		}
	}
	return n
}

// add includes a group.
func (n *neighbors) add(l *lag.Group, coordinator kafka.NodeID, topics *image.TopicsImage) {
	var lastProgress int64
	hasStall, hasProgress := false, false
	for i := range l.Partitions {
		p := &l.Partitions[i]
		lastProgress, hasStall = max(lastProgress, p.CommittedAt), hasStall || isLongStall(p, l.At)
		hasProgress = hasProgress || p.State != lag.Stalled && l.At-p.CommittedAt < stallWarning
		if seen := n.of(p.Partition); p.Committed > seen.furthest {
			seen.furthest, seen.furthestAt = p.Committed, p.CommittedAt
		}
	}
	if n.coordinators[coordinator] == nil {
		n.coordinators[coordinator] = new(coordinatorProgress)
	}
	c := n.coordinators[coordinator]
	switch c.lastProgress = max(c.lastProgress, lastProgress); {
	case hasStall && hasProgress:
		n.addPartialStall(l, topics)
	case hasStall:
		c.stops = append(c.stops, lastProgress)
	}
}

// isLongStall reports whether a partition has been stalled for longer than most groups wait between commits.
func isLongStall(p *lag.PartitionLag, now int64) bool {
	return p.State == lag.Stalled && p.Note != lag.Unsubscribed && min(p.Age.Least, now-p.CommittedAt) >= minute
}

func (n *neighbors) addPartialStall(l *lag.Group, topics *image.TopicsImage) {
	movedTopic, movedLeader := make(map[string]int64), make(map[kafka.NodeID]int64)
	for i := range l.Partitions {
		if p := &l.Partitions[i]; p.State != lag.Stalled {
			leader := leaderOf(topics, p.Partition)
			movedTopic[p.Topic], movedLeader[leader] = max(movedTopic[p.Topic], p.CommittedAt), max(movedLeader[leader], p.CommittedAt)
		}
	}
	for i := range l.Partitions {
		p := &l.Partitions[i]
		if !isLongStall(p, l.At) {
			continue
		}
		leader, halfway := leaderOf(topics, p.Partition), (p.CommittedAt+l.At)/2
		if seen := n.of(p.Partition); movedTopic[p.Topic] > halfway {
			if seen.blocked == nil {
				seen.blocked = make(map[int64][]string)
			}
			seen.blocked[p.Committed] = append(seen.blocked[p.Committed], l.ID)
		}
		if list := n.cutOff[leader]; movedLeader[leader] <= halfway && (len(list) == 0 || list[len(list)-1] != l.ID) {
			n.cutOff[leader] = append(list, l.ID)
		}
	}
}

func (n *neighbors) of(p lag.Partition) *partitionProgress {
	if n.partitions[p] == nil {
		n.partitions[p] = &partitionProgress{furthest: -1}
	}
	return n.partitions[p]
}

// others returns the groups in a list without the inquiry's own.
func (q *inquiry) others(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == q.ID })
}

// othersReadPast reports whether another group has consumed the message at which a partition is stalled.
func (q *inquiry) othersReadPast(p place) bool {
	seen := q.surroundings.neighbors().of(p.Partition)
	return seen.furthest > p.Committed && seen.furthestAt > p.CommittedAt+minGrace
}
