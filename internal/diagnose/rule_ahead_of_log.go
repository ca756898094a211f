package diagnose

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "aheadOfLog", Stage: Continuity, Rank: 200,
	Needs: Lag,
	Check: (*diagnosis).checkAheadOfLog,
	Manual: manual{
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
	f, text := Finding{Severity: d.unlessDormant(Warning), Partitions: ahead}, describeAheadOfLog(d.ID, d.lag.Ahead, ahead)
	c, leader, truncated := d.truncation()
	text.Remedy = offer(step{text: "Stop the group and reset its offsets in " + somePartitions(truncated) + " to a time just before the log changed, " +
		"from which it consumes some messages again. Otherwise auto.offset.reset applies."},
		precondition{truncated != nil, "Find out what committed them. Check kraftside history for the topic, any tool that copies offsets, " +
			"and the client's commit logic. A consumer that starts now applies auto.offset.reset."}).text
	if truncated != nil {
		f.Confidence, f.Place, f.Since, f.sharedID = rebalance.Likely, inCluster, c.at, fmt.Sprint("logTruncated/", c.offset)
		if len(d.Members) > 0 {
			f.Severity = Critical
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
func (d *diagnosis) truncation() (election change, leader kafka.NodeID, truncated partitions) {
	for p := range d.lagging {
		if p.Ahead <= 0 {
			continue
		}
		elections := d.changesBetween(p.CommittedAt-lateCommitLimit, d.now, delta.LeaderUnclean, delta.LeaderEmptied)
		i := slices.IndexFunc(elections, func(c change) bool { return c.mayConcern(p.Partition) })
		if i < 0 {
			continue
		}
		if truncated == nil {
			election, leader = elections[i], leaderOf(d.topics, p.Partition)
		}
		truncated.add(p.Topic, p.Number)
	}
	return election, leader, truncated
}

// describeMove returns a clause for a reassignment or an election.
func describeMove(c change) string {
	if c.Kind == delta.ReplicasChanged {
		return humanize.Partition(c.Topic, c.Partition) + " was reassigned"
	}
	return humanize.Escape(c.Summary())
}

// describeAheadOfLog describes committed offsets that exceed the log end offsets by a total of ahead.
func describeAheadOfLog(group string, ahead int64, partitions map[string][]int32) findingText {
	return findingText{
		Summary: fmt.Sprintf("The committed offsets of %s exceed the log end offsets of %s by %d",
			humanize.Name(group), somePartitions(partitions), ahead),
		Evidence: "Possible causes are a re-created topic, a truncated log, offsets from another cluster, or a client that commits too far.",
	}
}
