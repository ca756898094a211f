package group

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file answers whether the members are running, and how they last changed.

var joins = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact { return infer.ObservedIf(!q.isSimple(), "") })

var isClassic = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact { return infer.ObservedIf(q.Type == groups.Classic, "") })

var lacksMembers = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.ObservedIf(!q.isSimple() && (q.Symptom == cannotJoin || q.Ask(hasShrunk).Is == infer.True), "A refused member leaves no record.")
})

var subscribesToNothing = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if !q.matchesNoTopic() {
		return fact{}
	}
	return infer.Recorded("its subscription matches no topic", "")
})

var membersFellSilent = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	switch last, set := q.lastDeparture(), isolate(q, ownerID); {
	case q.Symptom == cannotJoin && q.isShortLived():
		return infer.Refuted(ownersFailAtOnce)
	case q.Symptom == cannotJoin && last.Stall() == departure.SessionTimeout:
		return fact{Is: infer.True, IsHint: true, Text: "Its last member vanished without leaving the group."}
	case q.Symptom == cannotJoin:
		return infer.ObservedIf(last.Tied, "")
	case q.Finding.Kind == RebalanceWaiting:
		return infer.Observed("")
	case q.isShortLived(): // the question is why they die
		return infer.Refuted(ownersFailAtOnce)
	case len(set) > 0:
		f := infer.Observed("No partition of " + namesOf(ownersOf(set)) + " advances, but other members do.")
		f.IsHint = isPattern(set, ownerID, q.onUnreachedLeaders(), isolate(q, topicOf))
		return f
	case q.hasSteadyMembers() && !slices.ContainsFunc(q.Members, q.isAlive):
		return infer.Observed("No member has provably been alive since the problem began.")
	}
	return fact{}
})

var leftWhileCaughtUp = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	// No timeout can expire this soon after a commit.
	last := q.lastDeparture()
	hasLeft := last.At > 0 && last.Stall() == 0 && !last.Tied &&
		(last.Possible == departure.Left || last.At-q.clockBehind-q.lastCommit() < engine.MinGrace)
	wasCaughtUp := engine.Every(q.affected, func(p partition) bool {
		return p.State != lag.Stalled || q.lag.At-p.Age.Least > last.At-engine.MinGrace
	})
	if !hasLeft || !wasCaughtUp || len(q.Members) > 0 {
		return fact{}
	}
	return fact{Is: infer.True, IsHint: true, Text: "Its last member left without timing out, while the group was caught up."}
})

// Members that stay for long without progress may give up on a fault of their partitions.
var leftAtOnset = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	last := q.lastDeparture()
	return infer.ObservedIf(last.At <= q.Onset.Until+last.Timeout(departure.SessionTimeout), "")
})

var beganWithOwners = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	// The oldest retained rebalance shows every member as new.
	hadMembers := len(q.rebalances) > 0 && q.rebalances[len(q.rebalances)-1].StartedAt < q.Onset.From
	isNew := func(m *groups.Member) bool {
		at := q.joinedAt(m.ID)
		hasAdvanced := slices.ContainsFunc(q.affected, func(p partition) bool { return p.CommittedAt > at+engine.MinGrace })
		neverAdvanced := q.Symptom == stalled && !hasAdvanced
		return q.Onset.Has(at) && (neverAdvanced || q.Symptom == slow && q.Ask(consumptionFell).Is == infer.True)
	}
	if !hadMembers || !engine.Every(ownersOf(q.affected), isNew) {
		return fact{}
	}
	return q.trigger(q.Now, namesOf(ownersOf(q.affected))+" joined")
})

var beganWithRebalance = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if len(q.healthy) == 0 || len(ownersOf(q.affected)) == 0 || len(q.rebalances) < 2 || !q.hasSteadyMembers() {
		return fact{}
	}
	// A later rebalance would have given the partitions another start. A member that timed out needs time to return.
	last := q.rebalances[0].StartedAt
	hasResumed := slices.ContainsFunc(q.affected, func(p partition) bool { return p.CommittedAt > last+rebalanceSeenAfter })
	if hasResumed || last < q.Onset.From || last > q.Onset.Until+q.longestSession()+engine.MinGrace {
		return fact{}
	}
	return q.trigger(last, "the group rebalanced")
})

// deploymentGap is the longest time between the stop of a pod and the start of its replacement, in either order. It is four
// times the default termination grace period of Kubernetes, which leaves time to pull an image.
const deploymentGap = 2 * minute

var instanceReplaced = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	stopped := ownersOf(q.affected)
	if q.Rebalancing != nil {
		stopped = q.silentMembers(q.Rebalancing)
	} else if len(q.healthy) > 0 {
		stopped = ownersOf(isolate(q, ownerID))
	}
	for _, old := range stopped {
		if old.InstanceID == "" || q.isAlive(old) {
			continue
		}
		if successor := q.newInstanceAround(q.lastCommitOf(old), q.joinedAt(old.ID)); successor != "" {
			return infer.Recorded("static member "+humanize.Name(old.InstanceID)+" was replaced by a member with another instance ID",
				humanize.Name(successor)+" arrived at about the time of its last commit.").
				Noting("A static member does not leave when it stops, so it keeps its partitions until its session expires.").
				FixedBy(q.adviseOnReplacedInstance(old)).
				In(partitionsOf(where(q.affected, func(p partition) bool { return p.owner == old && q.Symptom == stalled })))
		}
	}
	return fact{}
})

// adviseOnReplacedInstance suggests waiting only while the old member's session is known to have time left.
func (q *inquiry) adviseOnReplacedInstance(old *groups.Member) string {
	remove := "Remove the old member with the Admin API's removeMembersFromConsumerGroup"
	if q.Now-q.lastCommitOf(old) < q.sessionOf(old) {
		remove += ", or wait for the timeout"
	}
	return remove + ". Use instance IDs that survive a deployment, such as a StatefulSet's pod names, or unset group.instance.id."
}

// newInstanceAround returns the ID of a static member that first joined near the given time, and not in the same deployment as a
// member that joined at oldJoin. It returns "" if there is none.
func (q *inquiry) newInstanceAround(at, oldJoin int64) string {
	firstJoin := make(map[string]int64)
	for i := 0; q.Rebalancing != nil && i < len(q.Rebalancing.Members); i++ {
		firstJoin[q.Rebalancing.Members[i].InstanceID] = q.Rebalancing.Since
	}
	for _, m := range q.Members {
		firstJoin[m.InstanceID] = 0
	}
	for _, r := range q.rebalances {
		for _, m := range r.Members {
			if _, isCurrent := firstJoin[m.InstanceID]; isCurrent {
				firstJoin[m.InstanceID] = map[bool]int64{true: r.StartedAt}[m.Joined]
			}
		}
	}
	successor := ""
	for id, joined := range firstJoin {
		if joined > oldJoin+deploymentGap && max(joined-at, at-joined) <= deploymentGap {
			successor = max(successor, id)
		}
	}
	return successor
}

// isAlive reports whether a member has provably been in contact with the coordinator since the symptom began. Otherwise its
// session would have expired. A classic group's record does not show that while it rebalances.
func (q *inquiry) isAlive(m *groups.Member) bool {
	session, since := q.sessionOf(m), q.Onset.Until
	outlivedSession := session > 0 && q.Now-max(since, q.joinedAt(m.ID)) > session &&
		(q.Rebalancing == nil || q.Type != groups.Classic) && !q.mayBeUnloaded()
	return since > 0 && (outlivedSession || q.lastCommitOf(m) > since)
}
