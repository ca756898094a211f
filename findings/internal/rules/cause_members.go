package rules

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = defineCause(cause{
	Name: "staleInstance", Title: "a replaced static member", Origin: inGroup, Rank: 80, Symptoms: symptoms{stalled, rebalancing},
	Evidence: "A static member stopped committing at about the time when a member with a new `group.instance.id` arrived, and its " +
		"session has not expired. In a classic group, its last commit must precede the rebalance by more than 2 s.",
	Confirm: "Check whether a process with the member's group.instance.id is still running.",
	Test:    (*inquiry).testStaleInstance,
})

var _ = defineCause(cause{
	Name: "hostStopped", Title: "a failed host or rack", Origin: inGroup, Rank: 85, Symptoms: symptoms{stalled},
	Evidence: "All members on one host or in one rack have stopped, there are at least two, and members elsewhere advance.",
	Confirm:  "Check the host of the stalled partitions' owners.",
	Test:     (*inquiry).testHostStopped,
})

var _ = defineCause(cause{
	Name: "memberStopped", Title: "a dead or hung member", Origin: inGroup, Rank: 90, Symptoms: symptoms{stalled, rebalancing},
	Evidence: "One member is stalled in all of its partitions, there are at least two, and other members advance. A member that " +
		"outlasts its session timeout is hung. Until then it may be dead.",
	Confirm: "Check that the partition's owner is running, and take a thread dump.",
	Test:    (*inquiry).testMemberStopped,
})

var _ = defineCause(cause{
	Name: "topicStopped", Title: "a paused or blocked topic", Origin: inGroup, Rank: 100, Symptoms: symptoms{stalled},
	Evidence: "The group is stalled in all partitions of a topic, there are at least two, and the same members advance in other topics.",
	Confirm:  "Check the listener or handler of the stalled topic.",
	Test:     (*inquiry).testTopicStopped,
})

// recentMembers returns the group's members or, if it has none, its last members.
func (q *inquiry) recentMembers() (all []sentence.GroupMember) {
	_, all = describeMembers(q.Members)
	for _, r := range q.rebalances {
		if len(all) > 0 && r.StartedAt < q.earliest {
			break
		}
		for i := range r.Members {
			if r.Members[i].Left {
				all = append(all, r.Members[i].Identity())
			}
		}
	}
	return all
}

// lastJoin returns when a member last joined the group, or 0 if that is unknown.
func (d *diagnosis) lastJoin() int64 {
	for _, r := range d.rebalances {
		if slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Joined }) {
			return r.StartedAt
		}
	}
	return 0
}

func ownersOf(list []place) (owners []*groups.Member) {
	for _, p := range list {
		if p.owner != nil && !slices.Contains(owners, p.owner) {
			owners = append(owners, p.owner)
		}
	}
	return owners
}

func namesOf(members []*groups.Member) string {
	_, identities := describeMembers(members)
	return someMembers(identities)
}

// silentMembers returns the members that own partitions, but have committed nothing since a classic rebalance began.
func (d *diagnosis) silentMembers(r *pipeline.Rebalancing) []*groups.Member {
	return slices.DeleteFunc(slices.Clone(d.Members), func(m *groups.Member) bool {
		isKnown := slices.ContainsFunc(r.Members, func(j pipeline.Joining) bool { return j.MemberID == m.ID })
		last := d.lastCommitOf(m)
		return !isKnown || last == 0 || last >= r.Since-rebalanceSeenAfter
	})
}

// rebalanceSeenAfter is how long after its start a classic rebalance is seen, because coordinators are polled.
const rebalanceSeenAfter = 2 * second

// deploymentGap is the longest time between the stop of a pod and the start of its replacement, in either order.
const deploymentGap = 2 * minute

func (q *inquiry) testStaleInstance() outcome {
	if !slices.ContainsFunc(q.Members, func(m *groups.Member) bool { return m.InstanceID != "" }) {
		return outcome{}
	}
	stopped := ownersOf(q.byOwner())
	if q.Rebalancing != nil {
		stopped = q.silentMembers(q.Rebalancing)
	} else if len(q.healthy) == 0 {
		stopped = ownersOf(q.affected)
	}
	for _, old := range stopped {
		successor := q.newInstanceAround(q.lastCommitOf(old), q.joinedAt(old.ID))
		if old.InstanceID == "" || successor == "" || q.isAlive(old) {
			continue
		}
		wait := "its session timeout"
		if session := q.sessionOf(old); session > 0 {
			wait += " of " + human.Millis(session)
		}
		return supported(fmt.Sprintf("static member %s was replaced by a member with another instance ID", human.Name(old.InstanceID)),
			fmt.Sprintf("%s arrived at about the time of its last commit. A static member does not leave when it stops, so it keeps its "+
				"partitions for %s.", human.Name(successor), wait),
			"Remove the old member with the Admin API's removeMembersFromConsumerGroup, or wait for the timeout. Use instance IDs that "+
				"survive a deployment, such as a StatefulSet's pod names, or unset group.instance.id.").
			in(where(q.affected, func(p place) bool { return p.owner == old && q.symptom == stalled }))
	}
	if len(stopped) > 0 && slices.ContainsFunc(stopped, func(m *groups.Member) bool { return !q.isAlive(m) }) {
		return cannotTell("A member may have stopped, but no member with a new instance ID arrived at that time.")
	}
	return cannotTell("No static member is known to have stopped.")
}

// newInstanceAround returns the ID of a static member that first joined near the given time, and not together with a member that
// joined at oldJoin. It returns "" if there is none.
func (q *inquiry) newInstanceAround(at, oldJoin int64) string {
	isNear := func(joined int64) bool { return joined > oldJoin+minute && max(joined-at, at-joined) <= deploymentGap }
	isMember := func(instance string) bool {
		return slices.ContainsFunc(q.Members, func(m *groups.Member) bool { return m.InstanceID == instance })
	}
	if r := q.Rebalancing; r != nil && isNear(r.Since) {
		for _, j := range r.Members {
			if j.InstanceID != "" && !isMember(j.InstanceID) {
				return j.InstanceID
			}
		}
	}
	firstJoin := make(map[string]int64)
	for _, r := range q.rebalances {
		for i := range r.Members {
			if m := &r.Members[i]; m.InstanceID != "" {
				if firstJoin[m.InstanceID] = 0; m.Joined {
					firstJoin[m.InstanceID] = r.StartedAt
				}
			}
		}
	}
	for _, m := range q.Members {
		if isNear(firstJoin[m.InstanceID]) {
			return m.InstanceID
		}
	}
	return ""
}

func (q *inquiry) testHostStopped() outcome {
	if len(q.Members) < 2 || len(q.affected) == 0 || q.Type == groups.Share {
		return outcome{}
	}
	for _, attribute := range []struct {
		of    func(place) string
		where string
	}{{hostOf, "on host "}, {rackOf, "in rack "}} {
		set := isolate(q, attribute.of, "")
		values, owners := distinct(set, attribute.of), ownersOf(set)
		if len(values) == 1 && len(owners) > 1 && isPattern(set, attribute.of, q.byUnreachedLeader(), q.byTopic()) {
			location := attribute.where + human.Name(human.Host(values[0]))
			return supported("all of its members "+location+" have stopped", q.describeLiveness(owners),
				"Check what those members share there, such as CPU, memory, disk or network, and move them elsewhere.").in(set).sharedAs(location)
		}
	}
	isOnWorkingHost := func(p place) bool {
		return slices.ContainsFunc(q.healthy, func(h place) bool { return hostOf(h) == hostOf(p) })
	}
	if len(where(q.affected, isOnWorkingHost)) == len(q.affected) {
		return ruledOut("Members on the same hosts advance.")
	}
	return cannotTell("The stalled members do not differ from others by their host or rack alone.")
}

// describeLiveness says whether members that have stopped are still running.
func (q *inquiry) describeLiveness(members []*groups.Member) string {
	m := members[0]
	const others = "Other members advance. "
	switch session := q.sessionOf(m); {
	case q.isAlive(m):
		return others + "Heartbeats still arrive, so the process is running, but is blocked or has stopped fetching."
	case session > 0:
		return others + "The process may be dead or hung. The coordinator removes a dead member only after its session timeout of " +
			human.Millis(session) + "."
	}
	return others + "The process may be dead or hung."
}

func (q *inquiry) testMemberStopped() outcome {
	if q.symptom == rebalancing {
		return q.testMemberHoldsRebalance()
	}
	set := q.byOwner()
	owners := ownersOf(set)
	switch {
	case len(ownersOf(q.affected)) == 0:
		return outcome{}
	case len(q.healthy) > 0 && len(set) == 0:
		return ruledOut("The owners of the stalled partitions advance in other partitions.")
	case isPattern(set, ownerID, q.byUnreachedLeader(), q.byTopic()):
		remedy := "Take a thread dump of that member to see what blocks it, and then restart it."
		if !q.isAlive(owners[0]) {
			remedy = "Check whether that process is running. If it is, take a thread dump and restart it. If not, start it again or " +
				"lower the session timeout, so that other members take over sooner."
		}
		return supported(namesOf(owners)+" stopped consuming", q.describeLiveness(owners), remedy).in(set)
	case len(set) > 0:
		return suspect("No partition of " + namesOf(owners) + " advances, but that may be chance.")
	case !slices.ContainsFunc(ownersOf(q.affected), q.isAlive):
		return suspect("No member has provably been alive since the problem began.")
	}
	return outcome{} // all members are affected, which the cause application covers
}

func (q *inquiry) testMemberHoldsRebalance() outcome {
	switch r := q.Rebalancing; {
	case q.finding.rule.Subject != OpenRebalance:
		return outcome{}
	case r == nil:
		return alreadyNamed("A member has not revoked its partitions.")
	case r.State != groups.PreparingRebalance || r.Restarts > 1:
		return cannotTell("All members have rejoined at least once.")
	}
	return suspect("The coordinator does not report which members have rejoined.")
}

func (q *inquiry) testTopicStopped() outcome {
	set := q.byTopic()
	topics := distinct(set, topicOf)
	switch {
	case len(set) == 0:
		return outcome{}
	case !isPattern(set, topicOf, q.byUnreachedLeader(), q.byOwner()) || !q.mayBlameHandler():
		return suspect("No partition of " + human.And(human.Limit(human.Names(topics), maxInSummary)) + " advances, but other topics do.")
	}
	return supported("the application has paused "+human.And(human.Limit(human.Names(topics), maxInSummary))+", or its handler for it is blocked",
		"The same members advance in other topics.",
		"Check the application's listener for that topic, and whatever it writes to.").in(set)
}
