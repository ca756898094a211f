package group

import (
	"fmt"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "aheadOfLog", Rank: 200,
	Needs: engine.Lag,
	Was:   "had committed offsets beyond the end of the log{for}",
	Check: (*diagnosis).checkAheadOfLog,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "The group has committed an offset that does not exist yet.",
		Evidence: "A committed offset exceeds the leader's log end offset, and not just its high watermark, which can step back " +
			"after an election. The finding is critical if the group has members and, since the commit, a replica that lacked some records has become the leader.",
		Confirm: "`kafka-consumer-groups.sh --describe` shows a current offset above the log end offset.",
		Fix: "Only if the log was truncated or re-created, stop the group, and reset its offsets to a time before that. " +
			"Otherwise, fix the client or the tool that committed them. If you do nothing, `auto.offset.reset` decides where the group continues.",
	},
})

func (d *diagnosis) checkAheadOfLog() {
	ahead := d.partitionsWhere(func(p *lag.PartitionLag) bool { return p.Ahead > 0 })
	if ahead == nil {
		return
	}
	f, text := engine.Finding{Severity: d.unlessDormant(engine.Warning), Partitions: ahead}, describeAheadOfLog(d.ID, d.lag.Ahead, ahead)
	c, leader, truncated := d.truncation()
	text.Remedy = engine.Offer(engine.Step{Text: "Stop the group and reset its offsets in " + engine.SomePartitions(truncated) +
		" to a time just before the log changed, " +
		"from which it consumes some messages again. Otherwise auto.offset.reset applies."},
		engine.OnlyIf(truncated != nil, "Find out what committed them. Check kraftside history for the topic, any tool that copies offsets, "+
			"and the client's commit logic. A consumer that starts now applies auto.offset.reset.")).Text
	if truncated != nil {
		f.Confidence, f.Place, f.Since, f.SharedID = rebalance.Likely, inCluster, c.At, fmt.Sprint("logTruncated/", c.Offset)
		if len(d.Members) > 0 {
			f.Severity = engine.Critical
		}
		text.Summary += ", probably because " + humanize.Escape(c.Summary())
		text.Evidence = fmt.Sprintf("The leader is broker %d.", leader)
		text.Detail = "New messages reuse offsets that the group has already committed."
		text.Remedy += " To prevent this, use several replicas, and keep unclean.leader.election.enable off."
	}
	d.add(f, text)
}

// truncation returns the partitions whose log an election has shortened since the group committed beyond its current end, and the
// election and the leader of the first one.
func (d *diagnosis) truncation() (election engine.Change, leader kafka.NodeID, truncated partitions) {
	for p := range d.lagging {
		if p.Ahead <= 0 {
			continue
		}
		elections := d.ChangesBetween(p.CommittedAt-engine.LateCommitLimit, d.Now, delta.LeaderUnclean, delta.LeaderEmptied)
		i := slices.IndexFunc(elections, func(c engine.Change) bool { return c.MayConcern(p.Partition) })
		if i < 0 {
			continue
		}
		if truncated == nil {
			election, leader = elections[i], leaderOf(d.Topics, p.Partition)
		}
		truncated.Add(p.Topic, p.Number)
	}
	return election, leader, truncated
}

// describeMove returns a clause for a reassignment or an election.
func describeMove(c engine.Change) string {
	if c.Kind == delta.ReplicasChanged {
		return humanize.Partition(c.Topic, c.Partition) + " was reassigned"
	}
	return humanize.Escape(c.Summary())
}

// describeAheadOfLog describes committed offsets that exceed the log end offsets by a total of ahead.
func describeAheadOfLog(group string, ahead int64, partitions map[string][]int32) findingText {
	return findingText{
		Summary: fmt.Sprintf("The committed offsets of %s exceed the log end offsets of %s by %d",
			humanize.Name(group), engine.SomePartitions(partitions), ahead),
		Evidence: "Possible causes are a re-created topic, a truncated log, offsets from another cluster, or a client that commits too far.",
	}
}
