package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
)

// No record says when a member stopped consuming before it left or rejoined a classic group. Its last commit is usually
// a good estimate, because clients commit as they consume and when they revoke partitions. However, most clients do not
// commit while no messages arrive. An old commit therefore counts only with corroborating evidence. Otherwise, every
// rebalance on an idle topic would look like a long pause.

// commitInterval is the clients' default auto-commit interval, in milliseconds. Heartbeats are at least as frequent.
const commitInterval = 5000

// lastRead holds the evidence for when a member last consumed messages. Times are in Unix milliseconds.
type lastRead struct {
	since  int64 // when the member was assigned its partitions or last known to be alive
	commit int64 // its last commit after since, or 0 if none
	final  bool  // the member most likely stopped consuming at that commit
}

// lastRead determines from offset commits when a member last consumed messages. since is when the member was assigned
// its partitions, in Unix milliseconds. Earlier commits are ignored.
func (x *extractor) lastRead(m *groups.Member, since int64) lastRead {
	at, last, times := x.op.timestamp, lastRead{since: since}, x.commitTimes(m)
	if len(times) == 0 {
		return last
	}
	newest := slices.Max(times)
	if commit := newest + x.log.behind; newest > 0 && commit >= since && commit <= at {
		// The member committed all its partitions, so none was idle, and other members kept committing until now.
		busy := len(times) > 1 && newest-slices.Min(times) <= commitInterval && at-x.groupCommit() <= commitInterval
		last.commit, last.final = commit, busy || at-commit <= commitInterval
	}
	return last
}

// groupCommit returns the time of the group's last offset commit by any member, in Unix milliseconds.
func (x *extractor) groupCommit() int64 {
	if x.committed == 0 {
		x.committed = x.shard.LastCommit(x.op.group) + x.log.behind
	}
	return x.committed
}

// commitTimes returns the last commit time, in Unix milliseconds, for each partition that a member consumes. It does
// not resolve topic names through the metadata log, which may not have been read that far.
func (x *extractor) commitTimes(m *groups.Member) (times []int64) {
	if m.Classic == nil { // a classic assignment has no topic IDs
		for o := range x.shard.OffsetsOf(x.op.group, m.Assigned) {
			times = append(times, o.CommitTimestamp)
		}
	}
	if len(times) > 0 {
		return times
	}
	for _, t := range consumedBy(m) {
		topics := []string{t.Topic}
		switch {
		case m.Streams != nil:
			topics = x.op.before.Streams.Inputs(t.Topic)
		case t.Topic == "" && len(m.SubscribedTopics) == 1 && m.SubscribedRegex == "":
			topics = m.SubscribedTopics // the committed offsets have no topic ID
		case t.Topic == "":
			continue
		}
		times = slices.Grow(times, len(topics)*len(t.Partitions))
		for _, topic := range topics {
			for _, partition := range t.Partitions {
				times = append(times, x.shard.CommittedAt(x.op.group, topic, partition))
			}
		}
	}
	return times
}

// resumedAt returns the latest time, in Unix milliseconds, at which consumption of any of the given partitions resumed
// after a pause. It returns 0 if no such time is known.
func (t *track) resumedAt(list []groups.TopicPartitions) (at int64) {
	set := setOf(list)
	for _, r := range slices.Backward(t.rebalances) {
		for i := range r.Pauses {
			if p := &r.Pauses[i]; p.Until > at && set.hasAny(p.Partitions) {
				at = p.Until
			}
		}
	}
	return at
}

// stopped returns a Pause for all the partitions that member m was consuming before it stopped.
func (x *extractor) stopped(m *groups.Member, last lastRead, reason PauseReason) Pause {
	at := x.op.timestamp
	p := Pause{Partitions: consumedBy(m), Reason: reason, Member: m.ID, Epoch: x.n.Epoch, From: at}
	// If the member had stopped any earlier, one of its timeouts would already have expired.
	longest := int64(max(m.RebalanceTimeoutMs, 0)) + max(int64(m.SessionTimeoutMs), longestSession)
	p.Earliest = min(at, max(last.since, last.commit, at-longest))
	if last.final && last.commit >= at-longest {
		p.From = p.Earliest
	}
	return p
}

// longestSession is the default upper limit, in milliseconds, of a group-level session timeout
// (group.consumer.max.session.timeout.ms).
const longestSession = 60_000

// expired determines whether the session timeout or the poll interval better matches the time between a member's last
// commit and its removal. The at argument is the time of the removal. expired returns the corresponding pause reason
// and timeout, or PauseLeft and 0 if neither matches. All values are in milliseconds. The match is approximate, because
// the commit may precede or follow the last heartbeat, and a classic group needs one more heartbeat to notice the
// removal.
func expired(at, commit, session, poll int64) (PauseReason, int64) {
	silent := at - commit
	fits := func(timeout int64) bool {
		return commit > 0 && timeout > 0 && silent >= timeout-min(commitInterval, timeout/4) &&
			silent < timeout+2*commitInterval
	}
	switch {
	case fits(poll) && (!fits(session) || distance(silent, poll) < distance(silent, session)):
		return PauseSlow, poll
	case fits(session):
		return PauseSilent, session
	}
	return PauseLeft, 0
}

// timerJitter is how far a record's timestamp may be from the deadline of the timer that caused it, in milliseconds.
const timerJitter = 500

// abandoned reports whether a departed classic member's session expired because its client stopped using the member ID
// right after joining. A client does that if it crashes on startup, or if a rejected commit makes it join again.
//
// Such a member has no commit for expired to measure from. However, every generation restarts the session timers, so
// the removal is recorded exactly one session timeout per generation later. A clean departure could have the same
// timing, so there must also be a sign that the group was waiting: the same client joined with a new ID, or a
// generation was never recorded.
func (x *extractor) abandoned(m *groups.Member, last lastRead) bool {
	generations := int64(x.n.Epoch - x.n.PreviousEpoch)
	deadline := last.since + generations*int64(m.SessionTimeoutMs)
	if last.commit > 0 || m.SessionTimeoutMs <= 0 || generations < 1 || distance(x.op.timestamp, deadline) > timerJitter {
		return false
	}
	return generations > 1 || slices.ContainsFunc(x.diff.joined, func(successor *groups.Member) bool {
		return successor.ClientID == m.ClientID && successor.ClientHost == m.ClientHost
	})
}

// timedOut records that the pause was caused by a timeout that expired at the given time, and moves the start of the
// pause to when the timeout began. Both timeout and at are in milliseconds.
func (p *Pause) timedOut(reason PauseReason, timeout, at int64) {
	p.Reason, p.Timeout, p.From = reason, timeout, max(p.Earliest, at-timeout)
}

// timeout records that a member was removed because a timeout of ms milliseconds expired.
type timeout struct {
	member string
	reason PauseReason
	ms     int64
}

// noteTimeout determines which timeout, if any, removed a member of a non-classic group. The decision is deferred until
// the metadata log has been read, because that log may contain the group's session timeout setting.
func (s *settlement) noteTimeout(d *departure, kind Kind, session int64) {
	reason, ms := expired(s.b.time, d.Committed, session, d.RebalanceTimeout)
	if d.Epoch == staticAway || ms == 0 && kind == MemberTimedOut && d.Since == 0 {
		reason, ms = PauseSilent, session
	}
	if ms > 0 {
		s.timeouts = append(s.timeouts, timeout{d.Member, reason, ms})
	}
}

// backdate moves the pauses of a timed-out member in t.rebalances[i] to an earlier start time. It also corrects later
// rebalances whose causes are not yet final, because they may have inherited those pauses.
func (t *track) backdate(i int, out timeout) {
	epoch, removed := t.rebalances[i].Epoch, t.rebalances[i].StartedAt
	for ; i < len(t.rebalances); i++ {
		for at, p := range t.rebalances[i].Pauses {
			if p.Member == out.member && p.Epoch == epoch {
				n := t.edit(t.rebalances[i])
				n.Pauses = slices.Clone(n.Pauses)
				n.Pauses[at].timedOut(out.reason, out.ms, removed)
			}
		}
	}
}
