package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file describes metadata that was polled. It states what the brokers reported, not what made them do so.

// ChangeSource returns a message stating that kraftside switched to polling, or back to the metadata log.
func ChangeSource(polls bool) string {
	if polls {
		return "kraftside switched from the metadata log to polling; changes since it last read the log are missing"
	}
	return "kraftside switched from polling to the metadata log"
}

// PolledTopicAppeared returns a message stating that a topic was created or became visible.
func PolledTopicAppeared(topic string, partitions int) string {
	return fmt.Sprintf("topic %s appeared with %s", topic, humanize.Count(partitions, "partition"))
}

// PolledTopicDisappeared returns a message stating that a topic was deleted or became hidden.
func PolledTopicDisappeared(topic string) string { return fmt.Sprintf("topic %s disappeared", topic) }

// PolledBrokerAppeared returns a message stating that a broker is listed for the first time. rack holds the broker's
// rack, or is empty if it has none.
func PolledBrokerAppeared(broker kafka.NodeID, rack []string) string {
	if len(rack) == 0 {
		return fmt.Sprintf("broker %d appeared", broker)
	}
	return fmt.Sprintf("broker %d appeared %s", broker, inRack(rack))
}

// PolledBrokerDisappeared returns a message stating that a broker without replicas is no longer listed.
func PolledBrokerDisappeared(broker kafka.NodeID) string {
	return fmt.Sprintf("broker %d is no longer listed", broker)
}

// PolledBrokerDown returns a message stating that a broker is no longer offered to clients.
func PolledBrokerDown(broker kafka.NodeID, loss ReplicaLoss) string {
	return fmt.Sprintf("broker %d became unavailable%s", broker, loss.suffix())
}

// PolledBrokerUp returns a message stating that a broker is offered to clients, and how many offline partitions
// regained a leader.
func PolledBrokerUp(broker kafka.NodeID, recovered int) string {
	if recovered == 0 {
		return fmt.Sprintf("broker %d became available", broker)
	}
	return fmt.Sprintf("broker %d became available, and %s a leader again", broker,
		humanize.Plural(recovered, "partition has", "partitions have"))
}

// ListingsMayBeIncomplete warns that polls do not show what ACLs hide. It covers topics, groups or both.
func ListingsMayBeIncomplete(topics, groups bool) string {
	what := "topics and groups"
	if !groups {
		what = "topics"
	} else if !topics {
		what = "groups"
	}
	return "lists and counts omit any " + what + " that kraftside may not describe, because brokers hide them without an error"
}

// PartitionCountsPartial qualifies partition counts that come from polled metadata. denied reports that some topics are
// known to be hidden.
func PartitionCountsPartial(denied bool) string {
	if denied {
		return "partition counts are lower bounds, because kraftside may not describe every topic"
	}
	return "partition counts omit any topics that ACLs hide from kraftside"
}

// HashMatchesNoPoll explains why the cause of a rebalance is unknown if no polled metadata yields the stored hash.
const HashMatchesNoPoll = "the hash that the coordinator stored matches no polled metadata; " +
	"a change was undone between two polls, or kraftside cannot describe one of the topics"

// TopicsMayBeHidden explains why it is unknown whether subscribed topics exist.
func TopicsMayBeHidden(topics []string) string {
	return "the brokers do not list " + humanize.And(humanize.Limit(humanize.Names(topics), humanize.MaxListed)) +
		", on which kraftside may lack DESCRIBE"
}

// ChangedAroundGeneration explains why the cause of a classic group's rebalance is unknown if polls cannot order a topic
// change and the previous generation.
const ChangedAroundGeneration = "a subscribed topic changed at about the time of the previous generation, " +
	"and polling does not show which came first"

// LagTopicHidden explains why the lag is unknown for a group that has offsets in a topic that polls do not show.
func LagTopicHidden(topic string) string {
	return "the brokers do not list topic " + humanize.Name(topic) + "; if it exists, grant kraftside DESCRIBE on it"
}
