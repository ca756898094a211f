package image

import "github.com/kraftside/kraftside/internal/kafka"

// Nearly all changes in a running cluster are of ISRs and leaders, and a broker that stops brings ten
// thousand at once. They touch only the first bytes of a row. So this file writes them into a copy of the
// chunk, where Partition and SetPartition unpack the chunk, look up directories twice, and pack it again.
//
// A change is either declined, and no partition has changed, or it gives the partitions that those two
// give: TestPatchedIsMerged in package delta holds it to them.

// ChangeIsr gives a partition a new ISR, unless that is nil, and a leader with the next leader epoch if
// elected is set. The partition epoch rises by one. After false, as when the row has no room for
// the change, the caller has to use SetPartition.
func (b *TopicsBuilder) ChangeIsr(ref TopicRef, number int32, isr []kafka.NodeID, leader kafka.NodeID, elected bool) bool {
	o, key, i := ordinal(ref), uint32(number)/chunkRows, int(uint32(number)%chunkRows)
	if b.isOpen && b.openOrd == o {
		return false // the topic's row is not up to date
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
	if !r.change(isr, leader, elected) || numberBytes(r.leaderEpoch) > l.leaderEpochBytes || numberBytes(r.partitionEpoch) > l.partitionEpochBytes {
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

// patch returns the bytes of the chunk c for writing: the topic gets a copy, once for changes that follow
// each other. That is a string already, but nobody else sees it before flush.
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
		row.more = withFar(row, farChunk{key, chunk(frozen(b.patched))})
	}
	return b.patched
}
