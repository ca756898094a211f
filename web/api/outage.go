package api

import "github.com/kraftside/kraftside/kafka"

// Harm is the impact of planned changes on partition availability and durability. Except for the group counts in
// summaries, every instance reports the same result.
type Harm struct {
	// Outages lists the partition outages that the plan would cause, most severe first. Every page repeats it.
	Outages []Outage `json:"outages"`
	// DurabilityLosses lists the partitions that the plan leaves with fewer replicas, or with replicas in
	// fewer racks, most severe first. It is absent if there are none. Every page repeats it.
	DurabilityLosses []DurabilityLoss `json:"durabilityLosses,omitempty"`
	// Assumed is set if no broker reported min.insync.replicas. It states the assumed value and the reason, as a
	// sentence without a final period.
	Assumed string `json:"assumed,omitempty"`
	// AssumedVoters lists the dedicated controllers on which the quorum's majority depends during the plan. They are
	// assumed to be running, because the metadata log does not record their liveness.
	AssumedVoters []kafka.NodeID `json:"assumedVoters,omitempty"`
}

// Outage is a set of partitions that suffer the same kind of outage over the same steps of a plan.
type Outage struct {
	// Kind is the type of outage:
	//   - quorumLost: the controller quorum has no majority. The partition is __cluster_metadata-0.
	//   - leaderless: the partitions cannot be read or written.
	//   - noCoordinator: the same for __consumer_offsets, so groups can neither heartbeat nor commit.
	//   - underMinIsr: the partitions reject producers that use acks=all, and deliver no new records to consumers (Kafka 3.7+).
	//   - coordinatorUnderMinIsr: the same for __consumer_offsets, so groups can neither commit nor rebalance.
	//   - reassignmentWaits: the partitions keep their old replicas because a target replica is down or out of sync.
	Kind string `json:"kind"`
	// After is the step that starts the outage.
	After string `json:"after"`
	// Until is the step that ends the outage, or null if no step does.
	Until *string `json:"until"`
	// Partitions counts the affected partitions and names at most 50.
	Partitions PartitionCount `json:"partitions"`
	// Advice says what to do beforehand to avoid the outage.
	Advice string `json:"advice"`
	// Summary describes the outage in one sentence without a final period, and counts the affected groups if the
	// response is complete and current.
	Summary string `json:"summary,omitempty"`
}

// DurabilityLoss is a set of partitions that a plan makes less durable in the same way.
type DurabilityLoss struct {
	// Kind is the type of loss. A partition is listed only under the first that applies:
	//   - replicasBelowMinIsr: the partitions are left with fewer replicas than min.insync.replicas.
	//   - fewerReplicas: the partitions get a lower replication factor, or keep a replica on a broker that the plan unregisters.
	//   - fewerRacks: the replicas are in fewer racks than before.
	//
	// A setting adds the kinds noSpareReplica, uncleanElection, rackMajority and singleCopyWrites, which are as in [Risk.Kind].
	Kind string `json:"kind"`
	// Partitions counts the affected partitions and names at most 50.
	Partitions PartitionCount `json:"partitions"`
	// Summary describes the change and its consequences, without a final period.
	Summary string `json:"summary"`
}
