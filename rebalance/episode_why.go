package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
)

// firstCause returns a description of the primary cause of the episode's first rebalance, and of its most important
// consequence. The parameter all holds the group's rebalances, newest first.
func (e *Episode) firstCause(all []*Rebalance) string {
	r := e.Rebalances[0]
	c := &r.Causes[0]
	subject := r.member(c.Member)
	holder, waited := r.slowestRevoker()
	names := sentence.MembersInBrief(subject.Identity(), holder.Identity())
	cause := r.briefCause(c, names[0], all)
	switch shutDown := r.breaksTopology() && e.Rebalances[len(e.Rebalances)-1].emptiesGroup(); {
	case shutDown && c.Kind == TopologyValidated:
		return sentence.TopologyBroken("")
	case shutDown:
		return sentence.TopologyBroken(cause)
	case waited > 0:
		return sentence.SlowToRevoke(cause, names[1], waited)
	}
	return cause
}

// briefCause returns a short clause that describes c without member IDs. member is the name of the group member that c
// concerns. If c's summary is already a short clause, briefCause returns the summary unchanged.
func (r *Rebalance) briefCause(c *Cause, member string, all []*Rebalance) string {
	classic := r.Type == groups.Classic
	switch {
	case c.Kind == MemberJoined:
		if away, known := r.timeAway(r.member(c.Member), all); known {
			return sentence.MemberRejoined(member, sentence.Rejoin{AwayMs: away})
		}
		return sentence.MemberJoined(member)
	case c.Kind == MemberLeft && r.holdsTasksOf(r.member(c.Member)):
		return sentence.BriefWorkerLeft(member)
	case c.Kind == MemberLeft && classic: // for other group types, only the summary says if a timeout is ruled out
		return sentence.MemberLeftOrTimedOut(member)
	case c.CoordinatorChange() != "":
		return sentence.MemberTimedOutAfter(member, c.CoordinatorChange())
	case c.Kind == memberRackChanged:
		return sentence.MemberChangedRack(member)
	case c.Kind == MemberTimedOut:
		return sentence.MemberTimedOut(member)
	case c.Kind == SubscriptionChanged && c.citesMetadata(): // see settlement.patterns
		return sentence.PatternMatched(member, added(c))
	case c.Kind == SubscriptionChanged:
		return sentence.MemberResubscribed(member)
	case c.Kind == RegexChanged:
		return sentence.MemberChangedRegex(member)
	case c.Kind == StreamsMemberChanged && classic:
		return sentence.BriefStreamsUpgraded(member)
	case c.Kind == StreamsMemberChanged:
		return sentence.StreamsMemberUpdated(member, nil)
	case c.Kind == ClassicRebalance:
		return sentence.BriefRebalanceRequested
	case c.endsConnectDelay():
		return sentence.BriefDelayedTasks
	case c.Kind == FollowUp && (r.Continues > 0 || r.Polled != nil):
		return sentence.BriefHandover
	case c.Kind == FollowUp:
		return sentence.BriefLateTopics
	}
	return c.Summary
}

func (c *Cause) citesMetadata() bool {
	return slices.ContainsFunc(c.Evidence, func(e Evidence) bool { return e.Log == MetadataLog })
}

// endsConnectDelay reports whether the cause is Kafka Connect reassigning the tasks that it had reserved for a departed
// worker. This cause is recognizable as the only FollowUp cause whose Advice is set.
func (c *Cause) endsConnectDelay() bool { return c.Kind == FollowUp && c.Advice != "" }

// member returns the member with the given ID. If the rebalance has no such member, only the ID is set.
func (r *Rebalance) member(id string) *Member {
	if i, there := r.findMember(id); there {
		return &r.Members[i]
	}
	return &Member{MemberID: id}
}

// Identity returns the IDs and the host by which sentences name the member.
func (m *Member) Identity() sentence.GroupMember {
	return sentence.GroupMember{ID: m.MemberID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
}

// timeAway returns how long joining member m was out of the group before rebalance r, in milliseconds. It looks for m's
// last departure in the given rebalances of the group, which are ordered newest first. known is false if no departure
// is found.
func (r *Rebalance) timeAway(m *Member, all []*Rebalance) (ms int64, known bool) {
	left := func(o Member) bool {
		return o.Left && (o.MemberID == m.MemberID || o.InstanceID != "" && o.InstanceID == m.InstanceID)
	}
	for _, earlier := range all[slices.Index(all, r)+1:] {
		if slices.ContainsFunc(earlier.Members, left) {
			return r.StartedAt - earlier.StartedAt, earlier.StartedAt <= r.StartedAt
		}
	}
	return 0, false
}

// holdsTasksOf reports whether Kafka Connect left tasks of a departed worker unassigned.
func (r *Rebalance) holdsTasksOf(worker *Member) bool {
	if r.ProtocolType != "connect" || !r.Unfinished {
		return false
	}
	held := worker.Before
	for i := range r.Members {
		held = outside(held, setOf(r.Members[i].After))
	}
	return len(held) > 0
}

// slowestRevoker returns the member that kept other members waiting longest for it to revoke partitions, and the wait
// in milliseconds. If every wait was shorter than longWait, it returns an empty member and 0.
func (r *Rebalance) slowestRevoker() (*Member, int64) {
	var last *Member
	for i := range r.Members {
		if m := &r.Members[i]; len(m.WaitedFor) > 0 && (last == nil || m.ReconciledAt > last.ReconciledAt) {
			last = m
		}
	}
	if r.Type != groups.Classic && r.Polled == nil && last != nil && last.ReconciledAt-r.StartedAt >= longWait {
		if i, there := r.findMember(last.WaitedFor[0].MemberID); there {
			return &r.Members[i], last.ReconciledAt - r.StartedAt
		}
	}
	return new(Member), 0
}

// longWait is the minimum time, in milliseconds, that a member must delay a rebalance to be named in the episode's
// description. Members learn of a rebalance with their next heartbeat, by default within 5 s.
const longWait = 6000
