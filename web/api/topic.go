package api

import "github.com/kraftside/kraftside/kafka"

// Topic is a topic with its partitions, its hashes and the groups that
// use it.
type Topic struct {
	// Name is the topic name.
	Name string `json:"name"`
	// TopicID is the topic ID.
	TopicID kafka.TopicID `json:"topicId"`
	// Partitions lists the topic's partitions.
	Partitions []Partition `json:"partitions"`
	// Hash holds the topic's hashes.
	Hash TopicHash `json:"hash"`
	// Groups holds the sorted IDs of the subscribing groups in the whole cluster.
	Groups []string `json:"groups"`
	// OffsetsOnlyGroups holds the sorted IDs of the groups that have offsets in the topic, but no member that subscribes to it.
	// Their consumers may be stopped, or assign partitions manually.
	OffsetsOnlyGroups []string `json:"offsetsOnlyGroups,omitempty"`
	// Traffic describes the writes. It is absent if the instance reads no log end offsets.
	Traffic *TopicTraffic `json:"traffic,omitempty"`
	// Size is present if the request has the parameter measure, and the instance can read logs or query brokers.
	Size *TopicSize `json:"size,omitempty"`
	// NewestMessage accompanies [Topic.Size] if the instance has seen no write, and has read every partition's newest timestamp.
	NewestMessage *NewestMessage `json:"newestMessage,omitempty"`
	// Settings holds the settings in which the topic overrides the brokers' defaults, apart from secrets. It is present in a response
	// about one topic, if they are known.
	Settings map[string]string `json:"settings,omitzero"`
	// Producers is present if a request for one topic has the parameter producers, and anything is known about them.
	Producers *TopicProducers `json:"producers,omitempty"`
	// ChangedAt identifies the latest metadata record that referred to the topic. It is null if none of the queried
	// instance's groups subscribes to the topic, or if there has been no such record since one did.
	ChangedAt *ChangedAt `json:"changedAt"`
}

// TopicHash holds a topic's hash under both hashing schemes. The hashes are null if the topic's partition numbers have
// a gap.
type TopicHash struct {
	// Kafka is the hash that Kafka's coordinator computes.
	Kafka *Hash `json:"kafka"`
	// KIP is the hash as the text of KIP-1101 specifies it.
	KIP *Hash `json:"kip"`
	// Since identifies the record that gave the topic this hash, which may be a change to a broker's rack. It is null
	// if none of the queried instance's groups subscribes to the topic.
	Since *HashSince `json:"since"`
}

// HashSince identifies the metadata record that gave a topic its current hash.
type HashSince struct {
	// Offset is the record's offset, or null if it is unknown.
	Offset *kafka.Offset `json:"offset"`
	// Timestamp is the record's timestamp, or null if it is unknown.
	Timestamp *Time `json:"timestamp"`
	// Record is the name of the record type. It is null if the record predates the retained history, in which case the
	// topic already had the hash at [HashSince.Offset].
	Record *string `json:"record"`
}

// ChangedAt holds the offset and time of the latest metadata record that referred to a topic. An instance tracks these
// records only while at least one of its groups subscribes to the topic.
type ChangedAt struct {
	// Offset is the record's offset, or null if it is unknown.
	Offset *kafka.Offset `json:"offset"`
	// Timestamp is the record's timestamp, or null if it is unknown.
	Timestamp *Time `json:"timestamp"`
}

// Partition is a partition of a topic.
type Partition struct {
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Leader is the partition leader, or null if there is none.
	Leader *kafka.NodeID `json:"leader"`
	// LeaderEpoch is the leader epoch.
	LeaderEpoch kafka.Epoch `json:"leaderEpoch"`
	// Replicas lists the brokers that host a replica.
	Replicas []kafka.NodeID `json:"replicas"`
	// Isr lists the in-sync replicas.
	Isr []kafka.NodeID `json:"isr"`
	// Elr lists the eligible leader replicas (KIP-966).
	Elr []kafka.NodeID `json:"elr"`
	// Racks lists the replica racks, sorted, including duplicates. A replica whose broker is unregistered or has no
	// rack contributes nothing.
	Racks []string `json:"racks"`
	// Adding lists the replicas that a reassignment is adding.
	Adding []kafka.NodeID `json:"addingReplicas,omitempty"`
	// Removing lists the replicas that a reassignment is removing.
	Removing []kafka.NodeID `json:"removingReplicas,omitempty"`
}

// Subscriptions maps each topic to the IDs of the groups that subscribe to it.
type Subscriptions map[string][]string
