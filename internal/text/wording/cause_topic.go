package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file describes rebalance causes and triggers that come from the cluster metadata. A trigger reads well after
// "triggered when".

// TopicWasCreated returns a message stating that a topic was created.
func TopicWasCreated(topic string) string { return "topic " + humanize.Name(topic) + " was created" }

// TopicWasDeleted returns a message stating that a topic was deleted.
func TopicWasDeleted(topic string) string { return "topic " + humanize.Name(topic) + " was deleted" }

// TopicWasRecreated returns a message stating that a topic was deleted and re-created with the same name.
func TopicWasRecreated(topic string) string { return TopicWasDeleted(topic) + " and re-created" }

// TopicGrew returns a message stating that a topic's partition count changed.
func TopicGrew(topic string, before, after int) string {
	verb := "grew"
	if after < before {
		verb = "shrank" // possible only if the metadata log lost records
	}
	return fmt.Sprintf("topic %s %s from %d to %s", humanize.Name(topic), verb, before, humanize.Count(after, "partition"))
}

// StreamsSourceGrew returns a message stating that a Kafka Streams application shut down because a source topic gained
// partitions.
func StreamsSourceGrew(topic string, before, after int) string {
	return TopicGrew(topic, before, after) + ", and Kafka Streams shuts down when its internal topics no longer match"
}

// RackMove is a change of a broker's rack. A nil rack means that the broker had none.
type RackMove struct {
	Broker        kafka.NodeID
	Before, After *string
	Unregistered  bool
}

// BrokerRackMoved describes a change of a broker's rack.
func BrokerRackMoved(m RackMove) string {
	switch {
	case m.Before == nil:
		return fmt.Sprintf("broker %d registered in %s", m.Broker, humanize.Name(*m.After))
	case m.After == nil && m.Unregistered:
		return fmt.Sprintf("broker %d in %s was unregistered", m.Broker, humanize.Name(*m.Before))
	case m.After == nil:
		return fmt.Sprintf("broker %d moved from %s to no rack", m.Broker, humanize.Name(*m.Before))
	}
	return fmt.Sprintf("broker %d moved from %s to %s", m.Broker, humanize.Name(*m.Before), humanize.Name(*m.After))
}

// ReplicaRacksChanged returns a message stating that a topic's replica racks changed, with the known causes: the broker
// rack changes in moves and, if reassigned is true, a reassignment.
func ReplicaRacksChanged(topic string, reassigned bool, moves []RackMove) string {
	var events []string
	if reassigned {
		events = append(events, "replicas were reassigned")
	}
	for _, m := range moves {
		events = append(events, BrokerRackMoved(m))
	}
	racks := "the replica racks of topic " + humanize.Name(topic)
	if len(events) == 0 {
		return racks + " changed"
	}
	return humanize.And(events) + ", which changed " + racks
}

// SeenByPolling explains why a cause that was found by comparing two polls is not certain.
const SeenByPolling = "the change was found by polling, which can miss other changes"

// OriginNotRetained is the message that explains why a cause is uncertain when the records that changed the topic are
// no longer retained.
const OriginNotRetained = "the records that changed the topic are older than the retained metadata history"

// RegexFirstResolved returns a message stating that the coordinator resolved a new regular expression.
func RegexFirstResolved(regex string) string {
	return "regex " + humanize.Name(regex) + " was resolved for the first time"
}

// RegexMatches returns a message stating that a regular expression started to match a topic. created is set if the
// topic is new.
func RegexMatches(regex, topic string, created bool) string {
	if created {
		return TopicWasCreated(topic) + " and matches regex " + humanize.Name(regex)
	}
	return "regex " + humanize.Name(regex) + " now matches topic " + humanize.Name(topic)
}

// RegexStoppedMatching returns a message stating that a regular expression no longer matches a topic. deleted is true
// if the topic was deleted.
func RegexStoppedMatching(regex, topic string, deleted bool) string {
	if deleted {
		return "topic " + humanize.Name(topic) + ", which matched regex " + humanize.Name(regex) + ", was deleted"
	}
	return "regex " + humanize.Name(regex) + " no longer matches topic " + humanize.Name(topic)
}

// RegexRefreshed is the message for a rebalance that was triggered by the coordinator's periodic refresh of regex
// subscriptions.
const RegexRefreshed = "the coordinator refreshed its regex subscriptions, as it does every 10 minutes"

// RegexRefreshedByTopic returns the message for a rebalance that was triggered when the creation of topic made the
// coordinator refresh its regex subscriptions.
func RegexRefreshedByTopic(topic string) string {
	return TopicWasCreated(topic) + ", which made the coordinator refresh its regex subscriptions"
}

// TopicMetadataChanged returns the message for a rebalance that was triggered when a metadata change evicted a cached
// topic hash. effect is the result of LeftISR, RejoinedISR or BecameLeader, or is empty.
func TopicMetadataChanged(topic, effect string) string {
	if effect == "" {
		return "the metadata of topic " + humanize.Name(topic) + " changed"
	}
	return effect + " of topic " + humanize.Name(topic)
}

// LeftISR returns a message stating that a replica is no longer in sync.
func LeftISR(broker kafka.NodeID, partition int32) string {
	return fmt.Sprintf("broker %d left the ISR of partition %d", broker, partition)
}

// RejoinedISR returns a message stating that a replica is in sync again.
func RejoinedISR(broker kafka.NodeID, partition int32) string {
	return fmt.Sprintf("broker %d rejoined the ISR of partition %d", broker, partition)
}

// BecameLeader returns a message stating that a partition has a new leader.
func BecameLeader(broker kafka.NodeID, partition int32) string {
	return fmt.Sprintf("broker %d became the leader of partition %d", broker, partition)
}

// CoordinatorElected returns the message for a rebalance that was triggered by a change of coordinator. from is
// kafka.NoNode if there was no previous coordinator.
func CoordinatorElected(from, to kafka.NodeID) string {
	if from == kafka.NoNode {
		return fmt.Sprintf("broker %d became the coordinator", to)
	}
	return fmt.Sprintf("the coordinator moved from broker %d to broker %d", from, to)
}

// namedList formats a noun followed by the given names, as in "topic a" or "topics a and b".
func namedList(noun string, names []string) string {
	if len(names) != 1 {
		noun += "s"
	}
	return noun + " " + humanize.And(humanize.Names(names))
}

// namedWas returns the result of namedList followed by "was" or "were".
func namedWas(noun string, names []string) string {
	if len(names) == 1 {
		return namedList(noun, names) + " was"
	}
	return namedList(noun, names) + " were"
}
