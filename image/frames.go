package image

import (
	"encoding/binary"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// Ten of eleven records of a snapshot are PartitionRecords. To decode them into lists, and to pack the
// lists, would be most of a load. This file packs the usual ones from their bytes.
//
// A frame is either declined, or it gives the very bytes that record.Decoder and SetPartition give:
// TestFramesAreDecodedPartitions holds it to them.

// frameHead is the size of frame version, type, version, partition and topic id.
const frameHead = 3 + 4 + 16

// Packer packs records for one builder, on any one goroutine, while the builder goes on: a directory's slot never
// changes its meaning, so to know too few of them only makes it decline more. The zero value declines all.
type Packer struct {
	dirs *directoryTable
	rows []packed // of all its runs
}

// Run is PartitionRecords of one topic and version whose numbers follow each other. The zero value is empty.
type Run struct {
	TopicID    kafka.TopicID
	First, Len int32
	Version    int16
	start      int // in Packer.rows
}

// ResetPacker has k forget its runs, and know the log directories seen so far.
func (b *TopicsBuilder) ResetPacker(k *Packer) {
	if b.img.dirs.owner == b.owner {
		b.img.dirs.owner = 0 // the next directory goes into a copy
	}
	k.dirs, k.rows = b.img.dirs, k.rows[:0]
}

// Pack adds a record, as it stands in the log, to an empty run or to the one that it added to last. It declines a
// record that does not continue the run, or in which something is rare. It keeps no reference to the frame.
func (k *Packer) Pack(run *Run, frame []byte) bool {
	if k.dirs == nil || len(frame) <= frameHead || frame[0] != 1 || frame[1] != byte(record.TypePartitionRecord) || frame[2] != 1 && frame[2] != 2 {
		return false
	}
	version, number, topic, n := int16(frame[2]), int32At(frame, 3), (*kafka.TopicID)(frame[7:]), len(k.rows)
	if run.Len == 0 {
		run.TopicID, run.First, run.Version, run.start = *topic, number, version, n
	}
	if *topic != run.TopicID || number != run.First+run.Len || version != run.Version || uint32(number) >= MaxPartitions {
		return false
	}
	k.rows = append(k.rows, packed{})
	if r, fields := &k.rows[n], frame[frameHead:]; !r.packHealthy(fields, k.dirs) && !r.packFields(fields, k.dirs) {
		k.rows = k.rows[:n]
		return false
	}
	run.Len++
	return true
}

// SetRun is SetPartition for each partition of a run of k.
func (b *TopicsBuilder) SetRun(ref TopicRef, k *Packer, run *Run) {
	rows := k.rows[run.start:][:run.Len]
	for n := range rows {
		r, number := &rows[n], uint32(run.First)+uint32(n)
		i := int(number % chunkRows)
		if n == 0 || i == 0 {
			b.openFor(ordinal(ref), number/chunkRows)
		}
		if o := b.open; i == o.n && o.makeRoom(r) {
			o.appendRow(r)
			o.n++
			b.img.partitions++
			continue
		}
		p := b.Scratch()
		p.Reset()
		r.unpack(b.img.dirs, p)
		b.setRow(i, p, r, true)
	}
}

// packFields reads what follows the topic id. Each list begins with its length plus one.
//
//	replicas, ISR, removing replicas (none), adding replicas (none),
//	leader, leader epoch, partition epoch, directories, tagged fields (none)
func (r *packed) packFields(b []byte, dirs *directoryTable) bool {
	n := uint(b[0]) - 1
	if n > maxPackedReplicas || uint(len(b)) < 2+4*n {
		return false
	}
	inSync := uint(b[1+4*n]) - 1
	if inSync > n || uint(len(b)) != 18+20*n+4*inSync {
		return false
	}
	replicas, isr, rest := b[1:], b[2+4*n:], b[2+4*n+4*inSync:]
	if rest[14] != b[0] || rest[0] != 1 || rest[1] != 1 || b[len(b)-1] != 0 {
		return false
	}
	r.count = uint8(n)
	for i := range n {
		r.replicas[i] = nodeAt(replicas, 4*i)
		r.slots[i] = dirs.slot(r.replicas[i], (*kafka.UUID)(rest[15+16*i:31+16*i]))
	}
	var key subsetKey
	for i := range inSync {
		key = key.with(r.position(nodeAt(isr, 4*i)))
	}
	r.isr, r.leaderEpoch, r.partitionEpoch = subsetCode[key], int32At(rest, 6), int32At(rest, 10)
	return validSubset(r.isr, r.count) && r.setLeader(nodeAt(rest, 2)) && r.slotBits() != noSlot
}

// packHealthy is packFields for three replicas that are all in sync, where each field has a fixed place.
func (r *packed) packHealthy(b []byte, dirs *directoryTable) bool {
	const replicas, isr, removing, adding, leader, directories, tags = 0, 13, 26, 27, 28, 40, 89
	if len(b) != tags+1 || b[replicas] != 4 || b[isr] != 4 || b[removing] != 1 || b[adding] != 1 || b[directories] != 4 || b[tags] != 0 {
		return false
	}
	r.count, r.leaderEpoch, r.partitionEpoch = 3, int32At(b, leader+4), int32At(b, leader+8)
	r.replicas[0], r.replicas[1], r.replicas[2] = nodeAt(b, replicas+1), nodeAt(b, replicas+5), nodeAt(b, replicas+9)
	r.isr = subsetCode[subsetKey(0).with(r.position(nodeAt(b, isr+1))).with(r.position(nodeAt(b, isr+5))).with(r.position(nodeAt(b, isr+9)))]
	r.slots[0] = dirs.guess(r.replicas[0], (*kafka.UUID)(b[directories+1:]))
	r.slots[1] = dirs.guess(r.replicas[1], (*kafka.UUID)(b[directories+17:]))
	r.slots[2] = dirs.guess(r.replicas[2], (*kafka.UUID)(b[directories+33:]))
	return validSubset(r.isr, 3) && r.setLeader(nodeAt(b, leader)) && r.slotBits() != noSlot
}

func nodeAt(b []byte, at uint) kafka.NodeID { return kafka.NodeID(int32At(b, at)) }

func int32At(b []byte, at uint) int32 { return int32(binary.BigEndian.Uint32(b[at : at+4])) }
