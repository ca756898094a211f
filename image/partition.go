package image

import (
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// These are the leader recovery states of a partition (org.apache.kafka.metadata.LeaderRecoveryState).
const (
	LeaderRecovered  int8 = 0
	LeaderRecovering int8 = 1
)

// Partition is the state of one partition (Kafka's PartitionRegistration). Lists that Kafka would omit are empty.
//
// Images store partitions in packed form. A Partition is only used to copy state in and out, and shares no memory with
// an image.
type Partition struct {
	// Replicas lists the replicas in preference order. Directories holds the log directory of each replica.
	Replicas    []kafka.NodeID
	Directories []kafka.UUID
	// Isr lists the in-sync replicas in the order that the controller wrote them.
	Isr []kafka.NodeID
	// RemovingReplicas and AddingReplicas are empty unless a reassignment is in progress.
	RemovingReplicas []kafka.NodeID
	AddingReplicas   []kafka.NodeID
	// Elr and LastKnownElr are the current and last known eligible leader replicas (KIP-966).
	Elr          []kafka.NodeID
	LastKnownElr []kafka.NodeID
	// Leader is the leader's broker ID, or kafka.NoNode if the partition has no leader.
	Leader              kafka.NodeID
	LeaderRecoveryState int8
	LeaderEpoch         kafka.Epoch
	// PartitionEpoch is incremented on every change to the partition.
	PartitionEpoch int32
}

// Reset clears p but keeps the capacity of its slices.
func (p *Partition) Reset() {
	*p = Partition{
		Replicas:         p.Replicas[:0],
		Directories:      p.Directories[:0],
		Isr:              p.Isr[:0],
		RemovingReplicas: p.RemovingReplicas[:0],
		AddingReplicas:   p.AddingReplicas[:0],
		Elr:              p.Elr[:0],
		LastKnownElr:     p.LastKnownElr[:0],
	}
}

// Equal reports whether all fields of p and q are equal. List order is significant.
func (p *Partition) Equal(q *Partition) bool {
	return p.Leader == q.Leader &&
		p.LeaderRecoveryState == q.LeaderRecoveryState &&
		p.LeaderEpoch == q.LeaderEpoch &&
		p.PartitionEpoch == q.PartitionEpoch &&
		slices.Equal(p.Replicas, q.Replicas) &&
		slices.Equal(p.Directories, q.Directories) &&
		slices.Equal(p.Isr, q.Isr) &&
		slices.Equal(p.RemovingReplicas, q.RemovingReplicas) &&
		slices.Equal(p.AddingReplicas, q.AddingReplicas) &&
		slices.Equal(p.Elr, q.Elr) &&
		slices.Equal(p.LastKnownElr, q.LastKnownElr)
}
