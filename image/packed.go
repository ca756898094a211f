package image

import "github.com/kraftside/kraftside/kafka"

// packed holds the fields of a partition's row, independent of their encoded widths.
//
// A row can represent the usual state of a partition: few replicas, no reassignment, and an ISR and leader drawn from
// the replicas. The ISR and leader are therefore stored as indexes into the replica list.
type packed struct {
	replicas                    [maxPackedReplicas]kafka.NodeID // zero from index count onward
	slots                       [maxPackedReplicas]dirSlot      // zero from index count onward
	leaderEpoch, partitionEpoch int32
	count                       uint8
	isr, elr, lastKnown         uint8 // subset codes
	leader                      uint8 // replica index or noLeader, ORed with recovery<<4
}

// replicaBits and slotBits return the bitwise OR of all values, which has the same bit length as the largest value.

func (r *packed) replicaBits() kafka.NodeID {
	return r.replicas[0] | r.replicas[1] | r.replicas[2] | r.replicas[3]
}

func (r *packed) slotBits() dirSlot { return r.slots[0] | r.slots[1] | r.slots[2] | r.slots[3] }

// pack fills r from partition p. It returns false if p needs the wide encoding. If the only reason is a log directory
// that has no slot, slotBits returns noSlot afterwards.
func (r *packed) pack(p *Partition, dirs *directoryTable) bool {
	*r = packed{leaderEpoch: int32(p.LeaderEpoch), partitionEpoch: p.PartitionEpoch, leader: uint8(p.LeaderRecoveryState) << 4}
	if len(p.Replicas) > maxPackedReplicas || len(p.Directories) != len(p.Replicas) ||
		len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 || uint8(p.LeaderRecoveryState) > 1 {
		return false
	}
	r.count = uint8(copy(r.replicas[:], p.Replicas))
	if !r.setLeader(p.Leader) || !r.setSubset(&r.isr, p.Isr) || !r.setSubset(&r.elr, p.Elr) ||
		!r.setSubset(&r.lastKnown, p.LastKnownElr) {
		return false
	}
	for i, id := range p.Replicas {
		r.slots[i] = dirs.slot(id, &p.Directories[i])
	}
	return r.slotBits() != noSlot
}

// unpack decodes r into p, which must have been reset.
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

// position returns the first index of id in the replica list, or a value of at least r.count if id is not a replica.
// ISR order is unpredictable, so the code is written to compile without branches.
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

// setLeader sets the leader and preserves the recovery state. It returns false if the leader is not a replica.
func (r *packed) setLeader(id kafka.NodeID) bool {
	if id == kafka.NoNode {
		r.leader |= noLeader
		return true
	}
	at := uint8(r.position(id))
	r.leader = r.leader&^noLeader | at
	return at < r.count
}

// setSubset stores the subset code of list in *code. It returns false if list is not an ordered subset of the replicas.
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
