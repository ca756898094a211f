package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// firstCause returns a description of the primary cause of the episode's first rebalance, and of its most important
// consequence. The parameter all holds the group's rebalances, newest first.
func (e *Episode) firstCause(all []*Rebalance) string {
	r := e.Rebalances[0]
	c := &r.Causes[0]
	subject := r.member(c.Member)
	holder, revocationMs := r.slowestRevoker()
	names := wording.MembersInBrief(subject.Identity(), holder.Identity())
	cause := r.briefCause(c, names[0], all)
	switch shutDown := r.breaksTopology() && e.Rebalances[len(e.Rebalances)-1].emptiesGroup(); {
	case shutDown && c.Kind == TopologyValidated:
		return wording.TopologyBroken("")
	case shutDown:
		return wording.TopologyBroken(cause)
	case revocationMs > 0:
		return wording.SlowToRevoke(cause, names[1], revocationMs)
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
			return wording.MemberRejoined(member, wording.Rejoin{AwayMs: away})
		}
		return wording.MemberJoined(member)
	case c.Kind == MemberLeft && r.member(c.Member).departed == wording.ClosedConsumer:
		return wording.MemberWasStopped(member)
	case r.member(c.Member).departed != 0 && c.Kind != ClassicRebalance && !c.followsFailover():
		return wording.MemberDeparted(member, r.member(c.Member).departed)
	case c.Kind == ClassicRebalance && c.Confidence == Certain:
		return wording.MemberRequestedRebalance(member, "")
	case c.Kind == MemberLeft && r.holdsTasksOf(r.member(c.Member)):
		return wording.BriefWorkerLeft(member)
	case c.Kind == MemberLeft && classic: // for other group types, only the summary says if a timeout is ruled out
		return wording.MemberLeftOrTimedOut(member)
	case c.followsFailover():
		return wording.MemberTimedOutAfter(member, c.CoordinatorChange())
	case c.Kind == memberRackChanged:
		return wording.MemberChangedRack(member)
	case c.Kind == MemberTimedOut:
		return wording.MemberTimedOut(member)
	case c.Kind == SubscriptionChanged && c.citesMetadata(): // see settlement.patterns
		return wording.PatternMatched(member, added(c))
	case c.Kind == SubscriptionChanged:
		return wording.MemberResubscribed(member)
	case c.Kind == RegexChanged:
		return wording.MemberChangedRegex(member)
	case c.Kind == StreamsMemberChanged && classic:
		return wording.BriefStreamsUpgraded(member)
	case c.Kind == StreamsMemberChanged:
		return wording.StreamsMemberUpdated(member, nil)
	case c.Kind == ClassicRebalance:
		return wording.BriefRebalanceRequested
	case c.EndsConnectDelay:
		return wording.BriefDelayedTasks
	case c.Kind == FollowUp && (r.Continues > 0 || r.Polled != nil):
		return wording.BriefHandover
	case c.Kind == FollowUp:
		return wording.BriefLateTopics
	}
	return c.Summary
}

func (c *Cause) citesMetadata() bool {
	return slices.ContainsFunc(c.Evidence, func(e Evidence) bool { return e.Log == MetadataLog })
}

// member returns the member with the given ID. If the rebalance has no such member, only the ID is set.
func (r *Rebalance) member(id string) *Member {
	if i, there := r.findMember(id); there {
		return &r.Members[i]
	}
	return &Member{MemberID: id}
}

// Identity returns the IDs and the host by which sentences name the member.
func (m *Member) Identity() wording.GroupMember {
	return wording.GroupMember{ID: m.MemberID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
}

// timeAway returns how long joining member m was out of the group before rebalance r, in milliseconds. It looks for m's
// last departure in the given rebalances of the group, which are ordered newest first. known is false if no departure
// is found.
func (r *Rebalance) timeAway(m *Member, all []*Rebalance) (ms int64, known bool) {
	left := func(o Member) bool {
		return o.Left && departure.Compare(o.Identity(), m.Identity()) >= departure.SameInstance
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

// slowestRevoker returns the member that took longest to revoke partitions that another member was waiting for, and that
// duration in milliseconds. If no revocation is known to have taken longWait, it returns an empty member and 0.
func (r *Rebalance) slowestRevoker() (slowest *Member, longest int64) {
	slowest = new(Member)
	if r.Type == groups.Classic || r.Polled != nil {
		return slowest, 0 // neither shows when a member finished revoking
	}
	for i := range r.Members {
		for _, w := range r.Members[i].WaitedFor {
			holder := r.member(w.MemberID)
			if ms := r.revocationTime(holder, w.Partitions); ms >= longWait && ms > longest {
				slowest, longest = holder, ms
			}
		}
	}
	return slowest, longest
}

// revocationTime returns the time in milliseconds from the coordinator's request that m revoke the given partitions until
// m's acknowledgment, or 0 if it is unknown. It excludes m's wait for the heartbeat that delivers the request, and the
// new owner's wait for the heartbeat that assigns the partitions.
func (r *Rebalance) revocationTime(m *Member, partitions []groups.TopicPartitions) int64 {
	if m.ReconciledAt == 0 || len(m.WaitedFor) > 0 {
		return 0 // m has not finished, or ReconciledAt includes its own wait for another member
	}
	if m.ReconciledAt-r.StartedAt < longWait {
		return 0 // m did not delay this rebalance, even if it was asked in an earlier one
	}
	revoked, requestedAt := setOf(partitions), int64(0)
	for i := range r.Pauses {
		if p := &r.Pauses[i]; p.Reason == PauseRevoked && p.From <= m.ReconciledAt && revoked.hasAny(p.Partitions) {
			requestedAt = max(requestedAt, p.From)
		}
	}
	if requestedAt == 0 {
		return 0
	}
	return m.ReconciledAt - requestedAt
}

// longWait is the minimum time, in milliseconds, that a member must delay a rebalance to be named in the episode's
// description. A member may respond only with its next heartbeat, by default within 5 s.
const longWait = 6000
