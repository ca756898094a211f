package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
)

// No record says when a member stopped reading that is gone, or that joined a classic group again.
// Its last commit does, as a rule: clients commit as they read, and when they give up partitions.
// But most commit nothing while no message comes. So an old commit counts only if something else
// speaks for it, or a quiet topic would make a long pause of every rebalance.

// commitInterval is how often clients commit by default, in milliseconds. Heartbeats are no
// further apart.
const commitInterval = 5000

// lastRead is what shows that a member read, in milliseconds since 1970.
type lastRead struct {
	since  int64 // it got its partitions then, or was alive
	commit int64 // its last one after that, 0 for none
	final  bool  // it most likely stopped with the commit
}

// lastRead looks at what a member has committed since it got its partitions.
func (x *extractor) lastRead(m *groups.Member, since int64) lastRead {
	at, last, times := x.op.timestamp, lastRead{since: since}, x.commitTimes(m)
	if len(times) == 0 {
		return last
	}
	newest := slices.Max(times)
	if commit := newest + x.behind; newest > 0 && commit >= since && commit <= at {
		// It committed for all its partitions, so none was quiet, and others went on until now.
		busy := len(times) > 1 && newest-slices.Min(times) <= commitInterval && at-x.groupCommit() <= commitInterval
		last.commit, last.final = commit, busy || at-commit <= commitInterval
	}
	return last
}

// groupCommit is when any member last committed.
func (x *extractor) groupCommit() int64 {
	if x.committed == 0 {
		x.committed = x.shard.LastCommit(x.op.group) + x.behind
	}
	return x.committed
}

// commitTimes are those of the partitions that a member reads. Names of topics are not looked up in
// the metadata log, which may not be read so far.
func (x *extractor) commitTimes(m *groups.Member) (times []int64) {
	for o := range x.shard.OffsetsOf(x.op.group, m.Assigned) {
		times = append(times, o.CommitTimestamp)
	}
	if len(times) > 0 {
		return times
	}
	for s := range slots(reads(m)) {
		topics := nonEmpty(s.topic)
		switch {
		case m.Streams != nil:
			topics = x.op.before.Streams.Inputs(s.topic)
		case s.topic == "" && len(m.SubscribedTopics) == 1 && m.SubscribedRegex == "":
			topics = m.SubscribedTopics // its offsets have no topic id
		}
		for _, topic := range topics {
			times = append(times, x.shard.CommittedAt(x.op.group, topic, s.partition))
		}
	}
	return times
}

// resumedAt is when the last pause of one of the partitions ended, 0 if none is known.
func (t *track) resumedAt(list []groups.TopicPartitions) (at int64) {
	set := setOf(list)
	for _, r := range slices.Backward(t.rebalances) {
		for i := range r.Pauses {
			if p := &r.Pauses[i]; p.Until > at && anyIn(p.Partitions, set) {
				at = p.Until
			}
		}
	}
	return at
}

// stopped is the pause of all that a member read.
func (x *extractor) stopped(m *groups.Member, last lastRead, reason PauseReason) Pause {
	at := x.op.timestamp
	p := Pause{Partitions: reads(m), Reason: reason, Member: m.ID, Epoch: x.n.Epoch, From: at}
	// Had it stopped earlier, one of its timeouts would have ended the wait.
	longest := int64(max(m.RebalanceTimeoutMs, 0)) + max(int64(m.SessionTimeoutMs), longestSession)
	p.Earliest = min(at, max(last.since, last.commit, at-longest))
	if last.final && last.commit >= at-longest {
		p.From = p.Earliest
	}
	return p
}

// longestSession is what brokers allow by default where the session timeout is the group's
// (group.consumer.max.session.timeout.ms).
const longestSession = 60_000

// expired is the timeout that fits the time from a member's last commit to its removal best; 0 if
// none does. The commit may be later than its last heartbeat, or earlier, and a classic group needs
// another heartbeat to notice.
func expired(at, commit, session, poll int64) (PauseReason, int64) {
	silent := at - commit
	fits := func(timeout int64) bool {
		return commit > 0 && timeout > 0 && silent >= timeout-min(commitInterval, timeout/4) && silent < timeout+2*commitInterval
	}
	switch {
	case fits(poll) && (!fits(session) || distance(silent, poll) < distance(silent, session)):
		return PauseSlow, poll
	case fits(session):
		return PauseSilent, session
	}
	return PauseLeft, 0
}

// timedOut has the pause begin when a timeout began that was over at some time.
func (p *Pause) timedOut(reason PauseReason, timeout, at int64) {
	p.Reason, p.Timeout, p.From = reason, timeout, max(p.Earliest, at-timeout)
}

// timeout is a member that was removed when a timeout of some milliseconds was over.
type timeout struct {
	member string
	reason PauseReason
	ms     int64
}

// noteTimeout finds out when a member of a group that is not classic had stopped. That has to wait
// for the metadata log, which may hold the session timeout.
func (s *settlement) noteTimeout(d *departure, kind Kind, session int64) {
	reason, ms := expired(s.b.time, d.Committed, session, d.RebalanceTimeout)
	if d.Epoch == staticAway || ms == 0 && kind == MemberTimedOut && d.Since == 0 {
		reason, ms = PauseSilent, session
	}
	if ms > 0 {
		s.timeouts = append(s.timeouts, timeout{d.Member, reason, ms})
	}
}

// backdate corrects the pauses of a member that timed out in the rebalance i. Later ones may have
// taken them over; they are not settled yet.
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
