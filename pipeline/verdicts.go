package pipeline

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// verdicts holds the state needed to determine the verdict on each group's stored metadata hash, and tracks the groups
// whose verdict must be recomputed.
type verdicts struct {
	cache         *topichash.Cache
	coordinators  map[int32]coordinator        // by __consumer_offsets partition
	elections     map[int32][]history.Election // see lastElections
	brokerConfigs *brokerconfig.Told
	rebalancing   map[string]*Rebalancing // by group
	viewBuilder   *viewBuilder            // receives the assessed groups
	// dirty groups are assessed at the end of the slice. waiting groups are reassessed on every tick, because their
	// verdict depends on the time.
	dirty, waiting map[groupKey]struct{}
	// topicsOutdated is set if the view's records of any subscribed topic may be outdated.
	topicsOutdated bool
	// unhashed holds the topics whose hash origin the view lacks, because they changed while partitions were loading.
	unhashed map[string]struct{}
	// assessedTopics holds the subscribed topics of each group that was assessed since the last call to showTopics.
	assessedTopics [][]string
}

type groupKey struct {
	partition int32
	group     string
}

func newVerdicts(past *history.Past, d *viewBuilder) *verdicts {
	return &verdicts{
		cache:        topichash.NewCacheOf(topichash.Kafka, past),
		coordinators: make(map[int32]coordinator),
		elections:    make(map[int32][]history.Election),
		rebalancing:  make(map[string]*Rebalancing),
		viewBuilder:  d,
		dirty:        make(map[groupKey]struct{}),
		waiting:      make(map[groupKey]struct{}),
		unhashed:     make(map[string]struct{}),
	}
}

// lastElections returns an immutable copy of an offsets partition's last elections, enough for a rolling restart. Views share
// the copy until the next election.
func (v *verdicts) lastElections(partition int32) []history.Election {
	const kept = 8
	all := v.cache.Past().Elections(partition)
	last := all[max(0, len(all)-kept):]
	if !slices.EqualFunc(last, v.elections[partition], func(a, b history.Election) bool { return a.Image == b.Image }) {
		v.elections[partition] = slices.Clone(last)
	}
	return v.elections[partition]
}

// leader returns the broker that coordinates the groups of an offsets partition, or kafka.NoNode if the image
// does not have the partition.
func (v *verdicts) leader(partition int32) kafka.NodeID {
	if c, known := v.coordinators[partition]; known {
		return c.leader
	}
	return kafka.NoNode
}

func (v *verdicts) mark(partition int32, group string) {
	v.dirty[groupKey{partition, group}] = struct{}{}
}

// markLog marks all visible groups in a __consumer_offsets partition so that their hash verdicts are recomputed.
func (v *verdicts) markLog(l *groupLog) {
	if l.phase != reloading {
		for _, id := range l.GroupIDs() {
			v.mark(l.Partition(), id)
		}
		return
	}
	v.viewBuilder.groups.Scan(func(id string, g *Group) bool {
		if g.Partition == l.Partition() {
			v.mark(g.Partition, id)
		}
		return true
	})
}

// markSubscribers marks the groups that subscribe to a topic for reassessment. While a partition is reloading, its
// subscriptions are unknown, so all its groups are marked.
func (v *verdicts) markSubscribers(l *groupLog, topic string) {
	if l.phase == reloading {
		v.markLog(l)
		return
	}
	for _, id := range l.GroupsByTopic(topic) {
		v.mark(l.Partition(), id)
	}
}

// markWaiting marks the groups whose hash verdict depends on the current time, so that their verdicts are recomputed.
func (v *verdicts) markWaiting() {
	for key := range v.waiting {
		v.dirty[key] = struct{}{}
	}
}

// assess updates the verdicts of all groups that are marked for reassessment.
func (v *verdicts) assess(logs map[int32]*groupLog, now time.Time) {
	for key := range v.dirty {
		v.assessGroup(key, logs[key.partition], now)
	}
	clear(v.dirty)
}

// assessGroup computes a group's hash verdict, and updates the next view if anything changed. l is nil if the sidecar
// does not read the group's __consumer_offsets partition.
func (v *verdicts) assessGroup(key groupKey, l *groupLog, now time.Time) {
	defer fault.Blame(func() (fault.Subject, string) {
		return fault.InGroup(key.partition, key.group, kafka.UnknownOffset)
	})
	fault.Point("verdict", key.group)
	delete(v.waiting, key)
	old, _ := v.viewBuilder.index.Get(key.group)
	if old != nil && old.Partition != key.partition {
		old = nil // the group ID now belongs to another partition
	}
	var pollProblem string
	if l != nil {
		pollProblem = l.expireStandIn(key.group, milliseconds(now))
	}
	g := groupToShow(key.group, l, old)
	if g == nil {
		if old != nil {
			v.viewBuilder.removeGroup(key.group)
		}
		return
	}
	v.assessedTopics = append(v.assessedTopics, g.SubscribedTopics)
	next := &Group{
		Group:       g,
		Partition:   key.partition,
		Coordinator: v.leader(key.partition),
		Answer:      v.cache.Assess(v.question(l, g, now)),
		Rebalancing: v.rebalancingNow(g),
	}
	if l.phase == reloading && old.StandIn.Reason != "" {
		return // like its state, its last poll stays as it was
	}
	if l.IsUnreadable(key.group) {
		l.applyStandIn(next, pollProblem)
		v.waiting[key] = struct{}{} // its polls expire
	} else if g.Polled {
		next.applyPoll(l.pollOf(key.group))
	} else if mayChangeWithTime(&next.Answer) {
		v.waiting[key] = struct{}{}
	}
	if old == nil || !old.same(next) {
		v.viewBuilder.setGroup(next)
	}
}

// mayChangeWithTime reports whether a verdict must be reassessed on every tick. Like a match, a group without members or without a
// stored hash keeps its verdict until a record changes the group or its topics.
func mayChangeWithTime(a *topichash.Answer) bool {
	awaitsRecord := a.Reason == topichash.NoMembers || a.Reason == topichash.NotStoredYet
	return a.Verdict == topichash.Pending || a.Verdict == topichash.Unknown && !awaitsRecord
}

// groupToShow returns the state of a group that readers should see, or nil if the group should be hidden. While a
// partition is loading from an earlier position, its groups may pass through states that never existed in Kafka, so
// readers see either nothing or each group's previous state.
func groupToShow(id string, l *groupLog, old *Group) *groups.Group {
	switch {
	case l == nil || l.phase == loadingFresh:
		return nil
	case l.phase != reloading:
		return l.shardOf(id).Freeze(id)
	case old != nil:
		return old.Group
	}
	return nil
}
