package group

import (
	"cmp"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
	"sort"
	"strings"
)

// This file answers who else is affected. An instance sees only the groups in the __consumer_offsets partitions that it reads,
// which include all groups of its own coordinator.

// neighbors summarizes the progress of all groups.
type neighbors struct {
	coordinators map[kafka.NodeID]coordinatorProgress
	leaders      map[kafka.NodeID]leaderProgress
	partitions   map[lag.Partition]*partitionProgress
	// cutOff lists, by broker, the groups that are stalled in all of the broker's partitions, but advance elsewhere.
	cutOff map[kafka.NodeID][]string
	// hosts lists, by address, two of the groups that have a member there.
	hosts map[string][]string
	// workingHosts holds the lowest address of each group that advances.
	workingHosts map[string]bool
}

// coordinatorProgress describes the groups of one coordinator.
type coordinatorProgress struct {
	// lastProgress is when any of its groups last committed a new offset.
	lastProgress int64
	// stops describes each group that is stalled in all partitions that have waiting messages, earliest first.
	stops []stop
	// groups counts its active groups, and unstable lists those that keep rebalancing.
	groups   int
	unstable []string
	// isPartial is set while some of its groups have not been read. The busiest ones take the longest.
	isPartial bool
}

// stopsIn returns the stops in a period. The result is shared, and must not be modified.
func (c coordinatorProgress) stopsIn(p period) []stop {
	from := sort.Search(len(c.stops), func(i int) bool { return c.stops[i].at >= p.From })
	until := sort.Search(len(c.stops), func(i int) bool { return c.stops[i].at > p.Until })
	return c.stops[from:max(from, until)]
}

// stop describes a group that no longer advances.
type stop struct {
	at     int64  // its last progress
	host   string // the lowest address of its last members
	group  *groups.Group
	seenAt int64 // when it had the state in group
	// isEmptied is set if the coordinator has removed its last member since its last progress.
	isEmptied bool
}

// leaderProgress describes the consumers of the partitions that one broker leads.
type leaderProgress struct {
	lastProgress int64
	keepsUp      bool // some group has kept up with a partition that has traffic
}

func (l leaderProgress) with(p *lag.PartitionLag) leaderProgress {
	return leaderProgress{max(l.lastProgress, p.CommittedAt), l.keepsUp || hasKeptUp(p)}
}

// hasKeptUp reports whether a group keeps up in a partition, and has not just worked off a backlog. When a slow broker recovers, its
// consumers catch up one after another, and the first to do so is no evidence that the broker served it all along.
func hasKeptUp(p *lag.PartitionLag) bool {
	// A group can consume more than is written only from a backlog. The margin allows for the steps in which it commits.
	const maxSteadyRatio = 1.5
	return p.State == lag.KeepsUp && p.ReadRate <= maxSteadyRatio*p.WriteRate
}

// partitionProgress describes the groups that consume one partition.
type partitionProgress struct {
	leader         kafka.NodeID
	leaderProgress // the partition's share of it
	// furthest is the highest committed offset, and furthestAt when it was committed.
	furthest, furthestAt int64
	// blocked lists, by offset, the groups that are stalled there while they advance in another partition of the topic.
	blocked map[int64][]string
}

func newNeighbors() *neighbors {
	return &neighbors{
		make(map[kafka.NodeID]coordinatorProgress), make(map[kafka.NodeID]leaderProgress), make(map[lag.Partition]*partitionProgress),
		make(map[kafka.NodeID][]string), make(map[string][]string), make(map[string]bool),
	}
}

// A summary of more than freshNeighbors groups costs more than the rest of a query. It is therefore reused for minNeighborsAge, plus
// 0.2 ms per group. A stall counts as evidence maxNeighborsAge before it becomes a finding, so an older summary could lack it.
const (
	freshNeighbors  = 500
	minNeighborsAge = 10 * second
	maxNeighborsAge = stallWarning - engine.LateCommitLimit
)

// datedNeighbors is a summary that Checkers share. It is immutable.
type datedNeighbors struct {
	*neighbors
	at int64
}

func (c *Checker) sharedNeighbors() *neighbors {
	if c.shared.Tracker == nil || c.shared.View.NumGroups() <= freshNeighbors || len(c.shared.Freshness) > 0 {
		return findNeighbors(c.shared.View, c.shared.Tracker)
	}
	maxAge := min(minNeighborsAge+int64(c.shared.View.NumGroups())/5, maxNeighborsAge)
	if c.isSweep { // so that queries find a summary that is recent enough
		maxAge /= 2
	}
	memo := c.shared.Tracker.Memo()
	last, _ := memo.Load().(datedNeighbors)
	if last.neighbors == nil || c.shared.Now < last.at-second || c.shared.Now-last.at > maxAge {
		last = datedNeighbors{findNeighbors(c.shared.View, c.shared.Tracker), c.shared.Now}
		memo.Store(last)
	}
	return last.neighbors
}

func findNeighbors(v *pipeline.View, tracker *lag.Tracker) *neighbors {
	n := newNeighbors()
	var l lag.Group
	for g := range v.GroupsFrom("") {
		if tracker.ReadGroup(g.ID, &l) && !l.Dormant {
			n.add(&l, g.Group, g.Coordinator, v.Image.Topics(), v.Rebalances(g.ID))
		}
		for _, m := range g.Members {
			if host := strings.TrimPrefix(m.ClientHost, "/"); len(n.hosts[host]) < 2 && !slices.Contains(n.hosts[host], g.ID) {
				n.hosts[host] = append(n.hosts[host], g.ID)
			}
		}
	}
	for _, c := range n.coordinators {
		sorting.Func(c.stops, func(a, b stop) int { return cmp.Compare(a.at, b.at) })
	}
	for _, p := range v.FollowedPartitions() {
		c := n.coordinators[p.Coordinator]
		c.isPartial = c.isPartial || p.Loading
		n.coordinators[p.Coordinator] = c
	}
	return n
}

// add includes a group.
func (n *neighbors) add(l *lag.Group, g *groups.Group, coordinator kafka.NodeID, topics *image.TopicsImage, rebalances []*rebalance.Rebalance) {
	var lastProgress int64
	hasStall, hasProgress := false, false
	for i := range l.Partitions {
		p := &l.Partitions[i]
		seen := n.of(p.Partition, topics)
		lastProgress, hasStall = max(lastProgress, p.CommittedAt), hasStall || isLongStall(p, l.At)
		hasProgress = hasProgress || p.State != lag.Stalled && l.At-p.CommittedAt < stallWarning
		if p.Committed > seen.furthest {
			seen.furthest, seen.furthestAt = p.Committed, p.CommittedAt
		}
		addsProgress := p.CommittedAt > seen.lastProgress || hasKeptUp(p) && !seen.keepsUp
		if p.ReadRate > 0 && addsProgress { // a first sight of an offset is no progress
			seen.leaderProgress, n.leaders[seen.leader] = seen.with(p), n.leaders[seen.leader].with(p)
		}
	}
	c, host := n.coordinators[coordinator], ""
	if len(rebalances) > 0 && len(rebalances[0].Members) > 0 {
		host = slices.MinFunc(rebalances[0].Members, func(a, b rebalance.Member) int { return strings.Compare(a.ClientHost, b.ClientHost) }).ClientHost
	}
	n.workingHosts[host] = n.workingHosts[host] || hasProgress && host != ""
	if len(rebalances) >= evictionDepartures && l.At-rebalances[evictionDepartures-1].StartedAt < evictionsEnd {
		c.unstable = append(c.unstable, l.ID)
	}
	switch c.groups, c.lastProgress = c.groups+1, max(c.lastProgress, lastProgress); {
	case hasStall && hasProgress:
		n.addPartialStall(l, topics)
	case hasStall:
		isEmptied := len(g.Members) == 0 && len(rebalances) > 0 && rebalances[0].StartedAt > lastProgress
		c.stops = append(c.stops, stop{lastProgress, host, g, l.At, isEmptied})
	}
	n.coordinators[coordinator] = c
}

// isLongStall reports whether a partition has been stalled for longer than most groups wait between commits.
func isLongStall(p *lag.PartitionLag, now int64) bool {
	return p.State == lag.Stalled && p.Note != lag.Unsubscribed && min(p.Age.Least, now-p.CommittedAt) >= engine.LateCommitLimit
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
		if seen := n.of(p.Partition, topics); movedTopic[p.Topic] > halfway {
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

func (n *neighbors) of(p lag.Partition, topics *image.TopicsImage) *partitionProgress {
	found := n.partitions[p]
	if found == nil {
		found = &partitionProgress{leader: leaderOf(topics, p), furthest: -1}
		n.partitions[p] = found
	}
	return found
}

// progressOf is like of, but does not modify n.
func (n *neighbors) progressOf(p lag.Partition) *partitionProgress {
	return cmp.Or(n.partitions[p], &partitionProgress{furthest: -1})
}

// others returns the groups in a list without the inquiry's own.
func (q *inquiry) others(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == q.ID })
}
