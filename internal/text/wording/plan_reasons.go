package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// These clauses explain why a planned change does or does not rebalance a group.
const (
	PlanNoMembersToRejoin = "the group has no members, so it does not rebalance"

	PlanLeaderMayRejoin = "whether the group leader rejoins depends on its client: since Kafka 4.4, " +
		"the Java client ignores brokers that are down, have no rack, or were down at the last assignment"

	PlanLeaderRejoinsOnRefresh = "the group leader rejoins if it refreshes its metadata during the change"

	PlanEachClientRejoins = "each librdkafka client watches the metadata itself and rejoins when it sees the change"

	PlanDownBrokerHasNoRack = "the group leader sets client.rack, " +
		"and clients before Kafka 4.4 treat a broker that is down as having no rack"

	PlanConnectLosesCoordinator = "the coordinator moves, " +
		"and a worker that cannot find it within heartbeat.interval.ms (3 s) stops its tasks and rejoins"

	PlanOnlyClassicMembers = "all members use the classic protocol, " +
		"so the coordinator compares hashes only when a member joins"

	PlanTransientChange = "the hash is the same before and after, " +
		"so the epoch is bumped only if a member heartbeats during the change"

	PlanRegexesOutdated = "the group's regular expressions still resolve to deleted topics; " +
		"they are resolved again when any topic is created or the coordinator moves"

	PlanRegexesRefreshed = "the group's regular expressions are resolved again within 10 minutes, " +
		"which causes another epoch bump"

	PlanShareStateRemoved = "a share group's epoch may be bumped again before the state of the deleted topic is removed"

	PlanShareStateInitialized = "a share group's epoch is bumped again when the state of the new partitions is " +
		"initialized"

	PlanInternalTopicsMissing = "some of the topology's internal topics are missing, and the coordinator creates them"

	PlanPatternSuspected = "the group's topics suggest a pattern subscription that matches the new topic, " +
		"but Kafka does not record the patterns of classic groups"

	PlanSubscriptionHidden = "the group is affected only if it subscribes to the new topic; " +
		"librdkafka does not report subscriptions to topics that do not exist"

	PlanShareGroupHasNoHash = "in this Kafka version, the coordinator stores no hash for share groups"

	PlanNoMembersToCompare = "the group has no members, " +
		"so the coordinator does not compute its hash until a member joins"

	PlanCoordinatorMayReturn = "the coordinator may temporarily move back to the preferred replica before that " +
		"broker has restarted, which causes two more epoch bumps"

	PlanTopologyValidated = "Kafka 4.1 did not record that the topology is valid, " +
		"so recording it for the first time counts as a change"

	PlanHashUnsupported = "Kafka 4.0 does not use the hash, so it records the topic metadata again"

	PlanFirstHash = "Kafka 4.0 stored no hash, so the first hash counts as a change"
)

// PlanRackChanges returns a message stating that a broker moves between racks. Either from or to may be nil, which
// means no rack.
func PlanRackChanges(broker kafka.NodeID, from, to *string) string {
	switch {
	case from == nil:
		return fmt.Sprintf("broker %d, which had no rack, restarts in %s", broker, humanize.Name(*to))
	case to == nil:
		return fmt.Sprintf("broker %d, which was in %s, restarts without a rack", broker, humanize.Name(*from))
	}
	return fmt.Sprintf("broker %d moves from %s to %s", broker, humanize.Name(*from), humanize.Name(*to))
}

// PlanRackUnregistered describes the unregistration of a broker that has a rack.
func PlanRackUnregistered(broker kafka.NodeID, rack string) string {
	return fmt.Sprintf("broker %d (%s) is no longer registered", broker, humanize.Name(rack))
}

// PlanTopicGrows describes an increase in a topic's partition count.
func PlanTopicGrows(topic string, from, to int32) string {
	return fmt.Sprintf("topic %s grows from %d to %d partitions", humanize.Name(topic), from, to)
}

// PlanReplicaRacks describes the racks that a reassigned partition loses and gains.
func PlanReplicaRacks(topic string, partition int32, lost, gained []string) string {
	from, to := humanize.And(humanize.Names(lost)), humanize.And(humanize.Names(gained))
	switch {
	case len(lost) == 0:
		return planPartition(topic, partition) + " gains a replica in " + to
	case len(gained) == 0:
		return planPartition(topic, partition) + " loses a replica in " + from
	}
	return planPartition(topic, partition) + " moves from " + from + " to " + to
}

// PlanMoveStalls describes a reassignment that waits for a replica that is down or out of sync.
func PlanMoveStalls(topic string, partition int32, awaited kafka.NodeID) string {
	return fmt.Sprintf("%s gains replicas but keeps the old ones, "+
		"because the reassignment cannot complete without broker %d in the ISR", planPartition(topic, partition), awaited)
}

// PlanMoveWithinRacks returns a message stating that a reassigned partition ends up in the same racks, but that its
// replica racks change while the reassignment is in progress.
func PlanMoveWithinRacks(topic string, partition int32) string {
	return fmt.Sprintf("%s ends up in the same racks, but its replica racks change during the reassignment, while it has both "+
		"old and new replicas", planPartition(topic, partition))
}

// PlanMorePartitions returns a message stating that more partitions of the topic change than are listed individually.
func PlanMorePartitions(topic string) string {
	return fmt.Sprintf("%s: more partitions change in similar ways", humanize.Name(topic))
}

// PlanReplicasChangeRacks returns a message stating that the topic's replicas move to other racks, which is how the
// leader of a classic group sees the change.
func PlanReplicasChangeRacks(topic string) string {
	return fmt.Sprintf("%s: replicas move to other racks", humanize.Name(topic))
}

// PlanTopicRecreated returns a warning that running Java clients may not see partitions that are added to a re-created
// topic.
func PlanTopicRecreated(topic string) string {
	return fmt.Sprintf("%s was deleted and re-created, so Java clients that were running at the time may not see "+
		"new partitions, which are then not consumed; restart those clients", humanize.Name(topic))
}

// PlanOverlookedPartitions returns a message stating that some partitions of the topic are not being consumed, and that
// the group leader may discover them when their leader epoch changes.
func PlanOverlookedPartitions(topic string) string {
	return fmt.Sprintf("some partitions of %s are not being consumed, "+
		"and the group leader may discover them when their leader epoch changes", humanize.Name(topic))
}

// PlanAutoCommitBlocks describes the delay that auto-commit causes after a topic is deleted. pollIntervalMs is 0 if the
// poll interval is unknown.
func PlanAutoCommitBlocks(topic string, pollIntervalMs int64) string {
	interval := "5 min by default"
	if pollIntervalMs > 0 {
		interval = humanize.Millis(pollIntervalMs)
	}
	return fmt.Sprintf("with enable.auto.commit, Java clients first try to commit offsets for %s, "+
		"for up to max.poll.interval.ms (%s), and the group waits for them", humanize.Name(topic), interval)
}

// PlanMayBeDeferred returns a message stating that the coordinator may not notice a change. That happens if a heartbeat
// refills its cache with the old hash, for example between a broker's shutdown and its unregistration.
func PlanMayBeDeferred(topics []string) string {
	return fmt.Sprintf("the rebalance may be deferred until the next metadata change to %s, or until the coordinator moves",
		planTopics(topics))
}

// PlanUnnoticed returns a message stating that the coordinator does not notice a change, because nothing evicts its
// cached hashes of the topics.
func PlanUnnoticed(topics []string) string {
	return fmt.Sprintf("the coordinator does not notice, because no later metadata change evicts its cached hash of %s",
		planTopics(topics))
}

// PlanRegexMatches returns a message stating that a subscription regex matches a new topic.
func PlanRegexMatches(regex, topic string) string {
	return fmt.Sprintf("the regular expression %s matches %s, "+
		"provided that the members are authorized to see the topic", humanize.Name(fmt.Sprintf("%.300s", regex)), humanize.Name(topic))
}

// PlanRegexUnsupported returns a message stating that kraftside cannot evaluate a subscription regex.
func PlanRegexUnsupported(regex string) string {
	return fmt.Sprintf("kraftside cannot evaluate the regular expression %s, "+
		"so it is unknown whether it matches a new topic", humanize.Name(fmt.Sprintf("%.300s", regex)))
}

// PlanAlreadyStale returns a message stating that the coordinator's cached hashes of the topics are already stale
// before the planned change.
func PlanAlreadyStale(topics []string) string {
	return fmt.Sprintf("the coordinator's cached hash of %s is already stale, but the coordinator has not detected this yet",
		planTopics(topics))
}

// PlanAlreadyPending returns a message stating that the coordinator will notice an earlier change to the topics at the
// next heartbeat.
func PlanAlreadyPending(topics []string) string {
	return fmt.Sprintf("the coordinator will notice an earlier change to %s at the next heartbeat", planTopics(topics))
}

// PlanCacheUnknown returns a message stating that the coordinator's cached hashes are unknown, citing the group's hash
// verdict and the verdict's reason, which may be empty.
func PlanCacheUnknown(verdict, reason string) string {
	if reason != "" {
		verdict += ", " + reason
	}
	return "the coordinator's cached hashes are unknown (verdict: " + verdict + ")"
}

// PlanApplicationFails returns a message stating that a Kafka Streams application shuts down or, if it is not running,
// will fail to start, because of the given problem with its topics.
func PlanApplicationFails(problem string, running bool) string {
	if running {
		return "the application shuts down: " + problem
	}
	return "the application will fail to start: " + problem
}

// PlanSourceMissing returns a message stating that a source topic of a Kafka Streams application no longer exists.
func PlanSourceMissing(topic string) string {
	return fmt.Sprintf("its source topic %s no longer exists", humanize.Name(topic))
}

// PlanInternalTopicMismatch returns a message stating that an internal topic's partition count differs from the count
// that the topology needs.
func PlanInternalTopicMismatch(topic string, has, needs int) string {
	return fmt.Sprintf("internal topic %s has %s but needs %d", humanize.Name(topic), humanize.Count(has, "partition"), needs)
}

// PlanSourceOutgrows returns a message stating that an internal topic's partition count no longer matches the count of
// its presumed source topic.
func PlanSourceOutgrows(internal string, had int, source string, has int) string {
	return fmt.Sprintf("internal topic %s has %s, which matched source topic %s, but the source now has %d",
		humanize.Name(internal), humanize.Count(had, "partition"), humanize.Name(source), has)
}

func planPartition(topic string, partition int32) string {
	return fmt.Sprintf("%s: partition %d", humanize.Name(topic), partition)
}

// planTopics lists the first few topics and counts the rest.
func planTopics(topics []string) string {
	return humanize.And(humanize.Limit(humanize.Names(topics), 4))
}
