package image

import "github.com/kraftside/kraftside/kafka"

// Almost all changes in a running cluster are ISR and leader changes, and stopping a broker produces some ten thousand
// of them in a burst. They affect only the first bytes of a row, so this file patches them directly into a copy of the
// chunk. Partition and SetPartition would instead unpack the chunk, look up the directories twice and repack it.
//
// A change is either declined without side effects, or has the same result as Partition and SetPartition.
// TestPatchedIsMerged in package delta checks this.

// ChangeIsr sets a partition's ISR, unless isr is nil, and increments the partition epoch. If elected is true, it also
// sets the leader and increments the leader epoch. If it returns false, for example because the result does not fit the
// row, the caller must fall back to SetPartition.
func (b *TopicsBuilder) ChangeIsr(ref TopicRef, number int32, isr []kafka.NodeID, leader kafka.NodeID, elected bool) bool {
	o, key, i := ordinal(ref), uint32(number)/chunkRows, int(uint32(number)%chunkRows)
	if b.isOpen && b.openOrd == o {
		return false // the topic's row is stale while a chunk is open
	}
	c := b.img.rows.at(o).chunk(key)
	if c == "" || i >= c.rows() {
		return false
	}
	l := c.layout()
	size := l.size()
	old := c.row(i, size)
	if old[0] >= rowAbsent {
		return false
	}
	var r packed
	l.getState(old, &r)
	if !r.change(isr, leader, elected) || numberBytes(r.leaderEpoch) > l.leaderEpochBytes ||
		numberBytes(r.partitionEpoch) > l.partitionEpochBytes {
		return false
	}
	to := b.patch(o, key, c)[chunkHeader+i*size:]
	to[0], to[1] = r.isr, r.leader
	putNumber(to[2:][:l.leaderEpochBytes], r.leaderEpoch)
	putNumber(to[2+l.leaderEpochBytes:][:l.partitionEpochBytes], r.partitionEpoch)
	return true
}

func putNumber(to []byte, v int32) {
	for i := range to {
		to[i], v = byte(v), v>>8
	}
}

func (r *packed) change(isr []kafka.NodeID, leader kafka.NodeID, elected bool) bool {
	r.partitionEpoch++
	if elected {
		r.leaderEpoch++
	}
	return (isr == nil || r.setSubset(&r.isr, isr)) && (!elected || r.setLeader(leader))
}

// patch returns a writable copy of chunk c and installs it in the topic. Consecutive changes to one chunk reuse the
// copy. The topic already references the mutable bytes as a string, which is safe because no reader sees the string
// before flush is called.
func (b *TopicsBuilder) patch(o ordinal, key uint32, c chunk) []byte {
	if b.patched != nil && b.openOrd == o && b.openKey == key {
		return b.patched
	}
	b.flush()
	b.openOrd, b.openKey = o, key
	row := b.img.rows.edit(o, b.owner)
	if key == 0 {
		data := []byte(row.data)
		row.data, b.patched = frozen(data), data[len(data)-len(c):]
	} else {
		b.patched = []byte(c)
		row.more = withExtraChunk(row, extraChunk{key, chunk(frozen(b.patched))})
	}
	return b.patched
}
