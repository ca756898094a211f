package group

import (
	"fmt"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "offsetsJumped", Rank: 185,
	Needs: engine.Lag,
	Was:   "advanced suddenly, and may have skipped messages",
	Check: (*diagnosis).checkOffsetsJumped,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "A running consumer may have skipped some of its backlog.",
		// Within the last hour, one commit covered at least 1 min of work, 30 times faster than before, and no quota of the members
		// had just been raised. Critical if the partition was reassigned or had an unclean election in the minute before, or if the
		// group had just rebalanced and is now as slow as before.
		Evidence: "A single commit skipped over a backlog that would have taken at least 1 min to process, and did so " +
			"at least 30 times faster than the group had been consuming. The finding is critical if the jump followed a " +
			"reassignment or an unclean election, which can make a client reset its position. It is also critical if the " +
			"jump followed a rebalance, and the group has been slow again since.",
		Confirm: "The client's log shows an offset reset or a seek, or the messages are missing downstream.",
		Fix:     "Only if messages were skipped, and the log still has the previous offset, stop the group and reset it to that offset.",
		FalseAlarms: "A consumer that suddenly becomes much faster looks the same, and so does a consumer that passes " +
			"a long run of aborted records.",
		Limits: "The finding needs an instance that was already running before the commit. It is not reported for " +
			"compacted topics or share groups.",
	},
})

func (d *diagnosis) checkOffsetsJumped() {
	var largest *lag.PartitionLag
	for p := range d.lagging {
		isRecent := p.Jump != nil && d.Now-p.Jump.At <= eventWindow && p.Lost == 0 // messagesLost reports a deleted backlog
		if !isRecent || d.wasResetAfter(p.Jump.At, p.Partition, p.Jump.From) {
			continue
		}
		if largest == nil || p.Jump.To-p.Jump.From > largest.Jump.To-largest.Jump.From {
			largest = p
		}
	}
	if largest == nil {
		return
	}
	j := largest.Jump
	f := engine.Finding{Severity: engine.Info, Confidence: rebalance.Likely, Since: j.At, Until: j.At, Rule: d.Rule}
	if d.inquire(&f).wasQuotaRaised(period{From: j.At - engine.LateCommitLimit, Until: j.At}) {
		return
	}
	text := describeJump(d.ID, largest.Partition, j)
	for _, c := range d.ChangesBetween(j.At-engine.LateCommitLimit, j.At, delta.ReplicasChanged, delta.LeaderUnclean, delta.LeaderEmptied) {
		if c.MayConcern(largest.Partition) {
			f.Severity, f.Partitions = engine.Critical, partitions{largest.Topic: {largest.Number}}
			text.Summary += ". That was just after " + describeMove(c)
			break
		}
	}
	// A consumer whose bottleneck has gone stays fast.
	isSlowAgain := isWorkingOff(largest) && largest.ReadRate > 0 && float64(j.To-j.From)/largest.ReadRate*second >= minute
	followsRebalance := slices.ContainsFunc(d.rebalances, func(r *rebalance.Rebalance) bool {
		return period{From: r.StartedAt, Until: r.StartedAt + lateCommit}.Has(j.At)
	})
	if f.Severity == engine.Info && isSlowAgain && followsRebalance {
		f.Severity, f.Partitions, f.Place = engine.Critical, partitions{largest.Topic: {largest.Number}}, inApplication
		text.Summary = fmt.Sprintf("%s probably skipped up to %s in %s when it rebalanced", humanize.Name(d.ID),
			humanize.Count(j.To-j.From, "message"), humanize.Partition(largest.Topic, largest.Number))
		text.Detail = "It has been slow again since, at " + wording.Rate(largest.ReadRate) + " per second."
	}
	e, hasMoved := d.inquire(&f).movedOffset(largest.Topic, largest.Number, j.At)
	if hasMoved {
		f.ClientEvent, f.Place = e.number, inApplication
		text.Summary = fmt.Sprintf("%s skipped up to %s in %s, because its client moved the offset", humanize.Name(d.ID),
			humanize.Count(j.To-j.From, "message"), humanize.Partition(largest.Topic, largest.Number))
	}
	text.Remedy = engine.Offer(engine.Step{Text: fmt.Sprintf("If that was not intended, stop the group and reset the partition to offset %d, which also "+
		"repeats the later messages.", j.From)},
		engine.OnlyIf(hasMoved, fmt.Sprintf("Search the client's log for an offset reset or a seek, or check whether the messages from "+
			"offset %d on were processed.", j.From)),
		d.isInLog(largest.Partition, j.From)).Text
	d.add(f, text)
}

func describeJump(group string, p lag.Partition, j *lag.Jump) findingText {
	return findingText{
		Summary: fmt.Sprintf("%s suddenly advanced by %s in %s: either it skipped them, or it became much faster", humanize.Name(group),
			humanize.Count(j.To-j.From, "message"), humanize.Partition(p.Topic, p.Number)),
		Evidence: fmt.Sprintf("One commit went from offset %d to %d, although the group had consumed only %s per second.",
			j.From, j.To, wording.Rate(j.Rate)),
	}
}
