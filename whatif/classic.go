package whatif

import (
	"fmt"

	"github.com/kraftside/kraftside/groups"
)

// A classic group has no hash, and its coordinator watches no topic. The leader of its consumers
// does: it compares what brokers tell of the topics with what it made the last assignment of, and
// joins again if that differs (ConsumerCoordinator.MetadataSnapshot).

// classic predicts a classic group. When its leader asks for metadata is not known, so that it may
// see every step or only the end.
func (w *walk) classic() (*Prediction, bool) {
	if len(w.g.Members) == 0 {
		return w.refused("it has no members, which would join again", w.p.resizes)
	}
	out := &Prediction{Bump: IfHeartbeatFallsInside, Reason: "a classic group has no hash"}
	leader := w.watcher()
	for number := range w.p.steps {
		if n := w.seenBy(out, number, leader) + w.matchedBy(out, number) + w.lostBy(out, number) + w.revealedBy(out, number); n > 0 {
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

// concludeClassic tells whether the leader is sure to join again, or what that depends on.
func (w *walk) concludeClassic(out *Prediction, leader *watcher) {
	most := unchanged
	for _, name := range w.topics() {
		if !w.mayOverlook(name) {
			most = max(most, w.p.sight(name, leader).end)
		}
	}
	if name := w.overlooked(); name != "" {
		out.Why = add(out.Why, fmt.Sprintf("%s was deleted and made again: Java's clients that ran then may not see partitions that are added, and then nobody reads them; restart these clients", name))
	}
	switch most {
	case changedForAll:
		out.Bump, out.Min = Certain, 1
		out.Why = add(out.Why, "its leader joins again when it sees that, within metadata.max.age.ms (5 minutes)")
	case changedForSome:
		out.Why = add(out.Why, "whether its leader joins again depends on its client: from Kafka 4.4 on, Java's leaves out brokers that are down, "+
			"have no rack, or were down when it last assigned")
	case changedBack:
		out.Why = add(out.Why, "its leader joins again if it asks for metadata in between")
	}
}

// joinMore adds the rebalances that follow because members join again one by one.
func (w *walk) joinMore(out *Prediction) {
	members := len(w.g.Members)
	if w.g.EachWatches() && members > 1 {
		out.Max *= members
		out.Why = add(out.Why, "each client of librdkafka looks by itself, and joins again when it sees that")
	}
	// With a cooperative protocol a member joins once more when it has lost a partition.
	if name := w.losesTopic(); name != "" {
		out.Max += 2 * members
		out.Why = add(out.Why, fmt.Sprintf("with enable.auto.commit, Java's clients try to commit offsets of %s first, for up to their max.poll.interval.ms (%s), and the group waits for them",
			name, w.pollInterval()))
	}
}

// losesTopic is a topic that the plan deletes while Java's clients read it; empty if there is none.
// They commit offsets of it before they join again, and try that until their time is over: the
// coordinator may have removed them by then, and what they had goes to others for a while.
func (w *walk) losesTopic() string {
	// Kafka Streams does not commit by itself.
	if w.g.Type != groups.Classic || w.g.EachWatches() || w.g.IsClassicStreams() {
		return ""
	}
	for _, name := range w.topics() {
		l := w.p.line(lineKey{name, true})
		for i := range w.p.steps {
			if l.versions[l.at[i]].exists && !l.versions[l.at[i+1]].exists {
				return name
			}
		}
	}
	return ""
}

// pollInterval is the longest max.poll.interval.ms of the members, which they send when they join.
func (w *walk) pollInterval() string {
	most := int32(0)
	for _, m := range w.g.Members {
		most = max(most, m.RebalanceTimeoutMs)
	}
	const minute = 60_000
	switch {
	case most == 0:
		return "5 min by default"
	case most%minute == 0:
		return fmt.Sprintf("%d min", most/minute)
	}
	return fmt.Sprintf("%d s", most/1000)
}

// seenBy is how often a step changes what the leader sees. It adds why.
func (w *walk) seenBy(out *Prediction, number int, leader *watcher) (moments int) {
	step := &w.p.steps[number]
	for _, name := range w.topics() {
		n := w.p.sight(name, leader).parts[number]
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
		case step.touches(name) && w.p.images[number].Cluster() == w.p.images[number+1].Cluster():
			why = []string{name + ": partitions get replicas in other racks"}
		default:
			why = []string{"its leader has a client.rack, and before Kafka 4.4 a client takes a broker that is down for one without a rack"}
		}
		out.Why = addAll(out.Why, why)
	}
	return moments
}
