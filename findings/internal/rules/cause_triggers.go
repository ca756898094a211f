package rules

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/history"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/kafka"
)

// This file has the routine events that clients normally survive. A client bug or a bad deployment turns one into an outage, but
// only the timing shows that, so each is named as a trigger and remains a candidate.

var _ = defineCause(cause{
	Name: "brokerRestart", Title: "a broker restart", Origin: inCluster, Rank: 150,
	Symptoms: symptoms{stalled, cannotJoin, rebalancing},
	Evidence: "A current or preferred leader, or the coordinator, restarted or was fenced when the problem began. Clients normally " +
		"recover from that, so it is never more than a candidate.",
	Confirm: "Search the client's log for errors since the restart, and restart one member.",
	Test:    (*inquiry).testBrokerRestart,
})

var coordinatorMoved = defineCause(cause{
	Name: "coordinatorMoved", Title: "a coordinator move", Origin: inCluster, Rank: 151,
	Symptoms: symptoms{stalled, cannotJoin, rebalancing, repeating},
	Evidence: "A candidate if the group got a new coordinator when it stopped advancing, or just before its offsets went back.",
	Confirm:  "Search the client's log for NOT_COORDINATOR, and the coordinator's log for errors while it loaded the group.",
	Test:     (*inquiry).testCoordinatorMoved,
})

var _ = defineCause(cause{
	Name: "partitionMoved", Title: "a reassignment or unclean election", Origin: inCluster, Rank: 152, Symptoms: symptoms{stalled, cannotJoin},
	Evidence: "A candidate if a stalled partition was reassigned, or got a leader without all of its records, when the problem began.",
	Confirm:  "Search the client's log for leader epoch, truncation or offset errors.",
	Test:     (*inquiry).testPartitionMoved,
})

var _ = defineCause(cause{
	Name: "deployment", Title: "a deployment", Origin: inGroup, Rank: 153, Symptoms: symptoms{stalled, slow},
	Evidence: "A candidate if all owners of the affected partitions joined an existing group when the problem began.",
	Confirm:  "Check what changed in the application's version or settings, and read its log from the join on.",
	Test:     (*inquiry).testDeployment,
})

var notResumed = defineCause(cause{
	Name: "notResumed", Title: "fetching that did not resume after a rebalance", Origin: inGroup, Rank: 106, Symptoms: symptoms{stalled},
	Evidence: "A candidate if only some partitions are stalled, and the group rebalanced when they stopped or one session timeout later.",
	Confirm:  "Restart the partitions' owner. A poison pill would stop it at the same offset again.",
	Test:     (*inquiry).testNotResumed,
})

const restartIfNotRecovered = "Clients normally recover from that. Save the client's log, restart the affected consumers, and " +
	"check for a newer client version."

// triggeredAt is the outcome for a cluster event near the start of the problem. No problem begins before its group exists, so an
// earlier event remains a candidate, but changes neither the summary nor the remedy.
func (q *inquiry) triggeredAt(at int64, event, remedy string) outcome {
	if at < q.createdAt() {
		return suspect("Shortly before the group was created, " + event + ".")
	}
	return triggeredBy(event, remedy)
}

// createdAt returns the time of the group's first activity, or 0 if the group may be older than its retained rebalances.
func (d *diagnosis) createdAt() int64 {
	oldest := len(d.rebalances) - 1
	if oldest < 0 || !isFirstRebalance(d.rebalances[oldest]) {
		return 0
	}
	return min(d.baseline.FirstSeen, d.rebalances[oldest].StartedAt)
}

func (q *inquiry) testBrokerRestart() outcome {
	stops := q.recentChanges(delta.BrokerShuttingDown, delta.BrokerFenced, delta.BrokerRestarted)
	for _, c := range append(stops, q.recentChanges(delta.BrokerUnfenced)...) {
		if !q.hasServed(c.Broker) {
			continue
		}
		switch b, exists := q.surroundings.image.Cluster().Broker(c.Broker); {
		case !exists || b.Fenced:
			return q.triggeredAt(c.at, fmt.Sprintf("broker %d went down", c.Broker),
				"Check that the clients can reach the other brokers, and that bootstrap.servers lists them. Then restart the affected consumers.")
		case c.Kind == delta.BrokerUnfenced:
			return q.triggeredAt(c.at, fmt.Sprintf("broker %d came online", c.Broker),
				"Check that the clients can reach "+q.describeListeners(c.Broker)+".")
		}
		return q.triggeredAt(c.at, fmt.Sprintf("broker %d went down, although it is back now", c.Broker), q.recoveryAdvice())
	}
	return q.noChange("No leader or coordinator of the group restarted when the problem began.")
}

// hasServed reports whether the affected partitions probably depended on a broker when the problem began. A broker that stops
// loses its leaderships, so the preferred leader counts too.
func (q *inquiry) hasServed(broker kafka.NodeID) bool {
	move := q.coordinatorMove()
	wasCoordinator := broker == q.Coordinator || move != nil && move.From == broker
	return wasCoordinator && len(q.healthy) == 0 ||
		slices.ContainsFunc(q.affected, func(p place) bool { return usuallyLeads(q.topics, p.Partition, broker) })
}

// coordinatorMove returns the change of the coordinator at the start of the problem, or nil.
func (q *inquiry) coordinatorMove() *history.Election {
	for i, e := range slices.Backward(q.elections) {
		isMove := e.From != kafka.NoNode && e.Leader != kafka.NoNode && e.From != e.Leader
		if isMove && q.earliest <= e.Image.AppendTime && e.Image.AppendTime <= q.latest {
			return &q.elections[i]
		}
	}
	return nil
}

func (q *inquiry) testCoordinatorMoved() outcome {
	if q.symptom == repeating {
		return q.testReloadedOffsets()
	}
	move := q.coordinatorMove()
	if move == nil || len(q.healthy) > 0 {
		return outcome{}
	}
	return q.triggeredAt(move.Image.AppendTime, fmt.Sprintf("its coordinator moved from broker %d to broker %d", move.From, move.Leader),
		q.recoveryAdvice()+" If only their commits fail, the restart repeats messages.")
}

// testReloadedOffsets tests whether a coordinator loaded the group just before a rewind. Loading is the only time when it can
// forget a commit.
func (q *inquiry) testReloadedOffsets() outcome {
	for _, e := range slices.Backward(q.elections) {
		isBefore := q.finding.Since-minute <= e.Image.AppendTime && e.Image.AppendTime <= q.finding.Since
		if isReload := e.Leader != kafka.NoNode && e.Epoch > 0; isBefore && isReload && q.finding.Kind == "offsetsRewound" {
			return q.triggeredAt(e.Image.AppendTime, fmt.Sprintf("broker %d had just loaded the group as its new coordinator", e.Leader),
				"Check that broker's log for errors while it loaded __consumer_offsets, and kraftside history for an unclean election.")
		}
	}
	return outcome{}
}

// mayBeUnloaded reports whether the coordinator has changed since the problem began, and has stored nothing for the group. A
// broker loads each __consumer_offsets partition separately, so its other groups prove nothing.
func (q *inquiry) mayBeUnloaded() bool {
	isAtOnset := func(e history.Election) bool {
		return e.Epoch > 0 && q.earliest <= e.Image.AppendTime && e.Image.AppendTime <= q.latest
	}
	if !slices.ContainsFunc(q.elections, isAtOnset) || len(q.healthy) > 0 {
		return false
	}
	elected := q.elections[len(q.elections)-1].Image.AppendTime
	return q.lastCommit()+q.clockBehind < elected && (len(q.rebalances) == 0 || q.rebalances[0].StartedAt < elected)
}

func (q *inquiry) recoveryAdvice() string {
	if !q.mayBeUnloaded() {
		return restartIfNotRecovered
	}
	return fmt.Sprintf("First run kafka-consumer-groups.sh --describe --group %s. If that fails, broker %d has not loaded the group, so "+
		"read its log and leave the consumers running. Otherwise, save the client's log and restart the consumers.",
		human.ShellWord(q.ID), q.Coordinator)
}

func (q *inquiry) testPartitionMoved() outcome {
	for _, c := range q.recentChanges(delta.ReplicasChanged, delta.LeaderUnclean, delta.LeaderEmptied) {
		if len(q.explainedBy(c, where(q.affected, func(p place) bool { return c.mayConcern(p.Partition) }))) > 0 {
			return q.triggeredAt(c.at, describeMove(c), restartIfNotRecovered)
		}
	}
	return outcome{}
}

// describeMove returns a clause for a reassignment or an election.
func describeMove(c change) string {
	if c.Kind == delta.ReplicasChanged {
		return human.Partition(c.Topic, c.Partition) + " was reassigned"
	}
	return human.Escape(c.Summary())
}

func (q *inquiry) testDeployment() outcome {
	if hasWorkedBefore := q.symptom == stalled || q.rates.capacity() == fell; !hasWorkedBefore || !q.beganWithOwners() {
		return outcome{}
	}
	return triggeredBy(namesOf(ownersOf(q.affected))+" joined", "")
}

// beganWithOwners reports whether the owners of all affected partitions joined when the problem began, and had predecessors.
func (q *inquiry) beganWithOwners() bool {
	owners := ownersOf(q.affected)
	// The oldest retained rebalance shows every member as new.
	hadMembers := len(q.rebalances) > 0 && q.rebalances[len(q.rebalances)-1].StartedAt < q.earliest
	return len(owners) > 0 && hadMembers && !slices.ContainsFunc(owners, func(m *groups.Member) bool {
		at := q.joinedAt(m.ID)
		hasAdvanced := q.symptom == stalled && slices.ContainsFunc(q.affected, func(p place) bool { return p.CommittedAt > at+minGrace })
		return at < q.earliest || at > q.latest || hasAdvanced
	})
}

func (q *inquiry) testNotResumed() outcome {
	if isPartial := len(q.healthy) > 0 && len(ownersOf(q.affected)) > 0; !isPartial || len(q.rebalances) < 2 || !q.hasSteadyMembers() {
		return outcome{}
	}
	// A later rebalance would have given the partitions another start. A member that timed out needs time to return.
	last := q.rebalances[0].StartedAt
	hasResumed := slices.ContainsFunc(q.affected, func(p place) bool { return p.CommittedAt > last+rebalanceSeenAfter })
	if hasResumed || last < q.earliest || last > q.latest+q.longestSession()+minGrace {
		return outcome{}
	}
	return triggeredBy("the group rebalanced", "Save the log of "+namesOf(ownersOf(q.affected))+
		", and restart it. If it stops at the same offset again, look for a poison pill there.")
}
