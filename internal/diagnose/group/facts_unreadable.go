package group

import (
	"github.com/kraftside/kraftside/internal/facts/baseline"
)

// omitOutdatedHistory removes the history that records from a newer Kafka version have left incomplete. Rules assume that the
// newest rebalance produced the current members.
func (d *diagnosis) omitOutdatedHistory() {
	if d.StandIn.Reason != "" {
		d.rebalances, d.events, d.completeSince = nil, nil, d.Now
		d.SkipsCauses = d.SkipsCauses || d.hasOnlyCommits()
		return
	}
	if at := d.SkippedAt(); at > 0 {
		d.completeSince = max(d.completeSince, at)
		if len(d.rebalances) > 0 && d.rebalances[0].StartedAt <= at && d.rebalances[0].Epoch != d.Epoch {
			d.rebalances = nil
		}
	}
}

// hasOnlyCommits reports whether a group's commits are known, although its members are unreadable and cannot be polled. The commits
// show a stall, which matters if the group had members when they were last known, or has committed recently.
func (d *diagnosis) hasOnlyCommits() bool {
	s, a := &d.StandIn, &d.baseline.Activity
	wasRunning := a.Members > 0 || d.Now-a.ActiveAt < baseline.FadeAfter
	return s.Members && s.Problem != "" && d.OffsetsProblem() == "" && wasRunning
}
