package api

import "github.com/kraftside/kraftside/kafka"

// Health holds the state of the brokers, the partitions and the quorum. It has no severities: [Status.Findings] says what is a problem.
type Health struct {
	// BrokersDown lists the registered brokers that are fenced or shut down.
	BrokersDown []BrokerDown `json:"brokersDown"`
	// Leaderless counts the partitions without a leader, which cannot be read or written.
	Leaderless PartitionCount `json:"leaderless"`
	// UnderReplicated counts the under-replicated partitions.
	UnderReplicated PartitionCount `json:"underReplicated"`
	// UnderMinISR counts the partitions below min.insync.replicas, which reject producers that use acks=all and
	// deliver no new records to consumers (Kafka 3.7+).
	UnderMinISR PartitionCount `json:"underMinIsr"`
	// OffsetsUnderMinISR counts the partitions of __consumer_offsets that are below min.insync.replicas or offline. Their
	// groups can neither commit nor rebalance. It is absent if there are none.
	OffsetsUnderMinISR *PartitionCount `json:"offsetsUnderMinIsr,omitempty"`
	// OfflineDirectory counts partitions with a replica in an offline log directory.
	OfflineDirectory PartitionCount `json:"offlineDirectory"`
	// ReassignmentWaits counts partitions that are being reassigned to a broker that is down.
	ReassignmentWaits PartitionCount `json:"reassignmentWaits"`
	// CannotRestart lists the running brokers that cannot be stopped safely right now.
	CannotRestart []CannotRestart `json:"cannotRestart"`
	// Quorum describes the controller quorum. It is absent if the voters are unknown.
	Quorum *Quorum `json:"quorum,omitempty"`
	// MetadataVersion describes how far metadata.version can be raised.
	MetadataVersion VersionRange `json:"metadataVersion"`
	// Assumed is set if min.insync.replicas is unknown for some topics. It states the assumed value and the reason, as
	// a sentence without a final period.
	Assumed string `json:"assumed,omitempty"`
	// Partial is set if the metadata is polled, so that the partition counts omit the topics that ACLs hide. It is a
	// sentence without a final period.
	Partial string `json:"partial,omitempty"`
}

// BrokerDown is a registered broker that is not serving.
type BrokerDown struct {
	// Broker is the broker ID.
	Broker kafka.NodeID `json:"broker"`
	// Since is when the broker went down, or null if that predates the retained history.
	Since *Time `json:"since"`
}

// PartitionCount holds a partition count and lists the first few of those partitions: at most 5, unless documented
// otherwise.
type PartitionCount struct {
	// Count is the number of partitions.
	Count int `json:"count"`
	// First lists the first few of the partitions.
	First []NamedPartition `json:"first"`
}

// NamedPartition identifies a partition.
type NamedPartition struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// MendedBy lists the eligible leader replicas, any one of which can bring an offline partition back online without
	// data loss, provided that it shut down cleanly.
	MendedBy []kafka.NodeID `json:"mendedBy,omitempty"`
	// NeededAfterCrash lists the brokers that must all be started if no eligible leader replica shut down cleanly.
	// Kafka then elects the last leader, which may have lost records.
	NeededAfterCrash []kafka.NodeID `json:"neededAfterCrash,omitempty"`
	// Recovery says which brokers to start to bring an offline partition back online, as a sentence without a final
	// period. It is absent if no such broker is known.
	Recovery string `json:"recovery,omitempty"`
}

// CannotRestart is a broker that cannot be stopped safely, and the impact of stopping it.
type CannotRestart struct {
	// Broker is the broker ID.
	Broker kafka.NodeID `json:"broker"`
	// Leaderless counts the partitions that would lose their last in-sync replica.
	Leaderless PartitionCount `json:"leaderless"`
	// UnderMinISR counts the partitions that would fall below min.insync.replicas.
	UnderMinISR PartitionCount `json:"underMinIsr"`
	// LosesQuorum is true if the controller quorum would lose its majority.
	LosesQuorum bool `json:"losesQuorum,omitempty"`
}

// VersionRange describes how far metadata.version can be raised.
type VersionRange struct {
	// Finalized is the current metadata.version, or null if it is unknown.
	Finalized *string `json:"finalized"`
	// Supported is the highest version that all nodes support, or null if it is unknown.
	Supported *string `json:"supported"`
	// HeldBackBy lists the nodes that support no higher version, in the form "broker 1" or "controller 3000".
	HeldBackBy []string `json:"heldBackBy"`
}
