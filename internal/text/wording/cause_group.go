package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file describes rebalance causes that concern a group as a whole.

// These are the messages for rebalance causes that take no parameters.
const (
	UpgradedToHash        = "the coordinator was upgraded from Kafka 4.0, which stored no metadata hash"
	DowngradedFromHash    = "the coordinator was downgraded to Kafka 4.0, which records topic metadata instead of a hash"
	UpgradedToValidation  = "the coordinator was upgraded from Kafka 4.1, which did not record topology validation"
	ShareStateInitialized = "the share state of new partitions was initialized, which made them assignable"
	SharesReassigned      = "a departed member left initialized share partitions unassigned"
	ShareOffsetsReset     = "a reset of the group's offsets was requested"
	AssignmentConfigured  = "the group's assignment configuration changed"
	WarmupCaughtUp        = "a warm-up task caught up and the assignment was refined"
	RebalanceRequested    = "a member requested a rebalance; membership, subscriptions and topics are unchanged"
	CauseUnknown          = "the cause is unknown"
)

// ShareStateOutdated describes a share group whose state lists both the deleted and the current version of a topic.
func ShareStateOutdated(topic string) string {
	return "topic " + humanize.Name(topic) + " was re-created, but the group's share state still lists the deleted " +
		"topic's partitions, which cannot be assigned"
}

// ShareStateUnassigned describes a share group whose state lists partitions that its latest target assignment omits.
func ShareStateUnassigned(topic string) string {
	return "the group's share state listed unassigned partitions of topic " + humanize.Name(topic) +
		", which can happen right after a topic is deleted"
}

// These messages explain why the cause of a rebalance is uncertain or unknown.
const (
	ClassicNotRecorded    = "Kafka records only that a classic group completed a rebalance, not why it started"
	ClassicTopicChanged   = ClassicNotRecorded + "; this change happened after the previous generation"
	EarlierRecordsMissing = "earlier records of the group are missing, for example because of log compaction"
	BeforeRetainedHistory = "the cause may be older than the retained metadata history"
	MetadataNotReadYet    = "the metadata log had not been read up to the time of the epoch bump"
	NoRecognizedCause     = "the records written with the epoch bump show no cause that kraftside recognizes"
	HashMatchesNothing    = "the hash that the coordinator stored matches no state of the metadata log"
	TooManyRackChanges    = "broker racks changed too often to try every possible explanation"
	ShareResetAssumed     = "only an offset reset is known to bump the epoch of an empty share group (KAFKA-20910)"
	PreviousHashWasZero   = "the previous hash was 0, which Kafka 4.1 writes when a member leaves a streams group"
)

// GroupConverted returns a message stating that a group changed its protocol. groupType is the new type.
func GroupConverted(groupType string) string {
	return "the group was converted to a " + groupType + " group"
}

// ClassicAssignorChanged returns a message stating that the members of a classic group selected a different assignor.
func ClassicAssignorChanged(before, after string) string {
	return "the group's assignor changed from " + humanize.Name(before) + " to " + humanize.Name(after)
}

// PreferredAssignorChanged returns a message stating that most members prefer a different server-side assignor. Either
// name may be empty.
func PreferredAssignorChanged(before, after string) string {
	name := func(assignor string) string {
		if assignor == "" {
			return "none"
		}
		return humanize.Name(assignor)
	}
	return "the assignor that most members prefer changed from " + name(before) + " to " + name(after)
}

// TopologyChecked returns a message that reports the result of validating a streams group's topology. A negative epoch
// means that the topology is invalid.
func TopologyChecked(epoch int32) string {
	if epoch < 0 {
		return "the group's topics no longer match its topology"
	}
	return fmt.Sprintf("the required topics exist and topology epoch %d passed validation", epoch)
}

// ProbingRebalance returns a message stating that the given generation scheduled a Kafka Streams probing rebalance.
func ProbingRebalance(generation int32) string {
	return fmt.Sprintf("generation %d scheduled a Kafka Streams probing rebalance to check warm-up tasks "+
		"(probing.rebalance.interval.ms)", generation)
}

// Handover holds the facts about the second generation of a cooperative rebalance, in which revoked partitions are
// assigned.
type Handover struct {
	Generation int32 // the generation that it continues
	Count      int   // how many partitions or tasks changed owner
	Tasks      bool
	From, To   []GroupMember
}

// FollowUpHandover returns the message for the second generation of a cooperative rebalance, in which revoked
// partitions or tasks move to their new owners.
func FollowUpHandover(h Handover) string {
	noun := "partition"
	if h.Tasks {
		noun = "task"
	}
	if h.Count == 0 {
		return fmt.Sprintf("follow-up to generation %d, in which members revoked %ss", h.Generation, noun)
	}
	name := func(members []GroupMember) string {
		if len(members) == 1 {
			return MemberInFull(members[0])
		}
		return humanize.Count(len(members), "member")
	}
	return fmt.Sprintf("follow-up to generation %d: %s moved from %s to %s",
		h.Generation, humanize.Count(h.Count, noun), name(h.From), name(h.To))
}

// FollowUpDelayed returns a message stating that Kafka Connect reassigned tasks after waiting for a worker that left in
// the given generation.
func FollowUpDelayed(generation int32, tasks []ConnectTask) string {
	return fmt.Sprintf("follow-up to generation %d: %s resumed after waiting for a departed worker "+
		"(scheduled.rebalance.max.delay.ms)", generation, connectTasks(tasks))
}

// FollowUpLateTopics returns a message stating that a follow-up generation assigned topics that the group leader had
// not yet discovered. This happens when a new member is the only subscriber to those topics.
func FollowUpLateTopics(topics []string) string {
	return "follow-up to the previous generation: members were assigned " + namedList("topic", topics) +
		", which the group leader had not yet discovered"
}

// ConnectTask is a Kafka Connect task.
type ConnectTask struct {
	Connector string
	Number    int32
}

// ConnectorsChanged describes changes to Kafka Connect connectors. Any of the lists may be empty.
func ConnectorsChanged(created, deleted []string, added []ConnectTask) string {
	var events []string
	if len(created) > 0 {
		events = append(events, namedWas("connector", created)+" created")
	}
	if len(deleted) > 0 {
		events = append(events, namedWas("connector", deleted)+" deleted")
	}
	if len(added) == 1 {
		events = append(events, "connector "+connectTasks(added)+" was added")
	} else if len(added) > 1 {
		events = append(events, "connector "+connectTasks(added)+" were added")
	}
	if len(events) == 0 {
		return "a connector configuration changed"
	}
	return humanize.And(events)
}

// connectTasks formats a list of tasks, using the names that Kafka Connect gives them.
func connectTasks(tasks []ConnectTask) string {
	names := make([]string, len(tasks))
	for i, t := range tasks {
		names[i] = humanize.Name(fmt.Sprintf("%s-%d", t.Connector, t.Number))
	}
	if len(names) == 1 {
		return "task " + names[0]
	}
	return "tasks " + humanize.And(humanize.Limit(names, humanize.MaxListed))
}
