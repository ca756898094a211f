package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file answers whether the members are running, and how they last changed.

var joins = &question{currentState, func(q *inquiry) fact { return observedIf(!q.isSimple(), "") }}

var isClassic = &question{currentState, func(q *inquiry) fact { return observedIf(q.Type == groups.Classic, "") }}

var lacksMembers = &question{currentState, func(q *inquiry) fact {
	return observedIf(!q.isSimple() && (q.symptom == cannotJoin || q.ask(hasShrunk).is == isTrue), "A refused member leaves no record.")
}}

var subscribesToNothing = &question{currentState, func(q *inquiry) fact {
	if !q.matchesNoTopic() {
		return fact{}
	}
	return event("its subscription matches no topic", "")
}}

var membersFellSilent = &question{currentState, func(q *inquiry) fact {
	switch last, set := q.lastDeparture(), isolate(q, ownerID); {
	case q.symptom == cannotJoin && q.isShortLived():
		return refuted(ownersFailAtOnce)
	case q.symptom == cannotJoin && last.Stall() == departure.SessionTimeout:
		return fact{is: isTrue, isHint: true, text: "Its last member vanished without leaving the group."}
	case q.symptom == cannotJoin:
		return observedIf(last.Tied, "")
	case q.finding.rule.Overlaps == OpenRebalance:
		return observed("")
	case q.isShortLived(): // the question is why they die
		return refuted(ownersFailAtOnce)
	case len(set) > 0:
		f := observed("No partition of " + namesOf(ownersOf(set)) + " advances, but other members do.")
		f.isHint = isPattern(set, ownerID, q.onUnreachedLeaders(), isolate(q, topicOf))
		return f
	case q.hasSteadyMembers() && !slices.ContainsFunc(q.Members, q.isAlive):
		return observed("No member has provably been alive since the problem began.")
	}
	return fact{}
}}

var leftWhileCaughtUp = &question{currentState, func(q *inquiry) fact {
	// No timeout can expire this soon after a commit.
	last := q.lastDeparture()
	hasLeft := last.At > 0 && last.Stall() == 0 && !last.Tied && (last.Possible == departure.Left || last.At-q.clockBehind-q.lastCommit() < minGrace)
	wasCaughtUp := every(q.affected, func(p partition) bool { return p.State != lag.Stalled || q.lag.At-p.Age.Least > last.At-minGrace })
	if !hasLeft || !wasCaughtUp || len(q.Members) > 0 {
		return fact{}
	}
	return fact{is: isTrue, isHint: true, text: "Its last member probably left normally, while the group was caught up."}
}}

// Members that stay for long without progress may give up on a fault of their partitions.
var leftAtOnset = &question{currentState, func(q *inquiry) fact {
	last := q.lastDeparture()
	return observedIf(last.At <= q.onset.until+last.Timeout(departure.SessionTimeout), "")
}}

var beganWithOwners = &question{currentState, func(q *inquiry) fact {
	// The oldest retained rebalance shows every member as new.
	hadMembers := len(q.rebalances) > 0 && q.rebalances[len(q.rebalances)-1].StartedAt < q.onset.from
	isNew := func(m *groups.Member) bool {
		at := q.joinedAt(m.ID)
		hasAdvanced := slices.ContainsFunc(q.affected, func(p partition) bool { return p.CommittedAt > at+minGrace })
		return q.onset.has(at) && (q.symptom == slow && q.ask(consumptionFell).is == isTrue || q.symptom == stalled && !hasAdvanced)
	}
	if !hadMembers || !every(ownersOf(q.affected), isNew) {
		return fact{}
	}
	return q.trigger(q.now, namesOf(ownersOf(q.affected))+" joined")
}}

var beganWithRebalance = &question{currentState, func(q *inquiry) fact {
	if len(q.healthy) == 0 || len(ownersOf(q.affected)) == 0 || len(q.rebalances) < 2 || !q.hasSteadyMembers() {
		return fact{}
	}
	// A later rebalance would have given the partitions another start. A member that timed out needs time to return.
	last := q.rebalances[0].StartedAt
	hasResumed := slices.ContainsFunc(q.affected, func(p partition) bool { return p.CommittedAt > last+rebalanceSeenAfter })
	if hasResumed || last < q.onset.from || last > q.onset.until+q.longestSession()+minGrace {
		return fact{}
	}
	return q.trigger(last, "the group rebalanced")
}}

// deploymentGap is the longest time between the stop of a pod and the start of its replacement, in either order. It is four
// times the default termination grace period of Kubernetes, which leaves time to pull an image.
const deploymentGap = 2 * minute

var instanceReplaced = &question{currentState, func(q *inquiry) fact {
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
			return event("static member "+humanize.Name(old.InstanceID)+" was replaced by a member with another instance ID",
				humanize.Name(successor)+" arrived at about the time of its last commit.").
				noting("A static member does not leave when it stops, so it keeps its partitions until its session expires.").
				fixedBy(q.adviseOnReplacedInstance(old)).
				in(where(q.affected, func(p partition) bool { return p.owner == old && q.symptom == stalled }))
		}
	}
	return fact{}
}}

// adviseOnReplacedInstance suggests waiting only while the old member's session is known to have time left.
func (q *inquiry) adviseOnReplacedInstance(old *groups.Member) string {
	remove := "Remove the old member with the Admin API's removeMembersFromConsumerGroup"
	if q.now-q.lastCommitOf(old) < q.sessionOf(old) {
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
	session, since := q.sessionOf(m), q.onset.until
	outlivedSession := session > 0 && q.now-max(since, q.joinedAt(m.ID)) > session && (q.Rebalancing == nil || q.Type != groups.Classic) && !q.mayBeUnloaded()
	return since > 0 && (outlivedSession || q.lastCommitOf(m) > since)
}
