package image

import (
	"encoding/binary"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// About ten out of eleven records in a snapshot are PartitionRecords, and decoding them into slices only to pack the
// slices would dominate load time. This file packs the common cases directly from the encoded bytes.
//
// A frame is either declined or packed into exactly the bytes that record.Decoder and SetPartition would produce.
// TestFramesAreDecodedPartitions checks this.

// frameHead is the combined size, in bytes, of the leading fields of an encoded PartitionRecord: the frame version,
// record type, record version, partition and topic ID.
const frameHead = 3 + 4 + 16

// Packer converts encoded PartitionRecords directly to packed rows for one builder. It may run on another goroutine,
// concurrently with that builder: directory slots are never reassigned, so a stale directory table only makes the
// Packer decline more records. A Packer itself is not safe for concurrent use. The zero value declines every record.
type Packer struct {
	dirs *directoryTable
	rows []packed // rows of all runs
}

// Run is a sequence of PartitionRecords with the same topic and version and with consecutive partition numbers. The
// zero value is an empty run.
type Run struct {
	TopicID    kafka.TopicID
	First, Len int32
	Version    int16
	start      int // index into Packer.rows
}

// ResetPacker discards the runs that packer holds and gives packer the log directories seen so far.
func (b *TopicsBuilder) ResetPacker(packer *Packer) {
	if b.img.dirs.owner == b.owner {
		b.img.dirs.owner = 0 // packer shares the table, so the next write must copy it
	}
	packer.dirs, packer.rows = b.img.dirs, packer.rows[:0]
}

// Pack adds an encoded PartitionRecord to run, which must be empty or be the run that k extended last. It returns false
// if the record does not continue the run or is too unusual for this fast path. It does not retain frame.
func (k *Packer) Pack(run *Run, frame []byte) bool {
	if k.dirs == nil || len(frame) <= frameHead || frame[0] != 1 || frame[1] != byte(record.TypePartitionRecord) ||
		frame[2] != 1 && frame[2] != 2 {
		return false
	}
	version, number, topic, n := int16(frame[2]), int32At(frame, 3), (*kafka.TopicID)(frame[7:]), len(k.rows)
	if run.Len == 0 {
		run.TopicID, run.First, run.Version, run.start = *topic, number, version, n
	}
	if *topic != run.TopicID || number != run.First+run.Len || version != run.Version ||
		uint32(number) >= MaxPartitions {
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

// SetRun is equivalent to calling SetPartition for each partition in run, which packer must have produced.
func (b *TopicsBuilder) SetRun(ref TopicRef, packer *Packer, run *Run) {
	rows := packer.rows[run.start:][:run.Len]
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

// packFields parses the fields after the topic ID. Each list is prefixed with its length plus one.
//
//	replicas, ISR, removing replicas (empty), adding replicas (empty),
//	leader, leader epoch, partition epoch, directories, tagged fields (empty)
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

// packHealthy is a fast path for packFields. It handles a partition with three replicas that are all in sync, whose
// record has every field at a fixed offset.
func (r *packed) packHealthy(b []byte, dirs *directoryTable) bool {
	const replicas, isr, removing, adding, leader, directories, tags = 0, 13, 26, 27, 28, 40, 89
	if len(b) != tags+1 || b[replicas] != 4 || b[isr] != 4 || b[removing] != 1 || b[adding] != 1 ||
		b[directories] != 4 || b[tags] != 0 {
		return false
	}
	r.count, r.leaderEpoch, r.partitionEpoch = 3, int32At(b, leader+4), int32At(b, leader+8)
	r.replicas[0], r.replicas[1], r.replicas[2] = nodeAt(b, replicas+1), nodeAt(b, replicas+5), nodeAt(b, replicas+9)
	r.isr = subsetCode[subsetKey(0).with(r.position(nodeAt(b, isr+1))).with(r.position(nodeAt(b, isr+5))).with(r.position(nodeAt(b, isr+9)))]
	r.slots[0] = dirs.hintedSlot(r.replicas[0], (*kafka.UUID)(b[directories+1:]))
	r.slots[1] = dirs.hintedSlot(r.replicas[1], (*kafka.UUID)(b[directories+17:]))
	r.slots[2] = dirs.hintedSlot(r.replicas[2], (*kafka.UUID)(b[directories+33:]))
	return validSubset(r.isr, 3) && r.setLeader(nodeAt(b, leader)) && r.slotBits() != noSlot
}

func nodeAt(b []byte, at uint) kafka.NodeID { return kafka.NodeID(int32At(b, at)) }

func int32At(b []byte, at uint) int32 { return int32(binary.BigEndian.Uint32(b[at : at+4])) }
