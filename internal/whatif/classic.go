package whatif

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// A classic group has no hash, and its coordinator does not watch topics. The group leader does: it compares the topic
// metadata from the brokers with the metadata it used for the last assignment, and rejoins if they differ
// (ConsumerCoordinator.MetadataSnapshot).

// classic predicts the effect of the plan on a classic group, and returns false if the plan does not affect the group.
// The timing of the group leader's metadata refreshes is unknown, so the leader may observe every plan step or only the
// final state.
func (w *walk) classic() (*Prediction, bool) {
	if len(w.g.Members) == 0 {
		return w.noBump(wording.PlanNoMembersToRejoin, w.p.resizes)
	}
	out := &Prediction{Bump: IfHeartbeatFallsInside, Reason: wording.PlanHashClassic}
	leader := w.watcher()
	for number := range w.p.steps {
		if n := w.seenBy(out, number, leader) + w.matchedBy(out, number) +
			w.lostBy(out, number) + w.revealedBy(out, number); n > 0 {
			out.Max += n
			out.Steps = append(out.Steps, Step{After: w.p.steps[number].after})
		}
	}
	if out.Max == 0 {
		return nil, false
	}
	w.concludeClassic(out, leader)
	w.joinMore(out)
	return out, true
}

// concludeClassic records in out whether the group leader is certain to rejoin and, if not, what rejoining depends on.
func (w *walk) concludeClassic(out *Prediction, leader *watcher) {
	most, libraries := unchanged, w.libraries()
	var needed clients.Feature // set if a change is certain to be visible, but some candidate libraries ignore it
	for _, name := range w.topics() {
		if w.mayOverlook(name) {
			continue
		}
		end := w.p.leaderView(name, leader).end
		if f := w.featureToNotice(name); end == changedForAll && !libraries.All(f) {
			needed = f
		} else {
			most = max(most, end)
		}
	}
	if needed != 0 && most != changedForAll {
		out.Why = add(out.Why, wording.PlanClientMayNotRejoin(libraries.Without(needed), !libraries.Any(needed)))
		if needed == clients.RejoinsOnGrowth {
			out.Why = add(out.Why, libraries.PartitionDiscovery())
		}
	}
	if name := w.overlooked(); name != "" {
		out.Why = add(out.Why, wording.PlanTopicRecreated(name))
	}
	switch most {
	case changedForAll:
		out.Bump, out.Min = Certain, 1
		out.Why = add(out.Why, wording.PlanClientRejoins(
			libraries.Describe(clients.MetadataRefresh), libraries.Having(clients.ChecksCachedMetadata)))
		if !libraries.IsConfirmed() && libraries != clients.Unknown {
			out.Why = add(out.Why, wording.PlanLibraryUnconfirmed)
		}
	case changedForSome:
		out.Why = add(out.Why, wording.PlanLeaderMayRejoin)
	case changedBack:
		out.Why = add(out.Why, wording.PlanLeaderRejoinsOnRefresh)
	}
}

// joinMore raises the maximum number of rebalances in prediction out to account for members that rejoin one at a time.
func (w *walk) joinMore(out *Prediction) {
	members := len(w.g.Members)
	if w.everyMemberWatches() && members > 1 {
		out.Max *= members
		out.Why = add(out.Why, wording.PlanEachClientRejoins)
	}
	// With cooperative rebalancing, a member rejoins again after it loses a partition.
	if name := w.losesTopic(); name != "" {
		out.Max += 2 * members
		out.Why = add(out.Why, wording.PlanAutoCommitBlocks(name, w.pollInterval()))
	}
}

// losesTopic returns a topic that the plan deletes while Java clients consume it, or "" if there is none. These clients
// try to commit the topic's offsets before rejoining, and retry the commit until it times out. The coordinator may have
// removed the clients by then, in which case their partitions temporarily move to other members.
func (w *walk) losesTopic() string {
	// Kafka Streams does not use auto-commit.
	if w.g.Type != groups.Classic || !w.libraries().MayBe(clients.Java) || w.g.IsClassicStreams() {
		return ""
	}
	for _, name := range w.topics() {
		l := w.p.timeline(timelineKey{name, true})
		for i := range w.p.steps {
			if l.versions[l.at[i]].exists && !l.versions[l.at[i+1]].exists {
				return name
			}
		}
	}
	return ""
}

// pollInterval returns the largest max.poll.interval.ms that the group's members sent when they joined, or 0 if it is
// unknown.
func (w *walk) pollInterval() int64 {
	most := int32(0)
	for _, m := range w.g.Members {
		most = max(most, m.RebalanceTimeoutMs)
	}
	return int64(most)
}

// seenBy returns how many times the given plan step changes the metadata that a classic group's leader sees, and adds
// the reasons to prediction out.
func (w *walk) seenBy(out *Prediction, stepIndex int, leader *watcher) (moments int) {
	step := &w.p.steps[stepIndex]
	for _, name := range w.topics() {
		n := w.p.leaderView(name, leader).parts[stepIndex]
		switch {
		case n == 0:
			continue
		case step.spread:
			moments += n
		case step.rolls:
			moments = n
		default:
			moments = 1
		}
		why := step.reasons(name)
		switch {
		case len(why) > 0:
		case step.touches(name) && w.p.images[stepIndex].Cluster() == w.p.images[stepIndex+1].Cluster():
			why = []string{wording.PlanReplicasChangeRacks(name)}
		default:
			why = []string{wording.PlanDownBrokerHasNoRack}
		}
		out.Why = addAll(out.Why, why)
	}
	return moments
}
