package lag

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/steady"
	"github.com/kraftside/kraftside/pipeline"
)

// dormantAfter is how long, in milliseconds, an empty group must go without a commit to count as dormant. It is longer
// than an operator needs to respond to an application outage.
const dormantAfter = 6 * hour

// group is a Tracker's state for one group.
type group struct {
	// A round reads only these two fields of a resting group, and taken.
	rest        rest
	committedIn int // the last round that found its offsets changed

	id         string
	readStates []readState // sorted by topic and partition
	topics     []string    // topics that the members subscribe to
	members    int
	isUrgent   bool // it was the only tracked group, so its lookups go first
	// empty reports that no consumer is active. Having no members is not sufficient, because clients may assign
	// partitions manually.
	empty   bool
	problem string // why the group's offsets are unknown
	// activeAt is the last time at which the group is known to have had a member or committed, even an unchanged offset.
	activeAt int64
	// rebalancedAt is the time of the round that first saw the current group epoch, or 0 if the epoch has not changed.
	rebalancedAt int64
	epoch        int32

	uncommitted    []uncommitted // sorted by topic and partition
	hadUncommitted bool          // the previous round tracked such partitions
	established    bool          // the group had members and committed offsets in the previous round
	changelogs     *changelogs   // nil unless the group is a Kafka Streams application
	history        history
	// heatSteps has a bit for each step, modulo 128, up to heatStep. It is set if the partitions were measured in that step.
	heatStep   int64
	heatSteps  [2]uint64
	position   position
	heats      []heat  // sorted by partition; nil while all partitions keep up
	keptUpRate float64 // messages per second: see followRate
	vanished   []vanished

	taken      commitSource // what readStates was built from, or the zero value
	lacksTopic bool         // a commit has no read state, because its topic is missing
	memo       *steady.Slot // see steady.Group; nil unless the group is steady
	// messages and age are the total lag of the last round in which it was known.
	messages, age int64

	round    int   // last round that included the group
	at       int64 // time of that round
	knownAt  int64 // time of the last earlier round that had the group's offsets, or 0
	outdated int64 // end offsets sampled before this time are stale
	// polledAt is when the committed offsets were last read, or 0 if they are at most a few seconds old.
	polledAt int64
}

func (g *group) subscribes(topic string) bool {
	_, found := slices.BinarySearch(g.topics, topic)
	return found || g.members == 0 || len(g.topics) == 0
}

// membersHaveLeft reports whether a group is empty. A group that commits without joining has no members, but may be running.
func membersHaveLeft(g *groups.Group) bool {
	neverJoins := g.Type == groups.Classic && (g.Classic == nil || g.Classic.ProtocolType == "")
	return len(g.Members) == 0 && !neverJoins
}

func (g *group) enterRound(number int, times pastRound) {
	g.round, g.at, g.outdated = number, times.at, times.since-outdatedAfter
}

// follow updates g with the current epoch, membership and subscriptions from the given group snapshot.
func (g *group) follow(of *groups.Group) {
	g.topics, g.members = of.SubscribedTopics, len(of.Members)
	g.empty = membersHaveLeft(of)
	if g.members > 0 {
		g.activeAt = g.at
	}
	if g.epoch != of.Epoch {
		g.epoch, g.rebalancedAt = of.Epoch, g.at
	}
}

// followSource updates g with how recently its commits were read, and with what polling adds to the group snapshot. It must be
// called after follow.
func (g *group) followSource(of *pipeline.Group, commits []commit, readAt int64) {
	if g.polledAt = 0; of.Type == groups.Share {
		if len(commits) > 0 && g.at-commits[0].share.At > tolerance {
			g.polledAt = commits[0].share.At
		}
		return
	}
	if g.polledAt = readAt; of.StandIn.OffsetsAt > 0 {
		g.polledAt = min(cmp.Or(readAt, of.StandIn.OffsetsAt), of.StandIn.OffsetsAt)
	}
	if of.Polled || of.StandIn.Members {
		g.empty = g.empty && of.MembersProblem() == "" && of.Rebalancing == nil
	}
}

// followsGap reports whether the group's offsets have been unknown for so long that some of its commits were probably missed.
func (g *group) followsGap(since int64) bool { return g.knownAt < since-tolerance }

// commitsAsOf returns the time up to which the group's commits are known.
func (g *group) commitsAsOf() int64 { return min(g.at, cmp.Or(g.polledAt, g.at)) }

// lastRebalance returns the time of a group's last known rebalance, or 0. It dates the group's activity from before the
// Tracker started, which share groups have no commit timestamps for.
func lastRebalance(v *pipeline.View, of *groups.Group) int64 {
	at := of.AssignmentTimestamp
	for _, r := range v.Rebalances(of.ID) {
		at = max(at, r.StartedAt)
	}
	return at
}

// describe writes the group's lag to out, reusing the memory of out.Partitions.
func (g *group) describe(id string, out *Group) {
	list := slices.Grow(out.Partitions[:0], len(g.readStates))
	if g.problem == "" {
		for i := range g.readStates {
			if r := &g.readStates[i]; !r.unused() {
				list = append(list, r.describe(g))
			}
		}
	}
	*out = Group{ID: id, At: g.at, Lag: Sum(list), Partitions: list}
	out.Problem = cmp.Or(g.problem, out.Problem)
	out.Dormant = len(list) > 0 && g.at-g.activeAt >= dormantAfter
}

// reads reports whether the group has any lag to report. Kafka Connect workers, for example, commit no offsets.
func (g *group) reads() bool { return len(g.readStates) > 0 || g.problem != "" }
