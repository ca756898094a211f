package rebalance

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// This file collects the evidence about the members that an epoch bump removed, and turns the result of
// departure.Explain into causes.

// departed holds the evidence about a removed member that is stored until the causes of its rebalance are final.
type departed struct {
	Member string `cbor:"Member"` // member ID
	Name   string `cbor:"Name"`   // short name, because Episode.Why may quote the summary
	Epoch  int32  `cbor:"Epoch"`
	// RebalanceTimeout is the member's rebalance timeout in milliseconds, or 0 if it has none.
	RebalanceTimeout int64      `cbor:"RebalanceTimeout"`
	Proof            []Evidence `cbor:"Proof"`
	// Alive is the last time at which a record proves that the member was alive, or 0 if none does.
	Alive int64 `cbor:"Alive"`
	// Committed equals Alive if that record is a commit, and is 0 otherwise.
	Committed int64 `cbor:"Committed"`
	// Since is the start time of the rebalance in which the member still had partitions to revoke, or 0 if there was
	// none.
	Since int64 `cbor:"Since"`
	// Session is the member's session timeout in milliseconds, or 0 if the group's timeout applies.
	Session int64  `cbor:"Session"`
	Key     string `cbor:"Key"` // config name of the group's session timeout
	Group   string `cbor:"Group"`
}

// departed collects what is known about a removed member.
func (x *extractor) departed(m *groups.Member, proof []Evidence) departed {
	d := departed{
		Member: m.ID, Name: x.briefName(m), Epoch: m.Epoch,
		RebalanceTimeout: int64(m.RebalanceTimeoutMs), Proof: proof, Session: int64(m.SessionTimeoutMs),
		Group: x.op.group, Key: x.op.after.Type.String() + ".session.timeout.ms",
	}
	alive := func(at int64) {
		if at <= x.op.timestamp { // a later time is from another coordinator whose clock was ahead
			d.Alive = max(d.Alive, at)
		}
	}
	for _, r := range x.track.rebalances {
		i, found := r.findMember(m.ID)
		if !found || r.RecordsMissing {
			continue
		}
		alive(r.Members[i].ReconciledAt)
		// The coordinator checks for changes only on a heartbeat, so a bump of a single-member group proves that the
		// member was alive.
		if r.Members[i].Joined || len(r.Members) == 1 {
			alive(r.StartedAt)
		}
	}
	revoking := m.State == groups.MemberUnrevokedPartitions || m.State == groups.MemberUnrevokedTasks
	if last := x.track.inProgress(); revoking && last != nil {
		d.Since = last.StartedAt
	}
	d.Committed = x.lastRead(m, d.Alive).commit
	d.Alive = max(d.Alive, d.Committed)
	return d
}

// evidence returns what the group's records show about a member that the bump removed. It assumes Kafka's default if the
// member has no session timeout of its own.
func (b *bump) evidence(d *departed) departure.Evidence {
	e := departure.Evidence{
		Member: wording.GroupMember{ID: d.Member}, At: b.time, RebalanceTimeout: d.RebalanceTimeout,
		Session: wording.SessionTimeout{Ms: cmp.Or(d.Session, brokerconfig.DefaultSessionTimeout), Known: d.Session > 0},
		Commit:  d.Committed, RevokingSince: d.Since, StaticAway: d.Epoch == staticAway, WithOthers: len(b.Departures) > 1,
	}
	if d.Committed == 0 {
		e.Heartbeat = d.Alive
	}
	if i := b.track.index(b.id); i >= 0 {
		e.Member.InstanceID = b.track.rebalances[i].member(d.Member).InstanceID
	}
	return e
}

// classicEvidence returns what the group's records show about a member that is missing from a new classic generation.
func (x *extractor) classicEvidence(m *groups.Member, last lastRead) departure.Evidence {
	e := x.activity(m, last)
	e.Classic, e.Generations = true, int64(x.n.Epoch-x.n.PreviousEpoch)
	e.NoPollInterval = !x.op.before.Clients(m).Identify().Any(clients.SendsPollInterval)
	e.Superseded = slices.ContainsFunc(x.diff.joined, func(successor *groups.Member) bool {
		return departure.Compare(e.Member, identityOf(successor)) >= departure.SameClientOnHost
	})
	return e
}

// departures adds a cause for each member that left a non-classic group. The decision waits for the metadata log, which
// holds the coordinator changes and may hold the group's session timeout.
func (s *settlement) departures() {
	for i := range s.b.Departures {
		// Half of the usual skew is enough here, because only the controllers' clocks are involved.
		if !s.force && !s.e.passed(s.waitingAt()-Skew/2) {
			s.open = true
			return
		}
		m := &s.b.Departures[i]
		e := s.b.evidence(m)
		if !e.Session.Known {
			configs := brokerconfig.Configs{Log: s.e.past.AsOf(s.waitingAt()).Configs(), Told: s.e.brokerConfigs}
			if ms, known := configs.Group(s.coordinator(), m.Group, m.Key); known {
				e.Session = wording.SessionTimeout{Ms: ms, Known: true}
			}
		}
		d, failover := s.explainDeparture(e)
		if d.Stall() != 0 || d.Tied {
			s.timeouts = append(s.timeouts, d)
		}
		c := Cause{Kind: MemberLeft, Confidence: Likely, Member: m.Member, Partition: -1, Evidence: m.Proof}
		clue, elapsed := clueOf(&d)
		c.Reason = wording.DepartureReason(wording.Departure{
			MemberID: m.Member, Clue: clue, Removed: len(s.b.Departures), ElapsedMs: elapsed,
			RebalanceTimeoutMs: d.RebalanceTimeout, Session: d.Session,
		})
		switch {
		case failover != nil:
			c.Kind, c.Trigger, c.Summary = MemberTimedOut, failover, wording.MemberTimedOutAfter(m.Name, failover.Summary)
		case wasRemoved(&d):
			c.Kind, c.Summary = MemberTimedOut, wording.MemberTimedOut(m.Name)
		case d.Possible.Has(departure.SessionTimeout):
			c.Summary = wording.MemberLeftOrTimedOut(m.Name)
		default:
			c.Summary = wording.MemberLeft(m.Name)
		}
		s.causes = append(s.causes, c)
	}
}

// wasRemoved reports whether the coordinator most likely removed the member. After a poll timeout, a dynamic member leaves by itself.
func wasRemoved(d *departure.Departure) bool {
	return d.Likely.Has(departure.SessionTimeout|departure.RevokeTimeout) || d.Stall() != 0 && d.IsStatic()
}

// clueOf returns the evidence that decided a departure's cause, and the duration in milliseconds that it refers to.
func clueOf(d *departure.Departure) (wording.DepartureClue, int64) {
	silent := d.At - d.LastSeen()
	switch {
	case d.WithOthers:
		return wording.ClueRemovedTogether, 0
	case d.Likely.Has(departure.RevokeTimeout):
		return wording.ClueNotRevoked, d.At - d.RevokingSince
	case d.StaticAway:
		return wording.ClueStaticAway, 0
	case d.LastSeen() == 0:
		return wording.ClueNone, 0
	case d.Likely.Has(departure.Failover):
		return wording.ClueCoordinatorMoved, d.At - d.CoordinatorMoved
	case d.Likely.Has(departure.SessionTimeout), d.Tied:
		return wording.ClueSilentForSession, silent
	case silent < d.Session.Ms:
		return wording.ClueRecentlyAlive, silent
	}
	return wording.ClueSilentForLonger, silent
}

// noteSilent remembers a member that left a classic group if its session may have expired. since is the start of the
// previous generation, in Unix milliseconds.
func (x *extractor) noteSilent(m *groups.Member, since int64) {
	// Connect workers and Streams instances time out routinely.
	plainConsumer := x.n.ProtocolType == "consumer" && m.Classic != nil && m.Classic.Streams == nil
	if !plainConsumer || since == 0 {
		return
	}
	d := departure.Explain(x.classicEvidence(m, x.lastRead(m, since)))
	if d.Session.Known && d.Possible.Has(departure.Failover) {
		x.b.Silent = append(x.b.Silent, departed{Member: m.ID, Name: memberName(m), Alive: d.LastSeen(), Session: d.Session.Ms})
	}
}

// silentMembers reclassifies the departures from a classic group that follow a coordinator change as timeouts.
func (s *settlement) silentMembers() {
	for i := range s.b.Silent {
		m := &s.b.Silent[i]
		if !s.force && !s.e.passed(s.b.time-m.Session) {
			s.open = true
			return
		}
		e := s.b.evidence(m)
		e.Classic = true
		at := slices.IndexFunc(s.causes, func(c Cause) bool { return c.Kind == MemberLeft && c.Member == m.Member })
		if _, failover := s.explainDeparture(e); failover != nil && at >= 0 {
			c := &s.causes[at]
			c.Kind, c.Trigger, c.Summary = MemberTimedOut, failover, wording.MemberTimedOutAfter(m.Name, failover.Summary)
		}
	}
}

// explainDeparture adds the group's coordinator changes to the evidence, and explains the departure. failover is the
// change after which the member timed out, or nil.
func (s *settlement) explainDeparture(e departure.Evidence) (d departure.Departure, failover *Trigger) {
	elections := s.e.past.Elections(s.b.id.Partition)
	last := len(elections) - 1
	for last >= 0 && elections[last].Image.AppendTime > min(s.waitingAt(), e.At-e.Session.Ms) {
		last--
	}
	if last >= 0 {
		e.CoordinatorMoved = elections[last].Image.AppendTime
	}
	if d = departure.Explain(e); d.Likely.Has(departure.Failover) {
		failover = movedTrigger(&elections[last])
	}
	return d, failover
}

// CoordinatorChange returns the description of the coordinator change after which a member timed out, or "" if the
// cause is no such timeout.
func (c *Cause) CoordinatorChange() string {
	if !c.followsFailover() {
		return ""
	}
	return c.Trigger.Summary
}

func (c *Cause) followsFailover() bool { return c.Kind == MemberTimedOut && c.Trigger != nil }

// waitingAt returns a time shortly before the epoch bump, in Unix milliseconds, at which the coordinator was already
// waiting for the removed member's heartbeat. The session timeout configured at that time is the one that applies. The
// metadata log has usually been read past that time when the bump arrives, so using it instead of the bump's own time
// avoids waiting for the next metadata record, which can take over a second in an idle cluster.
func (s *settlement) waitingAt() int64 { return s.b.time - 3*Skew/2 }

// coordinator returns the broker that was the group's coordinator shortly before the bump (see waitingAt), or
// kafka.NoNode if it is unknown.
func (s *settlement) coordinator() kafka.NodeID {
	for _, e := range slices.Backward(s.e.past.Elections(s.b.id.Partition)) {
		if e.Image.AppendTime <= s.waitingAt() {
			return e.Leader
		}
	}
	return groups.Coordinator(s.e.past.AsOf(s.waitingAt()), s.b.id.Partition) // no election is known before that time
}

// staticAway is the member epoch of a static member that has left temporarily (LEAVE_GROUP_STATIC_MEMBER_EPOCH).
const staticAway = -2
