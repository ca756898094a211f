package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"math"
	"slices"
)

var _ = define(rule{
	Kind: "offsetResetApplied", Place: inApplication, Rank: 340,
	Needs: engine.State,
	Was:   "fell back to auto.offset.reset",
	Check: (*diagnosis).checkOffsetResetApplied,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "`auto.offset.reset` decided where a partition's new owner started.",
		Evidence: "*Lag.* A partition that holds messages got a new owner while it had no committed offset. The " +
			"finding is a warning if an earlier owner had been sent a message at least 10 s before, and never committed " +
			"it.",
		Confirm: "Check the client's `auto.offset.reset`. Most clients log the offset that they reset to.",
		Fix: "Only if messages were skipped, stop the group and reset its offsets in those partitions. To prevent this, set " +
			"`auto.offset.reset=earliest`.",
		// No record holds the value of auto.offset.reset, so the finding also appears, as info, for a new group in which a member
		// consumed the backlog of all its partitions before its first commit.
		FalseAlarms: "Kafka does not record the client's `auto.offset.reset`. If it is `earliest`, no message was " +
			"skipped.",
		// The backlog is measured up to one lag.interval after the owner changed, so it includes messages written in between. At
		// most 256 partitions without a commit are watched per group.
		Limits: "The finding needs an instance that was running when the owner changed.",
	},
})

// checkOffsetResetApplied reports partitions whose new owner found no committed offset, and therefore applied auto.offset.reset.
func (d *diagnosis) checkOffsetResetApplied() {
	for _, first := range []bool{false, true} {
		f := engine.Finding{Severity: engine.Info, Background: true}
		var affected partitions
		var total lag.Reset
		for i := range d.uncommitted {
			u := &d.uncommitted[i]
			r := &u.Reset
			isRecent := r.Count > 0 && r.First == first && u.At-r.At <= eventWindow
			if !isRecent || first && d.restartedSince(r.At) || d.wasResetAfter(r.At, u.Partition, math.MaxInt64) {
				continue
			}
			affected.Add(u.Topic, u.Number)
			total.Count, total.Messages, f.Since = max(total.Count, r.Count), total.Messages+r.Messages, max(f.Since, r.At)
			if u.DeliveredAt > 0 && r.At-u.DeliveredAt >= normalRebalance {
				f.Severity, f.Background = engine.Warning, false
			}
		}
		if f.Partitions = affected; affected != nil {
			d.add(f, describeOffsetResetApplied(d.ID, affected, total.Count, total.Messages, first))
			return
		}
	}
}

// restartedSince reports whether a member has left the group since the given time. Its successor resumed at a committed
// offset, so how the group first started no longer explains what its members receive.
func (d *diagnosis) restartedSince(at int64) bool {
	return slices.ContainsFunc(d.rebalances, func(r *rebalance.Rebalance) bool {
		return r.StartedAt > at && slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Left })
	})
}

// describeOffsetResetApplied describes partitions that got a new owner count times while they held messages and had no committed
// offset. messages is an upper bound. first is set if they had no previous owner.
func describeOffsetResetApplied(group string, partitions map[string][]int32, count int, messages int64, first bool) findingText {
	if first {
		return findingText{
			Summary: fmt.Sprintf("%s had no committed offset in %s, so auto.offset.reset decided whether it "+
				"read or skipped a backlog of up to %s",
				humanize.Name(group), engine.SomePartitions(partitions), humanize.Count(messages, "message")),
			Evidence: "With earliest, nothing was skipped. With latest, the default of most clients, the group started at the log end.",
			Detail:   "No record holds that setting.",
			Remedy:   "Check the client's auto.offset.reset, and whether the application needs those messages.",
		}
	}
	times := ""
	if count > 1 {
		times = fmt.Sprintf(" %d times", count)
	}
	return findingText{
		Summary: fmt.Sprintf("%s had no committed offset in %s when ownership changed%s, so auto.offset.reset applied",
			humanize.Name(group), engine.SomePartitions(partitions), times),
		Evidence: "The log held up to " + humanize.Count(messages, "message") + ".",
		Detail:   "With latest, the new owner skipped any that were unprocessed. With earliest, it started over.",
		Remedy: "If the previous owner received messages there, check why it did not commit. If messages were skipped, " +
			"configure the client to start at the earliest offset.",
	}
}
