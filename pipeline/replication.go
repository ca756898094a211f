package pipeline

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// Replication holds the times at which a __consumer_offsets partition could not replicate its writes. Its coordinator then
// answers no commit, and delays the heartbeats behind them. It is not stored. Times are Unix milliseconds.
type Replication struct {
	// Since is the time from which Stalls is complete.
	Since int64
	// Stalls is ordered oldest first. It must not be modified.
	Stalls []ReplicationStall
}

// ReplicationStall is a running follower that was removed from the ISR, or a record that became visible late.
type ReplicationStall struct {
	// Follower is the replica that left the ISR at Until, or kafka.NoNode for a record that was written at From and read at Until.
	Follower    kafka.NodeID
	From, Until int64
}

// maxStalls covers the 15 minutes of a rebalance storm, if a follower leaves the ISR every 30 s.
const maxStalls = 32

// replicationLog holds the Replication of each __consumer_offsets partition.
type replicationLog struct {
	since       int64
	byPartition map[int32]Replication
}

func (r *replicationLog) of(partition int32) Replication {
	found := r.byPartition[partition]
	found.Since = max(found.Since, r.since)
	return found
}

func (r *replicationLog) add(partition int32, stall ReplicationStall) {
	if r.byPartition == nil {
		r.byPartition = make(map[int32]Replication)
	}
	p := r.byPartition[partition]
	if len(p.Stalls) == maxStalls {
		p.Since, p.Stalls = p.Stalls[0].Until, p.Stalls[1:]
	}
	p.Stalls = append(slices.Clip(p.Stalls), stall) // views share the old slice
	r.byPartition[partition] = p
}

// watchISRs notes the followers that were in sync before image m, and have left the ISR although their broker is running.
func (r *replicationLog) watchISRs(before isrJoins, m *image.MetadataImage) {
	for number, p := range offsetsPartitions(m) {
		for _, id := range p.Replicas {
			_, wasInSync := before[number][id]
			b, exists := m.Cluster().Broker(id)
			if wasInSync && !slices.Contains(p.Isr, id) && exists && !b.Fenced && !b.InControlledShutdown {
				r.add(number, ReplicationStall{id, m.Provenance().AppendTime, m.Provenance().AppendTime})
			}
		}
	}
}

// watchDelivery notes a record that arrives late while the metadata log arrives on time, which a suspended sidecar's does not.
func (s *state) watchDelivery(l *groupLog, a arrival) {
	controllers := &s.metadata.clock
	isLate := l.clock.known && a.age()-l.clock.minAge > deliveryJitter
	isMetadataOnTime := controllers.known && a.read.Sub(controllers.lastWritten)-controllers.minAge < minSkewSpan
	stalls := s.metadata.stalls.byPartition[l.Partition()].Stalls
	isSameBurst := len(stalls) > 0 && a.read.Sub(time.UnixMilli(stalls[len(stalls)-1].Until)) < deliveryJitter
	if isLate && isMetadataOnTime && !isSameBurst {
		s.metadata.stalls.add(l.Partition(), ReplicationStall{kafka.NoNode, a.written.Add(l.behind).UnixMilli(), a.read.UnixMilli()})
	}
}
