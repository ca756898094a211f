package findings

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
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
	d.checkEvictions()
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
			i, known := slices.BinarySearchFunc(d.Members, m.MemberID, func(old *groups.Member, id string) int {
				return strings.Compare(old.ID, id)
			})
			if !known {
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
		isFollowUp := r.Continues != 0 || r.Kind() == rebalance.FollowUp
		if d.now-r.StartedAt <= stormWindow && !isFollowUp && r.Kind() != rebalance.ShareOffsetsReset {
			count, size, since = count+1, max(size, len(r.Members)), r.StartedAt
		}
	}
	if count >= stormRebalances && count > 3*size {
		fix := ""
		if remedies := d.remediesSince(since); len(remedies) > 0 {
			fix = remedies[0].Do
		}
		d.add(Finding{Kind: rebalanceStorm, Severity: Warning, Since: since},
			sentence.RebalanceStorm(d.ID, count, d.now-since, fix))
	}
}

// remediesSince returns the settings that would have avoided several rebalances since the given time, costliest first.
func (d *diagnosis) remediesSince(since int64) []rebalance.Remedy {
	if !d.hasRemedies {
		d.remedies, d.hasRemedies = rebalance.Remedies(d.Group.Group, d.rebalances, 0), true
	}
	return slices.DeleteFunc(slices.Clone(d.remedies), func(r rebalance.Remedy) bool {
		return len(r.Rebalances) < 2 || r.Rebalances[len(r.Rebalances)-2].StartedAt < since
	})
}
