package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "assignedTopicDeleted", Place: inCluster, Rank: 90, Problem: engine.ProgressProblem,
	Needs:      engine.Members,
	Supersedes: missingCommits,
	Was:        "was assigned a deleted topic{for}",
	Check:      (*diagnosis).checkAssignedTopicDeleted,
	Manual: engine.Manual{
		Stage:   engine.Ownership,
		Meaning: "The members have not noticed that a topic was deleted or re-created.",
		Evidence: "A member is still assigned a topic ID that no longer exists. Classic assignments have no topic IDs, " +
			"so the evidence for a classic group is that the topic was re-created, and the group has neither rebalanced " +
			"nor committed since. For other types of groups, the finding becomes critical when messages in the new topic " +
			"have had no owner for longer than the [stall limit](baselines.md#stalls).",
		Confirm:     "`kraftside history` shows the deletion, and the group has not rebalanced since.",
		Fix:         "Restart the members.",
		FalseAlarms: "A classic member that has noticed the new topic, but has had nothing to commit, looks the same.",
	},
})

func (d *diagnosis) checkAssignedTopicDeleted() {
	if d.IsConsumerGroup() {
		d.checkTopicIDs()
		d.checkRecreated()
	}
}

// checkTopicIDs reports members that are assigned a topic ID that no longer exists.
func (d *diagnosis) checkTopicIDs() {
	// The next heartbeat normally replaces the assignment. The topic may also be newer than the metadata read so far.
	isSettled := d.Hash != nil && d.Now-d.Hash.Timestamp > minute && d.Now-d.Answer.Since > minute
	if !isSettled || d.hiddenTopics != nil {
		return
	}
	var outdated []*groups.Member
	for _, m := range d.Members {
		for i := range m.Assigned {
			if d.isDeleted(&m.Assigned[i]) {
				outdated = append(outdated, m)
			}
		}
	}
	if outdated != nil {
		ids, members := describeMembers(slices.Compact(outdated))
		f := engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Members: ids}
		d.judgeUncommitted(&f, Unassigned(d.Group.Group, d.Topics))
		d.add(f, describeAssignedTopicDeleted(d.ID, members))
	}
}

// checkRecreated reports a topic that was re-created during a classic group's current generation. Classic assignments
// have no topic IDs, but Kafka removes the offsets of a subscribed topic only when the topic is deleted.
func (d *diagnosis) checkRecreated() {
	for _, e := range slices.Backward(d.events) {
		topic, exists := d.Topics.ByName(e.Topic)
		wasDeleted := e.Kind == groups.OffsetsRemoved && e.HadMembers && d.subscribes(e.Topic)
		if d.Polled { // a coordinator that is loading can report no offsets
			wasDeleted = wasDeleted && d.surroundings.wasDeleted(&e)
		}
		inThisGeneration := d.Type == groups.Classic && e.Epoch == d.Epoch && !d.changedWithin(d.Now-e.First)
		isRecreated := wasDeleted && exists
		if !isRecreated || !inThisGeneration || d.Now-e.Last < slowRebalance {
			continue
		}
		// Members that commit again have noticed. If they commit their old positions, that is reported as aheadOfLog.
		if slices.ContainsFunc(d.offsets, func(o groups.CommittedOffset) bool { return o.Topic == e.Topic }) {
			continue
		}
		var affected partitions
		for number := range topic.Partitions() {
			affected.Add(e.Topic, number)
		}
		d.add(engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Partitions: affected.Sorted(), Since: e.First},
			describeTopicRecreated(d.ID, e.Topic))
		return
	}
}

// describeAssignedTopicDeleted describes members whose assignment refers to a topic ID that no longer exists.
func describeAssignedTopicDeleted(group string, members []wording.GroupMember) findingText {
	return findingText{
		Summary:  "The assignment of " + humanize.Name(group) + " still refers to a topic that was deleted or re-created",
		Evidence: "The topic ID assigned to " + engine.SomeMembers(members) + " is not in the cluster metadata.",
		Remedy:   "Restart the affected members.",
	}
}

// describeTopicRecreated describes a topic that was deleted and created again after a classic group's last rebalance.
func describeTopicRecreated(group, topic string) findingText {
	return findingText{
		Summary: "Topic " + humanize.Name(topic) + " was deleted and re-created, but " + humanize.Name(group) +
			" has not rebalanced since",
		Evidence: "Kafka removed the group's offsets with the topic.",
		Detail:   "A member that keeps its old position misses messages.",
		Remedy:   "Restart the members.",
	}
}
