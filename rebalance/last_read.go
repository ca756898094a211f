package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// No record says when a member stopped consuming before it left or rejoined a classic group. Its last commit is usually
// a good estimate, because clients commit as they consume and when they revoke partitions. However, most clients do not
// commit while no messages arrive. An old commit therefore counts only with corroborating evidence. Otherwise, every
// rebalance on an idle topic would look like a long pause.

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
		const interval = departure.CommitInterval
		busy := len(times) > 1 && newest-slices.Min(times) <= interval && at-x.groupCommit() <= interval
		last.commit, last.final = commit, busy || at-commit <= interval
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

// commitTimes returns the last commit time, in Unix milliseconds, for each partition that a member consumes.
func (x *extractor) commitTimes(m *groups.Member) (times []int64) {
	x.eachOffset(m, func(committedAt, _ int64) { times = append(times, committedAt) })
	return times
}

// noteLastAdvances sets Member.AdvancedAt, because the members that follow overwrite the commits.
func (x *extractor) noteLastAdvances() {
	for _, m := range x.diff.left {
		var last int64
		x.eachOffset(m, func(_, advancedAt int64) { last = max(last, advancedAt) })
		if i, found := x.n.findMember(m.ID); found && last > 0 {
			x.n.Members[i].AdvancedAt = last + x.log.behind
		}
	}
}

// eachOffset visits the partitions that a member consumes, with the times of their last commit and their last new offset. Both are 0
// without a commit. It does not resolve topic names through the metadata log, which may not have been read that far.
func (x *extractor) eachOffset(m *groups.Member, visit func(committedAt, advancedAt int64)) {
	isVisited := false
	if m.Classic == nil { // a classic assignment has no topic IDs
		for o := range x.shard.OffsetsOf(x.op.group, m.Assigned) {
			visit(o.CommitTimestamp, o.UnchangedSince)
			isVisited = true
		}
	}
	if isVisited {
		return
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
		for _, topic := range topics {
			for _, partition := range t.Partitions {
				visit(x.shard.CommittedAt(x.op.group, topic, partition), x.shard.AdvancedAt(x.op.group, topic, partition))
			}
		}
	}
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

// activity returns member m's timeouts and its last recorded activity before the epoch bump.
func (x *extractor) activity(m *groups.Member, last lastRead) departure.Evidence {
	return departure.Evidence{
		Member: identityOf(m), At: x.op.timestamp, Heartbeat: last.since, Commit: last.commit,
		Session:          wording.SessionTimeout{Ms: int64(m.SessionTimeoutMs), Known: m.SessionTimeoutMs > 0},
		RebalanceTimeout: int64(m.RebalanceTimeoutMs),
	}
}

// stopped returns a Pause for all the partitions that member m was consuming before it stopped.
func (x *extractor) stopped(m *groups.Member, last lastRead, reason PauseReason) Pause {
	e := x.activity(m, last)
	p := Pause{Partitions: consumedBy(m), Reason: reason, Member: m.ID, Epoch: x.n.Epoch, From: e.At, Earliest: e.StoppedAfter()}
	if last.final && last.commit >= p.Earliest {
		p.From = p.Earliest
	}
	return p
}

// timedOut attributes the pause to the session or poll timeout that most likely removed its member, and moves the start
// of the pause to when that timeout began. It reports whether there is such a timeout. If the two are tied, the shorter one
// dates the pause, and the reason names neither.
func (p *Pause) timedOut(d *departure.Departure) bool {
	reason := d.Stall()
	switch {
	case reason == departure.SessionTimeout:
		p.Reason = PauseSilent
	case reason == departure.PollTimeout:
		p.Reason = PauseSlow
	case d.Tied && 0 < d.Session.Ms && d.Session.Ms < d.RebalanceTimeout:
		p.Reason, reason = PauseLeft, departure.SessionTimeout
	case d.Tied:
		p.Reason, reason = PauseLeft, departure.PollTimeout
	default:
		return false
	}
	p.Timeout, p.From, p.RemovedAt = d.Timeout(reason), max(p.Earliest, d.StoppedBy(reason)), 0
	return true
}

// backdate moves the pauses of a timed-out member in t.rebalances[i] to an earlier start time. It also corrects later
// rebalances whose causes are not yet final, because they may have inherited those pauses.
func (t *track) backdate(i int, d *departure.Departure) {
	for epoch := t.rebalances[i].Epoch; i < len(t.rebalances); i++ {
		for at, p := range t.rebalances[i].Pauses {
			if p.Member == d.Member.ID && p.Epoch == epoch {
				n := t.edit(t.rebalances[i])
				n.Pauses = slices.Clone(n.Pauses)
				n.Pauses[at].timedOut(d)
			}
		}
	}
}
