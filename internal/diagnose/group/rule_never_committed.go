package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"slices"
)

var _ = define(rule{
	Kind: "neverCommitted", Rank: 230, Symptom: stalled,
	Needs: engine.Members | engine.Commits,
	Was:   "had partitions without a committed offset{for}",
	Check: (*diagnosis).checkNeverCommitted,
	Manual: engine.Manual{
		Stage: engine.Progress,
		Meaning: "An assigned partition has no committed offset, so `auto.offset.reset` decides where each restart " +
			"begins.",
		// With lag, it is a warning 90 s after a message was written to the partition while it had an owner. It is critical after 30
		// min if the group is less than a day old, unless the topic is compacted.
		Evidence: "A partition has been assigned for 30 s without a commit, which is only informational. The finding " +
			"becomes a warning when a message has waited for 90 s. If the group is new, it becomes critical after 30 min. " +
			"It stays informational for a group with a generated ID, because no later process would resume from its " +
			"offsets.",
		Confirm: "`kafka-consumer-groups.sh --describe` shows no current offset for the partition.",
		Fix:     "Check that the application commits, and that it is not stalled on its first batch.",
		FalseAlarms: "An application that stores its offsets elsewhere never commits. Some clients commit nothing until " +
			"they receive a message.",
	},
})

// firstCommitAfter is how long members may own partitions without any commit before that is reported. Most clients commit
// every 5 s.
const firstCommitAfter = 30 * second

// checkNeverCommitted reports assigned partitions that still have no committed offset. That is a warning only if their owners
// have certainly been sent a message, because some clients commit nothing until then.
func (d *diagnosis) checkNeverCommitted() {
	if !d.IsConsumerGroup() || len(d.offsets) > 0 && len(d.uncommitted) == 0 {
		return
	}
	var delivered, backlogged partitions
	var deliveredAt, messages int64
	inDoubt := false
	for _, m := range d.Members {
		busy := d.worksOffBacklog(m)
		d.eachAssigned(m, func(partition lag.Partition, _ *lag.PartitionLag) {
			switch u := d.uncommittedState(partition); {
			case u == nil || u.Messages < 0:
				inDoubt = true
			case u.Committed || u.Messages == 0 || d.IsExplained(d.Rule.Kind, partition):
			case u.DeliveredAt > 0 && u.At-u.DeliveredAt >= stallWarning+d.designedDelay(&lag.PartitionLag{Partition: partition}) && !busy:
				delivered.Add(u.Topic, u.Number)
				deliveredAt = max(deliveredAt, u.DeliveredAt)
			default:
				backlogged.Add(u.Topic, u.Number)
				messages += u.Messages
			}
		})
	}
	if delivered != nil {
		ids, owners := describeMembers(d.owners(delivered.Sorted()))
		f := engine.Finding{Severity: engine.Warning, Partitions: delivered, Members: ids, Since: deliveredAt, SinceIsBound: true}
		if len(d.offsets) == 0 && generatedID.MatchString(d.ID) { // no later process could resume from a commit
			f.Severity = engine.Info
		} else if d.uncommitted[0].At-deliveredAt >= baseline.UnknownLimit && d.shouldCommit(delivered) {
			f.Severity = engine.Critical
		}
		d.add(f,
			describeReceivedWithoutCommit(d.ID, delivered, d.uncommitted[0].At-deliveredAt, owners))
		return
	}
	since := d.stableSince()
	switch {
	case since == 0 || d.Now-since < firstCommitAfter:
	case backlogged != nil:
		d.add(engine.Finding{Severity: engine.Info, Partitions: backlogged.Sorted(), Since: since, SinceIsBound: true},
			describeBacklogWithoutCommit(d.ID, backlogged, messages, d.Now-since))
	case len(d.offsets) > 0 || d.IsExplainedAnywhere():
	case inDoubt:
		d.add(engine.Finding{Severity: engine.Info, Since: since, SinceIsBound: true}, describeNeverCommitted(d.ID, d.Now-since))
	case slices.ContainsFunc(d.Members, func(m *groups.Member) bool { return countPartitions(m.Assigned) > 0 }):
		d.add(engine.Finding{Severity: engine.Info, Since: since, SinceIsBound: true}, describeNothingToConsume(d.ID, d.SubscribedTopics))
	}
}

// shouldCommit reports whether nothing suggests that the group consumes some of the partitions without commits on purpose.
// Applications read compacted topics as tables and broadcasts under generated IDs, and a day without commits is a habit.
func (d *diagnosis) shouldCommit(of partitions) bool {
	a := &d.baseline.Activity
	if a.StartIsBound || d.Now-d.baseline.FirstSeen >= baseline.FadeAfter || generatedID.MatchString(d.ID) {
		return false
	}
	for topic := range of {
		if !d.Configs.Retention(topic, d.Coordinator).Compact {
			return true
		}
	}
	return false
}

// worksOffBacklog reports whether a member is advancing through a backlog, which can keep it from its other partitions.
func (d *diagnosis) worksOffBacklog(m *groups.Member) (found bool) {
	d.eachAssigned(m, func(_ lag.Partition, p *lag.PartitionLag) {
		found = found || p != nil && isWorkingOff(p)
	})
	return found
}

// stableSince returns when the group's last rebalance completed, or 0 if that is unknown or it has not completed.
func (d *diagnosis) stableSince() int64 {
	if len(d.rebalances) == 0 {
		return 0
	}
	return d.rebalances[0].CompletedAt
}

// describeNeverCommitted describes a group whose members have owned partitions for ownedMs without any committed offset.
func describeNeverCommitted(group string, ownedMs int64) findingText {
	return findingText{
		Summary:  humanize.Name(group) + " has not committed any offsets in the " + humanize.Seconds(ownedMs) + " since its last rebalance",
		Evidence: "Without a committed offset, auto.offset.reset decides where each restart begins.",
		Detail:   "Some clients commit nothing until they receive a message.",
		Remedy:   "If the topic has traffic, commit after processing, unless the application stores its offsets elsewhere.",
	}
}

// describeNothingToConsume describes a group that has no committed offsets, and whose assigned partitions are all empty.
func describeNothingToConsume(group string, topics []string) findingText {
	return findingText{
		Summary: humanize.Name(group) + " has nothing to consume, because its assigned partitions are empty",
		Remedy: "If you expect messages, check that producers write to " +
			humanize.And(humanize.Limit(humanize.Names(topics), engine.MaxInSummary)) + " in this cluster, and the topic's retention.",
	}
}

// describeBacklogWithoutCommit describes partitions that hold messages, and have been assigned for ownedMs without a commit.
func describeBacklogWithoutCommit(group string, partitions map[string][]int32, messages, ownedMs int64) findingText {
	return findingText{
		Summary: fmt.Sprintf("%s has no committed offset in %s after %s, although the log holds %s",
			humanize.Name(group), engine.SomePartitions(partitions), humanize.Seconds(ownedMs), humanize.Count(messages, "message")),
		Evidence: "Without a committed offset, a consumer starts where auto.offset.reset says.",
		Detail:   "With latest, the default of most clients, it skips the existing messages.",
		Remedy: "To consume the existing messages, start at the earliest offset. If the consumer already does, check " +
			"that it gets through its first batch and commits.",
	}
}

// describeReceivedWithoutCommit describes partitions that have no committed offset, although their owners were sent a message at
// least agoMs ago.
func describeReceivedWithoutCommit(group string, partitions map[string][]int32, agoMs int64, owners []wording.GroupMember) findingText {
	return findingText{
		Summary: humanize.Name(group) + " has no committed offset in " + engine.SomePartitions(partitions) +
			", although messages have been arriving for at least " + humanize.Seconds(agoMs),
		Evidence: "Assigned to " + engine.SomeMembers(owners) + ".",
		Detail: "Every restart or rebalance falls back to auto.offset.reset, " +
			"which repeats or skips messages, unless the application stores its offsets elsewhere.",
		Remedy: "Check that the application commits.",
	}
}
