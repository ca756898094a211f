package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"slices"
)

var _ = define(rule{
	Kind: "assignedToNonSubscriber", Place: inApplication, Rank: 80, Problem: engine.ProgressProblem,
	Needs:      engine.Members,
	Supersedes: append([]engine.Kind{"subscriptionsDiffer"}, missingCommits...),
	Was:        "had partitions assigned to a member that did not subscribe to them{for}",
	Check:      (*diagnosis).checkAssignedToNonSubscriber,
	Manual: engine.Manual{
		Stage: engine.Ownership,
		Meaning: "A partition is not consumed, because it is assigned to a member that does not subscribe to its " +
			"topic.",
		Evidence: "In a classic group, a member's assignment contains a topic that its subscription does not.",
		Confirm: "Compare `kafka-consumer-groups.sh --describe --members --verbose` with the topics in that client's " +
			"configuration.",
		Fix: "If two applications share the `group.id`, give each its own.",
	},
})

func (d *diagnosis) checkAssignedToNonSubscriber() {
	if !d.IsConsumerGroup() {
		return
	}
	var unwanted partitions
	var owners []*groups.Member
	for _, m := range d.Members {
		// Only a classic group's leader can make this mistake. A Kafka Streams assignment is not listed by topic.
		if m.Classic == nil || m.Classic.Streams != nil || len(m.SubscribedTopics) == 0 {
			continue
		}
		for i := range m.Assigned {
			t := &m.Assigned[i]
			if len(t.Partitions) > 0 && !slices.Contains(m.SubscribedTopics, t.Topic) && !d.isDeleted(t) {
				unwanted.Add(t.Topic, t.Partitions...)
				owners = append(owners, m)
			}
		}
	}
	if unwanted != nil {
		ids, members := describeMembers(slices.Compact(owners))
		d.add(engine.Finding{Severity: engine.Critical, Partitions: unwanted.Sorted(), Members: ids},
			describeAssignedToNonSubscriber(d.ID, unwanted, members))
	}
}

// describeAssignedToNonSubscriber describes partitions whose owners do not subscribe to their topics.
func describeAssignedToNonSubscriber(group string, partitions map[string][]int32, owners []wording.GroupMember) findingText {
	return findingText{
		Summary: humanize.Name(group) + " does not consume " + engine.SomePartitions(partitions) +
			", because the assigned member does not subscribe to the topic",
		Evidence: "The group leader assigned these partitions to " + engine.SomeMembers(owners) + ".",
		Remedy:   "If two applications share this group.id, give each its own.",
	}
}
