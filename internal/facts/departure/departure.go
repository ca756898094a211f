// Package departure determines why a member may have left its group, and whether a member that joins later is the same
// client. Kafka writes the same records whether a member leaves or is removed, and records no heartbeats or polls, so
// only timing distinguishes the reasons.
//
// Times are Unix milliseconds, and durations are milliseconds. A time of 0 is unknown.
//
// Explain takes the Evidence about one removal. It returns the reasons that nothing rules out, those whose deadline matches
// the removal, and bounds on when the member stopped. Missing evidence rules nothing out. Episodes, advice and rules call it
// again on stored rebalances. Commit times are not stored, so they pass it the earlier conclusion instead.
//
// A client is recognized by its member ID, or else its group.instance.id, its client ID and host, or its client ID alone.
// Only the first two prove that it is the same client.
package departure

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/text/wording"
)

// Reasons is a set of reasons for a departure.
type Reasons uint8

// These sets hold one reason each.
const (
	// Left means that the client shut down or unsubscribed, or that an administrator removed the member.
	Left Reasons = 1 << iota
	// SessionTimeout means that the coordinator received no heartbeat for the session timeout.
	SessionTimeout
	// PollTimeout means that the application did not poll for the rebalance timeout. A client with a poll interval then
	// leaves the group (KIP-62), and any other client misses the next classic rebalance. A static member only stops its
	// heartbeats or leaves temporarily (KIP-345, KIP-848), so it is removed one session timeout later.
	PollTimeout
	// RevokeTimeout means that the member did not revoke its partitions or tasks within its rebalance timeout (KIP-848).
	RevokeTimeout
	// JoinTimeout means that a classic rebalance waited for the member until its rebalance timeout expired.
	JoinTimeout
	// Failover means that the session expired because the member never reached the group's new coordinator.
	Failover

	stalls = SessionTimeout | PollTimeout
)

// Has reports whether the set holds any of the given reasons.
func (r Reasons) Has(reasons Reasons) bool { return r&reasons != 0 }

// Evidence holds what is known about a departure. Only At is required. An omitted field rules nothing out.
type Evidence struct {
	Member wording.GroupMember
	// At is the time of the record that removed the member.
	At int64
	// Classic is set for a classic group, which records a removal only with its next generation.
	Classic bool

	Session          wording.SessionTimeout
	RebalanceTimeout int64
	// HiddenPollInterval is set if the client has a poll interval that it does not send as its rebalance timeout.
	HiddenPollInterval bool
	// NoPollInterval is set if the client is known not to take its rebalance timeout from a poll interval.
	NoPollInterval bool

	// Heartbeat is the last time at which a record proves that the member's session timer restarted. In a classic group,
	// it is the time of the previous generation.
	Heartbeat int64
	// Commit is the time of the member's last offset commit, if that is not before Heartbeat.
	Commit int64
	// PolledAfter is a lower bound on the time of the application's last poll.
	PolledAfter int64
	// RevokingSince is the start of the rebalance in which the member still had partitions or tasks to revoke.
	RevokingSince int64
	// RebalancingSince is when the coordinator of a classic group was first seen waiting for its members to rejoin.
	RebalancingSince int64
	// CoordinatorMoved is the time of the last coordinator change that preceded At by at least the session timeout.
	CoordinatorMoved int64

	// Generations is the number of classic generations from Heartbeat to At. Superseded is set if the same client is in
	// the last of them with a new member ID.
	Generations int64
	Superseded  bool
	// StaticAway is set if a static member had left temporarily.
	StaticAway bool
	// WithOthers is set if the coordinator of a non-classic group removed other members in the same operation.
	WithOthers bool

	// Concluded holds the likely reasons of an earlier call of Explain whose evidence is no longer available. It holds
	// both SessionTimeout and PollTimeout if they were tied.
	Concluded Reasons
	// Logged holds the reasons that the broker's log allows, or is empty if the log says nothing. It is disregarded if the
	// other evidence rules out all of them.
	Logged Reasons
}

// LastSeen returns the last time at which a record proves that the member was alive.
func (e *Evidence) LastSeen() int64 { return max(e.Heartbeat, e.Commit) }

// IsStatic reports whether the member used static membership (KIP-345).
func (e *Evidence) IsStatic() bool { return e.Member.InstanceID != "" || e.StaticAway }

// LongestSession is the default upper limit of a group-level session timeout (group.consumer.max.session.timeout.ms).
const LongestSession = 60_000

// StoppedAfter returns the earliest time at which the member can have stopped consuming, for any reason. Had it stopped
// earlier, one of its timeouts would already have removed it.
func (e *Evidence) StoppedAfter() int64 {
	longest := max(e.RebalanceTimeout, 0) + max(e.Session.Ms, LongestSession)
	return min(e.At, max(e.LastSeen(), e.At-longest))
}

// Departure is the result of Explain.
type Departure struct {
	Evidence
	// Possible holds the reasons that the evidence does not rule out.
	Possible Reasons
	// Likely holds the possible timeouts whose deadline matches the time of the removal, and is empty if there is none.
	// Several can describe one event, as when a member hangs while it revokes partitions.
	Likely Reasons
	// Tied is set if the timing matches a stall, but fits the session timeout and the poll interval equally well. Both are then
	// possible, and neither is likely.
	Tied bool
	// IsLogged is set if Possible has been narrowed to Evidence.Logged.
	IsLogged bool
}

// Stall returns SessionTimeout or PollTimeout if the member most likely stopped consuming for that long before its
// removal, and 0 otherwise. At most one of the two is likely.
func (d *Departure) Stall() Reasons { return d.Likely & stalls }

// Timeout returns the duration of the timer behind a single reason, or 0 for Left.
func (d *Departure) Timeout(reason Reasons) int64 {
	switch reason {
	case SessionTimeout, Failover:
		return d.Session.Ms
	case PollTimeout, RevokeTimeout, JoinTimeout:
		return d.RebalanceTimeout
	}
	return 0
}

// StoppedBy returns the latest time at which the member can have stopped responding if it departed for the given single
// reason: the start of that reason's timer. It is never before StoppedAfter.
func (d *Departure) StoppedBy(reason Reasons) int64 {
	if reason == SessionTimeout && d.abandoned() {
		return d.StoppedAfter()
	}
	if reason == PollTimeout {
		return max(d.StoppedAfter(), d.At-d.pollToRemoval())
	}
	return max(d.StoppedAfter(), d.At-d.Timeout(reason))
}

// Explain returns the reasons that are consistent with the evidence.
func Explain(e Evidence) Departure {
	possible := e.possible()
	likely := e.likely(possible) | e.Concluded
	if likely.Has(SessionTimeout) && !likely.Has(Failover) && e.deadlinesWithin(jitter) {
		likely |= possible & PollTimeout
	}
	d := Departure{Evidence: e, Possible: possible | likely, Likely: likely}
	if d.IsLogged = d.Possible.Has(e.Logged); d.IsLogged {
		d.applyLog()
	}
	if d.Tied = d.Likely&stalls == stalls; d.Tied {
		d.Likely &^= stalls
	}
	return d
}

// applyLog narrows the reasons to those that the broker's log allows.
func (d *Departure) applyLog() {
	// The coordinator logs an expired session for a static member that polled too late, so only the timing reveals that.
	unlogged := when(d.IsStatic() && d.Logged.Has(SessionTimeout), d.Possible&PollTimeout)
	d.Possible &= d.Logged
	// A member that is too slow may be removed by any timer, so the log does not rule that out as the root of a timeout.
	d.Likely &= d.Possible | unlogged | when(d.Possible.Has(JoinTimeout|RevokeTimeout), PollTimeout)
	if !d.Possible.Has(Left) && !d.Likely.Has(unlogged) {
		d.Likely |= d.Possible &^ Failover
	}
	d.Possible |= d.Likely | unlogged
}

// possible rules out each timeout whose timer cannot have run for long enough.
func (e *Evidence) possible() Reasons {
	if e.WithOthers {
		return Left // each timer removes one member, and so does a client's own leave request
	}
	r := Left | when(e.sessionMayExpire(), SessionTimeout|Failover)
	if e.RebalanceTimeout <= 0 {
		return r // share groups have no rebalance timeout
	}
	mayBeSlow := e.HiddenPollInterval || e.sincePoll().mayHaveExpired(e.At)
	return r | when(mayBeSlow, PollTimeout) | when(e.Classic, JoinTimeout) | when(!e.Classic, RevokeTimeout)
}

// shortestSession is a lower bound on any realistic session timeout. Clients send heartbeats seconds apart.
const shortestSession = 1000

func (e *Evidence) sessionMayExpire() bool {
	if !e.Session.Known { // server.properties may set a shorter timeout than Kafka's default
		return e.LastSeen() == 0 || e.At-e.LastSeen() >= shortestSession
	}
	return e.sinceHeartbeat().mayHaveExpired(e.At) && e.sinceCommit(e.Session.Ms).mayHaveExpired(e.At)
}

// likely returns the possible reasons whose timer expired at the time of the removal.
func (e *Evidence) likely(possible Reasons) Reasons {
	switch {
	case e.WithOthers:
		return 0
	case e.StaticAway && (e.matchCommit(possible) == PollTimeout || e.stuckInFirstPoll()):
		return PollTimeout
	case e.StaticAway:
		return SessionTimeout // the coordinator keeps such a member until its session expires
	case e.failedToRevoke():
		return RevokeTimeout | e.matchCommit(possible)
	case e.CoordinatorMoved > e.LastSeen() && e.LastSeen() > 0 && e.sinceFailover().expiredAt(e.At):
		return SessionTimeout | Failover
	}
	silent := e.Commit == 0 && !e.Classic && e.sinceHeartbeat().expiredAt(e.At)
	stall := e.matchCommit(possible) | when(silent || e.abandoned(), SessionTimeout)
	return cmp.Or(stall, when(e.stuckInFirstPoll(), possible&PollTimeout)) | when(e.blockedJoin(), JoinTimeout)
}

// firstPollMargin is how long after its generation a member receives its first messages, if some are waiting.
const firstPollMargin = 1000

// stuckInFirstPoll reports whether a member exceeded its poll interval right after its assignment, without a commit in between.
func (e *Evidence) stuckInFirstPoll() bool {
	if e.Commit != 0 || e.Heartbeat == 0 {
		return false
	}
	if e.IsStatic() {
		return !e.NoPollInterval && e.RebalanceTimeout > 0 && e.sinceStaticAssignment().expiredAt(e.At)
	}
	overdue := e.At - e.Heartbeat - e.RebalanceTimeout
	isDistinct := distance(e.RebalanceTimeout, e.Session.Ms) > firstPollMargin
	return e.Classic && isDistinct && 0 <= overdue && overdue <= firstPollMargin
}

// pollToRemoval returns the time from the last poll of a member that polls too late until its removal.
func (e *Evidence) pollToRemoval() int64 {
	if e.IsStatic() && e.RebalanceTimeout > 0 && !e.failedToRevoke() {
		return e.RebalanceTimeout + e.Session.Ms
	}
	return e.RebalanceTimeout
}

// deadlinesWithin reports whether a member that stops polling and one that stops its heartbeats are removed within the given
// time of each other.
func (e *Evidence) deadlinesWithin(margin int64) bool {
	return !e.NoPollInterval && e.RebalanceTimeout > 0 && distance(e.pollToRemoval(), e.Session.Ms) <= margin
}

// matchCommit returns the possible timeout that better matches the time since the member's last commit, if any does. It
// returns both if they are tied.
func (e *Evidence) matchCommit(possible Reasons) Reasons {
	session, poll := e.sinceCommit(e.Session.Ms), e.sinceCommit(e.pollToRemoval())
	silent := possible.Has(SessionTimeout) && session.expiredAt(e.At)
	slow := possible.Has(PollTimeout) && poll.expiredAt(e.At)
	// Once both deadlines have passed, a difference of less than a heartbeat interval says nothing about which one expired.
	bothPassed := e.At >= max(session.deadline(), poll.deadline())-jitter
	switch {
	case e.IsStatic() && !e.failedToRevoke(): // its session expires either way, and no classic rebalance removes it sooner
		return cmp.Or(when(silent, SessionTimeout), when(slow && !e.NoPollInterval, PollTimeout))
	case !slow || !silent:
		return when(silent, SessionTimeout) | when(slow, PollTimeout)
	case e.deadlinesWithin(jitter), bothPassed && e.deadlinesWithin(max(session.early, poll.early)):
		return stalls
	case distance(e.At, poll.deadline()) < distance(e.At, session.deadline()):
		return PollTimeout
	}
	return SessionTimeout
}

// failedToRevoke reports whether the member still had partitions or tasks to revoke when its rebalance timeout expired.
// The timer starts only when a heartbeat response asks the member to revoke, so any later removal matches.
func (e *Evidence) failedToRevoke() bool {
	return e.RevokingSince > 0 && e.RebalanceTimeout > 0 && e.sinceRevoking().mayHaveExpired(e.At)
}

// abandoned reports whether a classic member's session expired because its client stopped using the member ID right
// after joining. A client does that if it crashes on startup, or if a rejected commit makes it join again. A clean
// departure could have the same timing, so there must also be a sign that the group was waiting: the same client joined
// with a new ID, or a generation was never recorded.
func (e *Evidence) abandoned() bool {
	groupWaited := e.Generations > 1 || e.Superseded
	return e.Commit == 0 && groupWaited && e.sinceGeneration().expiredAt(e.At)
}

// blockedJoin reports whether a classic rebalance waited for the member for its whole rebalance timeout. A member that
// had stopped would have been removed by its session timeout, so the wait must be clearly longer than that.
func (e *Evidence) blockedJoin() bool {
	t := e.sinceRebalancing()
	return e.Classic && t.expiredAt(e.At) && e.At-t.start > e.Session.Ms+t.late
}

func when(condition bool, r Reasons) Reasons {
	if condition {
		return r
	}
	return 0
}
