package image

import "github.com/kraftside/kraftside/internal/kafka"

// packed is a partition in the numbers of a row, whatever their widths.
//
// A row holds what nearly all partitions of a cluster are at nearly all times: a few replicas, no
// reassignment, and an ISR and a leader that are among the replicas. So they are kept as positions in that list.
type packed struct {
	replicas                    [maxPackedReplicas]kafka.NodeID // 0 from count on
	slots                       [maxPackedReplicas]dirSlot      // likewise
	leaderEpoch, partitionEpoch int32
	count                       uint8
	isr, elr, lastKnown         uint8 // subset codes
	leader                      uint8 // position or noLeader, and recovery<<4
}

// replicaBits and slotBits take as many bits as the largest one does.

func (r *packed) replicaBits() kafka.NodeID {
	return r.replicas[0] | r.replicas[1] | r.replicas[2] | r.replicas[3]
}

func (r *packed) slotBits() dirSlot { return r.slots[0] | r.slots[1] | r.slots[2] | r.slots[3] }

// pack works out the row of p; false if p must be wide. If that is only for a directory without a slot,
// slotBits is noSlot.
func (r *packed) pack(p *Partition, dirs *directoryTable) bool {
	*r = packed{leaderEpoch: int32(p.LeaderEpoch), partitionEpoch: p.PartitionEpoch, leader: uint8(p.LeaderRecoveryState) << 4}
	if len(p.Replicas) > maxPackedReplicas || len(p.Directories) != len(p.Replicas) ||
		len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 || uint8(p.LeaderRecoveryState) > 1 {
		return false
	}
	r.count = uint8(copy(r.replicas[:], p.Replicas))
	if !r.setLeader(p.Leader) || !r.setSubset(&r.isr, p.Isr) || !r.setSubset(&r.elr, p.Elr) || !r.setSubset(&r.lastKnown, p.LastKnownElr) {
		return false
	}
	for i, id := range p.Replicas {
		r.slots[i] = dirs.slot(id, &p.Directories[i])
	}
	return r.slotBits() != noSlot
}

// unpack fills p, which is reset.
func (r *packed) unpack(dirs *directoryTable, p *Partition) {
	p.LeaderEpoch, p.PartitionEpoch = kafka.Epoch(r.leaderEpoch), r.partitionEpoch
	for i, id := range r.replicas[:r.count] {
		p.Replicas = append(p.Replicas, id)
		p.Directories = append(p.Directories, dirs.directory(id, r.slots[i]))
	}
	p.Isr = appendSubset(p.Isr, p.Replicas, r.isr)
	p.Elr = appendSubset(p.Elr, p.Replicas, r.elr)
	p.LastKnownElr = appendSubset(p.LastKnownElr, p.Replicas, r.lastKnown)
	p.Leader, p.LeaderRecoveryState = kafka.NoNode, int8(r.leader>>4)
	if at := r.leader & noLeader; at != noLeader {
		p.Leader = p.Replicas[at]
	}
}

// position is where a broker first stands among the replicas; count or more if it does not. The order of
// an ISR cannot be foreseen, so this is written for the compiler to need no branch.
func (r *packed) position(id kafka.NodeID) uint {
	at := uint(maxPackedReplicas)
	if r.replicas[3] == id {
		at = 3
	}
	if r.replicas[2] == id {
		at = 2
	}
	if r.replicas[1] == id {
		at = 1
	}
	if r.replicas[0] == id {
		at = 0
	}
	return at
}

// setLeader keeps the recovery state. It fails for a leader that is no replica.
func (r *packed) setLeader(id kafka.NodeID) bool {
	if id == kafka.NoNode {
		r.leader |= noLeader
		return true
	}
	at := uint8(r.position(id))
	r.leader = r.leader&^noLeader | at
	return at < r.count
}

// setSubset sets the code of a list. It fails if the list is no ordered selection of the replicas.
func (r *packed) setSubset(code *uint8, list []kafka.NodeID) bool {
	if len(list) > int(r.count) {
		return false
	}
	var key subsetKey
	for _, id := range list {
		key = key.with(r.position(id))
	}
	*code = subsetCode[key]
	return validSubset(*code, r.count)
}
