package wording

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file holds the sentences about groups whose state comes from polling their coordinators.

// These messages explain what polling cannot determine about a group.
const (
	NotDescribedYet = "the coordinator has not reported the group's members yet"
	// PolledDeparture explains why the cause of a member's removal is uncertain.
	PolledDeparture = "the member is missing from a later poll, which does not show whether it left or timed out"
	// PolledTopicChange explains why a topic change is only the likely cause of a rebalance.
	PolledTopicChange = "the topic changed earlier, but polling does not show what triggered the rebalance"
	// PolledNoDifference explains why the cause of a polled rebalance is unknown.
	PolledNoDifference = "the polls show no difference that explains it; a member may have left and rejoined between them"
	// PlanReleaseUnknown explains why a consumer group may or may not react to a rack change.
	PlanReleaseUnknown = "the coordinator's Kafka version is not known, and Kafka 4.0 ignores replica racks"
	// PlanMembersUnknown explains why the effect of a plan on a group cannot be predicted.
	PlanMembersUnknown = "the group's members and subscriptions are not known, so the plan may or may not affect it"
	// PlanLeaderUnknown explains why a classic group may or may not react to a rack change.
	PlanLeaderUnknown = "only some members have client.rack set, and polling does not show which one leads the group"
)

// PolledEpochs states how many epochs, or generations of a classic group, lie between the two polls of a rebalance.
// Generations are estimated from the generation that the members last belonged to.
func PolledEpochs(count int32, classic bool) string {
	if classic {
		return fmt.Sprintf("the group went through about %d generations between two polls; this is their net effect", count)
	}
	return fmt.Sprintf("the epoch was bumped %d times between two polls; this is the net effect", count)
}

// polledRewind describes offsets that were lower in a later poll. A poll with members does not rule out that the group
// was stopped, reset and restarted since the previous poll.
func polledRewind(group string, c OffsetChange, hadMembers bool) Diagnosis {
	d := Diagnosis{
		Summary:  fmt.Sprintf("The offsets of %s were rewound by at least %s", humanize.Name(group), humanize.Count(c.Distance, "message")),
		Evidence: c.Evidence(),
	}
	if !hadMembers {
		d.Summary += ", probably by an offset reset, because the polls showed no members"
		return d
	}
	d.Summary += ", so those messages are read again"
	d.Remedy = "If this was not an offset reset, check whether the application seeks backward or commits out of order."
	return d
}

// polledSkip describes offsets that were higher in a later poll of an empty group.
func polledSkip(group string, c OffsetChange) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("The offsets of %s advanced by %s although the polls showed no members: either an offset "+
			"reset skipped them, or a consumer ran between two polls", humanize.Name(group), humanize.Count(c.Distance, "message")),
		Evidence: c.Evidence(),
	}
}

// UnreadableGroup returns why a group's state is unknown, given its record from a newer Kafka version. failure is why the last poll
// failed, if that is known.
func UnreadableGroup(record, failure string) string {
	return strings.TrimSuffix("the group has a record from a newer Kafka version: "+record+"; "+failure, "; ")
}

// NoCurrentPoll is why the polls of such a group do not help if they have no error of their own.
const NoCurrentPoll = "polling needs kafka.bootstrap and a coordinator that responds"
