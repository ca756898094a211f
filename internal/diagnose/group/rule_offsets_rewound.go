package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "offsetsRewound", Rank: 170, LooksBack: true, Symptom: repeating,
	Needs: engine.OffsetEvents,
	Was:   "had its offsets rewound",
	Check: (*diagnosis).checkOffsetsRewound,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "The group's committed offsets moved backward.",
		// The count is a lower bound, because members consume before they commit. Only info if a member rewound by at most 15 s of
		// traffic or one message per partition, as happens with a retried commit or an ordinary rebalance. If there are several
		// rewinds, the latest warning takes precedence. A member's rewind counts as repeated messages only once the partition's next
		// regular commit is still below the previous offset, because a late commit changes no consumer's position.
		Evidence: "A commit was lower than the previous committed offset, so the group processes messages again. The " +
			"finding is critical while that leaves the group more than 5 min further behind than usual. It is only " +
			"informational if the rewind covers a few seconds of traffic, if commits merely arrived out of order, or if " +
			"kraftside had recommended the reset. It also becomes informational 5 min after the rewind, if the group has " +
			"caught up again.",
		Confirm: "The evidence names the record in `__consumer_offsets`. The application's log shows whether it " +
			"processed those offsets twice.",
		Fix: "While the group is still repeating messages, the finding prints a command that restores the earlier " +
			"offsets. Afterward, check that the application commits its work before it revokes partitions, and whether it " +
			"seeks backward or commits out of order.",
		FalseAlarms: "A deliberate offset reset is reported too.",
		Limits:      "kraftside detects repeated messages only if a committed offset moves backward.",
	},
})

const (
	// lateCommit is how much older than the previous commit a retried commit may be.
	lateCommit = 15 * second
	// A client queues commits while its coordinator does not respond, and may then send them in any order, within commitBurst.
	// maxQueued is how old they may be: the default of max.poll.interval.ms, after which a blocked member has left.
	commitBurst = 4 * second
	maxQueued   = 5 * minute
)

func (d *diagnosis) checkOffsetsRewound() {
	d.addEvent(groups.OffsetsRewound, func(e *groups.OffsetEvent, f *engine.Finding) (text findingText) {
		if e.Oscillates() {
			return text
		}
		mayBeMember := e.HadMembers || d.mayBeLateCommit(e)
		isSmall, afterRebalance := mayBeMember && d.isWithinOneCommit(e) || d.wasOvertaken(e), d.followsRebalance(e)
		r, isAdvised := d.replayOf(e), d.isAdvised(e)
		isAsAdvised, isRestored := isAdvised && !d.overshoots(e), d.wasRestored(e) && r.remaining == 0
		mayBeSmall := isSmall || mayBeMember && d.rereadsCommits() && d.hasStopped(e) // the traffic is unknown
		if mayBeSmall || isAsAdvised || isRestored {
			f.Severity = engine.Info // at-least-once consumers read a few messages again after a rebalance
		}
		switch {
		case e.Reread() == 0:
			f.Confidence = rebalance.Likely
		case d.wasRestored(e), isAdvised: // the distance is no count of repeated messages
		case e.HadMembers || len(d.Members) > 0: // a reset repeats nothing until a member starts
			f.Messages = measure.AtLeast(e.Reread())
		}
		if f.Severity != engine.Info && e.Reread() > 0 && r.remaining > 0 {
			d.describeProgress(f, r)
		}
		if looksLate := isSmall && e.Reread() == 0; looksLate && !isPolled(e) && !afterRebalance {
			f.Partitions = nil
			return describeCommitOutOfOrder(d.ID, changeOf(e))
		}
		text = wording.OffsetsRewound(d.ID, changeOf(e), e.HadMembers, afterRebalance)
		if d.hasFinished(e, r) && d.hasStopped(e) {
			return d.asHistory(f, text)
		}
		return text
	})
}

// describeProgress turns the finding about a rewind into one about its unfinished replay.
func (d *diagnosis) describeProgress(f *engine.Finding, r replay) {
	isRunning := len(d.Members) > 0 || d.isSimple() && r.repeated > 0
	f.Until, f.Messages, f.Addendum = 0, measure.AtLeast(r.repeated), d.describeReplay(f.OffsetEvent, r, isRunning)
	mayBeMember := f.OffsetEvent.HadMembers || d.mayBeLateCommit(f.OffsetEvent)
	if mayBeMember && !r.isFarBehind { // fixing the application matters more, because it will rewind again
		f.Addendum.Remedy = ""
	}
	if isRunning && r.isFarBehind {
		f.Severity, f.Grace = engine.Critical, d.tookEffect(f.OffsetEvent)-f.Since
	}
}

// isWithinOneCommit reports whether a rewind is no larger than the group's progress between two commits. A commit that a
// client retries after a coordinator change arrives after newer ones, and looks like such a rewind.
func (d *diagnosis) isWithinOneCommit(e *groups.OffsetEvent) bool {
	if d.lag == nil {
		return e.Undone()
	}
	// However low the rates are now, a commit advances by at least one message.
	return e.Distance <= e.Changes || d.isWithinTraffic(e, lateCommit)
}

// rereadsCommits reports whether the lag is briefly unknown, because the commits are being read again after a coordinator change.
// The lag is reported as unchecked meanwhile, so an open alert does not resolve.
func (d *diagnosis) rereadsCommits() bool {
	return d.lag != nil && d.lag.Problem == wording.LagCommitsLoading
}

// isWithinTraffic reports whether an event's distance is known to be no larger than the group's traffic in the given time.
func (d *diagnosis) isWithinTraffic(e *groups.OffsetEvent, period int64) bool {
	return d.lag != nil && float64(e.Distance) <= max(d.lag.ReadRate, d.lag.WriteRate)*float64(period)/second
}

// wasOvertaken reports whether a member's rewind looks like queued commits that a newer one has overtaken. They closely follow
// that commit, and the next regular commit is beyond them all.
func (d *diagnosis) wasOvertaken(e *groups.OffsetEvent) bool {
	isInBurst := e.Last-e.FromSince < commitBurst
	mayBeQueued := d.lag == nil || d.isWithinTraffic(e, maxQueued)
	isUnconfirmed := e.HadMembers && e.Reread() == 0
	return isUnconfirmed && mayBeQueued && (isInBurst || e.Undone())
}

// followsRebalance reports whether an event began within a minute after the rebalance that produced its epoch.
func (d *diagnosis) followsRebalance(e *groups.OffsetEvent) bool {
	return slices.ContainsFunc(d.rebalances, func(r *rebalance.Rebalance) bool {
		isSoonAfter := r.StartedAt <= e.First && e.First-r.StartedAt <= minute
		return r.Epoch == e.Epoch && isSoonAfter && e.MayFollow(r.CompletedAt)
	})
}

// describeCommitOutOfOrder describes a rewind that is small enough to be a delayed commit.
func describeCommitOutOfOrder(group string, c wording.OffsetChange) findingText {
	return findingText{
		Summary: fmt.Sprintf("The offsets of %s went back by %s, as they do when a commit arrives out of order",
			humanize.Name(group), humanize.Count(c.Distance, "message")),
		Evidence: c.Evidence(),
	}
}
