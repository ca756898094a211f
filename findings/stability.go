package findings

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/rebalance"
)

const (
	// slowRebalance is how long a rebalance may take before it is a finding. Members learn of a rebalance with their
	// next heartbeat, which is a few seconds away.
	slowRebalance = 30 * second
	// normalRebalance is how long a classic rebalance may take before it is a warning: a few default heartbeat intervals.
	normalRebalance = 10 * second
	// A storm is at least stormRebalances rebalances within stormWindow. It ends after stormEnd without a rebalance.
	stormRebalances = 10
	stormWindow     = 15 * minute
	stormEnd        = 2 * minute
	// A crash loop is at least crashLoopDepartures departures from one partition. It ends after crashLoopEnd without a
	// departure, which is longer than the longest restart delay of Kubernetes plus the default max.poll.interval.ms.
	crashLoopDepartures = 3
	crashLoopEnd        = 11 * minute
)

// checkStability checks that the group's members stay long enough to make progress.
func (d *diagnosis) checkStability() {
	d.checkOpenRebalance()
	if len(d.Members) > 0 && len(d.Takeovers) > 0 {
		if t := &d.Takeovers[0]; t.Count >= groups.ManyTakeovers && d.now-t.Last <= groups.TakeoverPause {
			first := slices.DeleteFunc(slices.Clone(d.Members), func(m *groups.Member) bool { return m.InstanceID != t.InstanceID })
			ids, members := describeMembers(first)
			d.add(Finding{Kind: instanceIDConflict, Severity: Warning, Members: ids, Since: t.First},
				sentence.InstanceIDConflict(t.InstanceID, t.Count, t.Last-t.First, members))
		}
	}
	d.checkCrashLoop()
	d.checkStorm()
}

// checkOpenRebalance reports a rebalance that is waiting for members.
func (d *diagnosis) checkOpenRebalance() {
	if r := d.Rebalancing; r != nil && len(d.Members) > 0 {
		// The coordinator does not report which members have rejoined, so it may be waiting for any known member.
		wait := sentence.ClassicWait{ElapsedMs: d.now - r.Since, ForAssignment: r.State == groups.CompletingRebalance}
		var waitedFor []string
		for _, m := range r.Members {
			member := sentence.GroupMember{ID: m.MemberID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
			i := slices.IndexFunc(d.Members, func(old *groups.Member) bool { return old.ID == m.MemberID })
			if i < 0 {
				wait.Joining = append(wait.Joining, member)
				continue
			}
			waitedFor, wait.WaitedFor = append(waitedFor, m.MemberID), append(wait.WaitedFor, member)
			wait.TimeoutMs = max(wait.TimeoutMs, d.Members[i].RebalanceTimeoutMs)
		}
		severity := byDuration(wait.ElapsedMs, normalRebalance, slowRebalance)
		d.add(Finding{Kind: rebalanceWaiting, Severity: severity, Members: waitedFor, Since: r.Since},
			sentence.ClassicRebalanceWaiting(d.ID, wait))
		return
	}
	if len(d.rebalances) == 0 || !d.rebalances[0].Open() || d.now-d.rebalances[0].StartedAt < slowRebalance {
		return
	}
	blocking := slices.DeleteFunc(slices.Clone(d.Members), func(m *groups.Member) bool {
		return m.State != groups.MemberUnrevokedPartitions && m.State != groups.MemberUnrevokedTasks
	})
	if since := d.rebalances[0].StartedAt; len(blocking) > 0 {
		ids, members := describeMembers(blocking)
		d.add(Finding{Kind: rebalanceWaiting, Severity: Warning, Members: ids, Since: since},
			sentence.RevocationPending(d.ID, d.now-since, members, blocking[0].RebalanceTimeoutMs))
	}
}

// byDuration returns the severity of a condition that has lasted for the given time.
func byDuration(lasted, warningAfter, criticalAfter int64) Severity {
	switch {
	case lasted >= criticalAfter:
		return Critical
	case lasted >= warningAfter:
		return Warning
	}
	return Info
}

// checkStorm reports more rebalances than a deployment explains. Restarting a member takes two rebalances, not counting
// the follow-ups of cooperative rebalancing.
func (d *diagnosis) checkStorm() {
	if len(d.rebalances) < stormRebalances || d.now-d.rebalances[0].StartedAt > stormEnd {
		return
	}
	count, size, since := 0, 0, int64(0)
	for _, r := range d.rebalances {
		if d.now-r.StartedAt <= stormWindow && r.Continues == 0 && r.Kind() != rebalance.FollowUp {
			count, size, since = count+1, max(size, len(r.Members)), r.StartedAt
		}
	}
	if count >= stormRebalances && count > 3*size {
		d.add(Finding{Kind: rebalanceStorm, Severity: Warning, Since: since}, sentence.RebalanceStorm(d.ID, count, d.now-since))
	}
}

// checkCrashLoop reports the partitions whose owners keep leaving the group without committing a new offset.
func (d *diagnosis) checkCrashLoop() {
	if len(d.rebalances) < crashLoopDepartures || d.now-d.rebalances[0].StartedAt > crashLoopEnd {
		return
	}
	left, states := d.departures(), d.lagStates()
	var lastProgress int64
	for i := range d.offsets {
		lastProgress = max(lastProgress, d.offsets[i].UnchangedSince)
	}
	f := Finding{Kind: crashLoop, Severity: Warning, Confidence: rebalance.Likely}
	var looping partitions
	var loop sentence.Loop
	for i := range d.offsets {
		o := &d.offsets[i]
		partition := lag.Partition{Topic: o.Topic, Number: o.Partition}
		since := slices.DeleteFunc(left[partition], func(x departure) bool { return x.at <= o.UnchangedSince })
		if len(since) < crashLoopDepartures || d.now-since[0].at > crashLoopEnd {
			continue
		}
		state := states[partition]
		if state != lag.Stalled && (state != lag.Unknown || !looksBlocked(o, since, lastProgress)) {
			continue
		}
		if loop.HasBacklog = loop.HasBacklog || state == lag.Stalled; loop.HasBacklog {
			f.Severity = Critical
		}
		looping.add(o.Topic, o.Partition)
		loop.At = append(loop.At, sentence.Position{Topic: o.Topic, Partition: o.Partition, Offset: o.Offset})
		loop.Departures, f.Since = max(loop.Departures, len(since)), max(f.Since, o.UnchangedSince)
	}
	if f.Partitions = looping; looping != nil {
		d.add(f, sentence.CrashLoop(d.ID, loop))
	}
}

// looksBlocked reports whether the log alone suggests that a partition is blocked rather than idle, for use when its log
// end offset is unknown. That is the case if the partition advanced until shortly before the first departure, one
// client has left it repeatedly, and other partitions advanced in the meantime. since is ordered newest first.
func looksBlocked(o *groups.CommittedOffset, since []departure, lastProgress int64) bool {
	first := &since[len(since)-1]
	sameClient := 0
	for i := range since {
		if since[i].client == since[0].client {
			sameClient++
		}
	}
	return first.at-o.UnchangedSince <= minute+first.timeout && sameClient >= crashLoopDepartures &&
		lastProgress > since[1].at
}

// departure is the removal of a member that owned a partition.
type departure struct {
	at      int64
	client  sentence.GroupMember // stays the same when the process rejoins
	timeout int64                // the member's rebalance timeout
}

// departures returns the retained departures of each partition's owners, newest first.
func (d *diagnosis) departures() map[lag.Partition][]departure {
	all := make(map[lag.Partition][]departure)
	for _, r := range d.rebalances {
		for i := range r.Members {
			m := &r.Members[i]
			if !m.Left || r.OfTasks() {
				continue
			}
			client := sentence.GroupMember{ID: m.MemberID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
			for _, t := range m.Before {
				for _, number := range t.Partitions {
					p := lag.Partition{Topic: topicName(d.topics, &t), Number: number}
					all[p] = append(all[p], departure{r.StartedAt, client.Key(), max(0, int64(m.RebalanceTimeoutMs))})
				}
			}
		}
	}
	return all
}

// lagStates returns the lag state of each partition. A partition that is not in the result has the state lag.Unknown.
func (d *diagnosis) lagStates() map[lag.Partition]lag.State {
	states := make(map[lag.Partition]lag.State)
	for p := range d.lagging {
		states[p.Partition] = p.State
	}
	return states
}
