package wording

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// These clauses say what to do before a planned change, or instead of it.
const (
	OutageAddReplica          = "first add a replica on another broker, using kafka-reassign-partitions.sh"
	OutageAddVoters           = "first add controllers: a quorum needs at least 3 voters to tolerate a restart"
	PlanDowngradeStopsClients = "after the feature downgrade, " +
		"share group members stop working and applications that use streams groups exit with an exception"
	PlanDowngradeNeedsSnapshot = "a 4.0 controller cannot start until it has a snapshot taken after the feature " +
		"downgrade, which takes up to metadata.log.max.snapshot.interval.ms"
)

// These are the advice for a reassignment that waits although its brokers are running.
const (
	OutageRestoreLeader      = "first bring the partitions back online, because new replicas copy from the leader"
	OutageCancelReassignment = "first cancel the reassignment in progress, using kafka-reassign-partitions.sh --cancel"
)

// OutageCatchUp returns advice to bring the given brokers back into the ISR before a planned change.
func OutageCatchUp(brokers []kafka.NodeID) string {
	return fmt.Sprintf("first bring %s back into the ISR", Brokers(brokers))
}

// OutageStartBrokers returns advice to start the given brokers, which are down, before reassigning partitions to them.
func OutageStartBrokers(brokers []kafka.NodeID) string {
	return fmt.Sprintf("first start %s, or reassign to other brokers", Brokers(brokers))
}

// OutageStartVoters returns advice to start the given combined nodes, which are down, before stopping another voter.
func OutageStartVoters(brokers []kafka.NodeID) string {
	return fmt.Sprintf("first start %s, so that the quorum has a voter to spare", Brokers(brokers))
}

// OutageAwaitVoters returns advice to let the given voters, which lag, catch up before stopping another voter.
func OutageAwaitVoters(voters []kafka.NodeID) string {
	names := make([]string, len(voters))
	for i, id := range voters {
		names[i] = fmt.Sprint("controller ", id)
	}
	return fmt.Sprintf("first let %s catch up, so that the quorum has a voter to spare", humanize.And(names))
}

// OutageLowerMinISR returns advice to lower min.insync.replicas to minISR before a planned change. It is for partitions
// that an additional replica would not help. ends is true if a step of the change ends their outage.
func OutageLowerMinISR(minISR int, ends bool) string {
	if !ends {
		return fmt.Sprintf("first set min.insync.replicas to %d, until the missing replicas are back in sync or replaced", minISR)
	}
	return fmt.Sprintf("first set min.insync.replicas to %d for the duration of the change", minISR)
}

// OutageAddReplicaOrLowerMinISR returns advice to add a replica, or to lower min.insync.replicas to minISR, before a
// change that would leave a partition with too few in-sync replicas.
func OutageAddReplicaOrLowerMinISR(minISR int) string {
	return fmt.Sprintf("first add a replica on another broker, or set min.insync.replicas to %d", minISR)
}

// PlanKeepSource returns advice not to delete a source topic while a Kafka Streams application consumes it.
func PlanKeepSource(topic string) string {
	return fmt.Sprintf("keep %s for as long as the application consumes it", humanize.Name(topic))
}

// PlanKeepInternalTopic returns advice not to change the partition count of a Kafka Streams internal topic.
func PlanKeepInternalTopic(topic string) string {
	return fmt.Sprintf("leave %s unchanged; the application sets the partition counts of its internal topics itself",
		humanize.Name(topic))
}

// PlanResetApplication returns advice on giving a Kafka Streams application more source partitions. streamsProtocol is
// true if the application uses a streams group, which needs a different reset tool.
func PlanResetApplication(streamsProtocol bool) string {
	reset := "kafka-streams-application-reset.sh"
	if streamsProtocol { // that tool cannot reset a streams group
		reset = "kafka-streams-groups.sh (Kafka 4.2 or later) and its option --delete-all-internal-topics"
	}
	return "create a new topic with more partitions and consume it under a new application.id; " +
		"or stop the application before the change and then reset it with " +
		reset + ", which deletes its internal topics and therefore its state. " +
		"Reset it only if its input topics still have every message that this state was built from"
}

// These clauses concern groups that use the consumer protocol on Kafka 3.x.
const (
	PlanPreviewComparesRacks = "the KIP-848 preview in Kafka 3.x also compares the replica racks of each partition"
	PlanPreviewNotUpgradable = "the group uses the KIP-848 preview, and Kafka 4.x rejects its members " +
		"until group.version is finalized"
	PlanLeavePreview = "first switch the members to group.protocol=classic"
)

// These messages explain why an upgrade from Kafka 3.x is rejected.
const (
	PlanUpgradeUnknownVersion = "the brokers' Kafka version is unknown, because none of them reports a metadata.version; " +
		"a cluster in ZooKeeper mode must migrate to KRaft before it can run Kafka 4.x"
	PlanUpgradeNeedsMetadataVersion = "Kafka 4.x requires metadata.version 3.3-IV3 or later; " +
		"first run kafka-features.sh --bootstrap-server HOST:PORT upgrade --metadata 3.3"
)

// PlanUpgradeDuringMigration returns a message stating that a ZooKeeper-mode broker blocks an upgrade to Kafka 4.x.
func PlanUpgradeDuringMigration(broker kafka.NodeID) string {
	return fmt.Sprintf("broker %d still runs in ZooKeeper mode, which Kafka 4.x does not have; "+
		"finish the migration to KRaft first", broker)
}

// PlanDowngradeImpossible returns a message stating that the brokers cannot be downgraded to Kafka 4.0, because that
// version cannot read the given metadata.version.
func PlanDowngradeImpossible(metadataVersion string) string {
	return fmt.Sprintf("the brokers cannot be downgraded to 4.0: metadata.version is %s, "+
		"which Kafka 4.0 cannot read and which cannot be lowered", metadataVersion)
}

// PlanDowngradeShareGroups returns advice on removing all share group records, and the share state topic, before a
// downgrade to Kafka 4.0.
func PlanDowngradeShareGroups(stateTopic string) string {
	return fmt.Sprintf("topic %s exists, so share groups have been used. A 4.0 coordinator that finds a share group "+
		"record fails to start, which makes all of its groups unavailable. First delete the share groups, wait "+
		"until the log cleaner has also removed their tombstones from %s, and delete %[1]s",
		stateTopic, kafka.OffsetsTopic)
}

// PlanDowngradeFeatures returns advice on the feature levels to lower before a downgrade to Kafka 4.0. options are the
// corresponding kafka-features.sh arguments.
func PlanDowngradeFeatures(features, options []string) string {
	return fmt.Sprintf("a 4.0 broker cannot start with %s. First run kafka-features.sh --bootstrap-server HOST:PORT "+
		"downgrade %s", humanize.And(features), strings.Join(options, " "))
}

// Brokers lists brokers as "broker 1" or "brokers 1 and 2".
func Brokers(brokers []kafka.NodeID) string {
	ids := make([]string, len(brokers))
	for i, id := range brokers {
		ids[i] = fmt.Sprint(id)
	}
	if len(ids) == 1 {
		return "broker " + ids[0]
	}
	return "brokers " + humanize.And(humanize.Limit(ids, 20))
}
