package image

import (
	"encoding/binary"
	"math/bits"

	"github.com/kraftside/kraftside/kafka"
)

// layout describes how the rows of a chunk are packed: the replica count and the width of each field.
//
// Partitions make up most of an image, and a sidecar shares its host's memory with a broker. A Partition with its
// slices takes more than 200 bytes, whereas a row takes about 20 and has no pointers for the garbage collector to scan.
// All rows in a chunk have the same size, so a row can be located by multiplication and updated in place. Unusual
// partitions are stored separately so that they do not inflate every row.
//
// The row format is:
//
//	ISR        1 byte: a subset code, rowWide or rowAbsent
//	leader     1 byte: index into the replicas or noLeader, ORed with recovery<<4
//	epochs     leader epoch, then partition epoch: 1, 2 or 4 bytes each
//	replicas   2 or 4 bytes each
//	dirs       0 bytes (all slots are 0), 1 byte (2 bits per slot) or 2 bytes (4 bits per slot)
//	ELR        0 bytes, or two subset codes: ELR and last known ELR
//
// A partition that fits no layout gets a rowWide row, whose first four bytes hold the marker and the offset of a wide
// encoding stored after the rows. All integers are little-endian.
type layout struct {
	replicas            uint8 // replicas per partition, at most maxPackedReplicas
	idBytes             uint8 // 2 or 4
	dirBytes            uint8 // 0, 1 or 2
	leaderEpochBytes    uint8 // 1, 2 or 4
	partitionEpochBytes uint8 // 1, 2 or 4
	elr                 bool
}

const (
	rowWide   = 0xFF // the partition is stored in the chunk's wide section
	rowAbsent = 0xFE // the partition does not exist
	noLeader  = 7

	minRowSize = 4  // a marker and a 24-bit offset
	rowRoom    = 32 // buffer size that fits the largest row
)

// smallest is the narrowest row layout. All other layouts are derived by widening it.
var smallest = layout{idBytes: 2, leaderEpochBytes: 1, partitionEpochBytes: 1}

func (l *layout) size() int {
	n := l.replicasAt() + int(l.replicas)*int(l.idBytes) + int(l.dirBytes)
	if l.elr {
		n += 2
	}
	return n
}

// holds reports whether row r can be encoded in this layout.
func (l *layout) holds(r *packed) bool {
	beyond := uint64(uint32(r.leaderEpoch))>>(8*l.leaderEpochBytes%64) | uint64(uint32(r.partitionEpoch))>>(8*l.partitionEpochBytes%64) |
		uint64(uint32(r.replicaBits()))>>(8*l.idBytes%64) | uint64(r.slotBits())>>(2*l.dirBytes%64)
	return beyond == 0 && l.replicas == r.count && (l.elr || r.elr|r.lastKnown == 0)
}

// widen grows the layout just enough to hold r, and adopts r's replica count.
func (l *layout) widen(r *packed) {
	l.replicas = r.count
	l.idBytes = max(l.idBytes, numberBytes(int32(r.replicaBits())))
	l.dirBytes = max(l.dirBytes, uint8(bits.Len8(uint8(r.slotBits()))+1)/2)
	l.leaderEpochBytes = max(l.leaderEpochBytes, numberBytes(r.leaderEpoch))
	l.partitionEpochBytes = max(l.partitionEpochBytes, numberBytes(r.partitionEpoch))
	l.elr = l.elr || r.elr|r.lastKnown != 0
}

// numberBytes returns the number of bytes needed to store v: 1, 2 or 4.
func numberBytes(v int32) uint8 {
	switch u := uint32(v); {
	case u <= 0xFF:
		return 1
	case u <= 0xFFFF:
		return 2
	}
	return 4
}

// bits encodes the layout as the two bytes stored in a chunk header.
func (l *layout) bits() uint16 {
	b := uint16(l.replicas) | uint16(l.idBytes)<<3 | uint16(l.dirBytes)<<6 |
		uint16(l.leaderEpochBytes)<<8 | uint16(l.partitionEpochBytes)<<11
	if l.elr {
		b |= 1 << 14
	}
	return b
}

func layoutOf(b uint16) layout {
	return layout{
		replicas:            uint8(b & 7),
		idBytes:             uint8(b >> 3 & 7),
		dirBytes:            uint8(b >> 6 & 3),
		leaderEpochBytes:    uint8(b >> 8 & 7),
		partitionEpochBytes: uint8(b >> 11 & 7),
		elr:                 b>>14&1 == 1,
	}
}

// putRow encodes r, which must fit the layout, at the start of dst, and may overwrite the rest of dst. To avoid loops,
// it writes each field at its maximum width and lets the next field overwrite the excess.
func (l *layout) putRow(dst *[rowRoom]byte, r *packed) {
	dst[0], dst[1] = r.isr, r.leader
	binary.LittleEndian.PutUint32(dst[2:], uint32(r.leaderEpoch))
	binary.LittleEndian.PutUint32(dst[2+l.leaderEpochBytes:], uint32(r.partitionEpoch))
	at := l.replicasAt()
	if ids := &r.replicas; l.idBytes == 2 {
		binary.LittleEndian.PutUint64(dst[at:at+8],
			uint64(ids[0])|uint64(ids[1])<<16|uint64(ids[2])<<32|uint64(ids[3])<<48)
	} else {
		for i, id := range ids {
			binary.LittleEndian.PutUint32(dst[at+4*i:], uint32(id))
		}
	}
	at += int(l.replicas * l.idBytes)
	switch l.dirBytes {
	case 1:
		dst[at] = byte(r.slots[0] | r.slots[1]<<2 | r.slots[2]<<4 | r.slots[3]<<6)
	case 2:
		dst[at], dst[at+1] = byte(r.slots[0]|r.slots[1]<<4), byte(r.slots[2]|r.slots[3]<<4)
	}
	if l.elr {
		at += int(l.dirBytes)
		dst[at], dst[at+1] = r.elr, r.lastKnown
	}
}

// getState decodes a row up to and including the replicas into r, which must be zero. It returns the rest of the row.
func (l *layout) getState(row string, r *packed) string {
	r.count, r.isr, r.leader = l.replicas, row[0], row[1]
	at := 2
	r.leaderEpoch = int32(number(row, &at, l.leaderEpochBytes))
	r.partitionEpoch = int32(number(row, &at, l.partitionEpochBytes))
	for i := range l.replicas {
		r.replicas[i] = kafka.NodeID(number(row, &at, l.idBytes))
	}
	return row[at:]
}

// getRow decodes a row into r, which must be zero. It is the inverse of putRow.
func (l *layout) getRow(row string, r *packed) {
	directories := l.getState(row, r)
	for i := range int(l.replicas) {
		r.slots[i] = l.directorySlot(directories, i)
	}
	if l.elr {
		r.elr, r.lastKnown = directories[l.dirBytes], directories[l.dirBytes+1]
	}
}

// replicasAt returns the byte offset of the replicas within a row.
func (l *layout) replicasAt() int { return 2 + int(l.leaderEpochBytes) + int(l.partitionEpochBytes) }

// appendMarker appends a rowAbsent or rowWide row to b. For rowWide, offset is the distance in bytes from the end of
// the rows to the wide encoding, and must be below 1<<24.
func (l *layout) appendMarker(b []byte, marker byte, offset int) []byte {
	b = append(b, marker, byte(offset), byte(offset>>8), byte(offset>>16))
	for n := minRowSize; n < l.size(); n++ {
		b = append(b, 0)
	}
	return b
}

// wideOffset returns the offset that appendMarker stored in row.
func wideOffset(row string) int { return int(row[1]) | int(row[2])<<8 | int(row[3])<<16 }

// readRow decodes a row that is neither absent nor wide into p, which must have been reset.
func (l *layout) readRow(row string, dirs *directoryTable, p *Partition) {
	var r packed
	l.getRow(row, &r)
	r.unpack(dirs, p)
}

// directorySlot returns the log directory slot of replica i. column is the directories field of a packed row.
func (l *layout) directorySlot(column string, i int) dirSlot {
	switch l.dirBytes {
	case 1:
		return dirSlot(column[0] >> (2 * i) & 3)
	case 2:
		return dirSlot(column[i/2] >> (4 * (i % 2)) & 15)
	}
	return 0
}

// readReplicas appends the replicas of a row to list.
func (l *layout) readReplicas(row string, list []kafka.NodeID) []kafka.NodeID {
	at := l.replicasAt()
	for range l.replicas {
		list = append(list, kafka.NodeID(number(row, &at, l.idBytes)))
	}
	return list
}

// readLeader returns the leader of a row that is neither absent nor wide.
func (l *layout) readLeader(row string) kafka.NodeID {
	index := row[1] & noLeader
	if index == noLeader {
		return kafka.NoNode
	}
	at := l.replicasAt() + int(index*l.idBytes)
	return kafka.NodeID(number(row, &at, l.idBytes))
}

func number(s string, at *int, bytes uint8) uint32 {
	i := *at
	*at += int(bytes)
	switch bytes {
	case 1:
		return uint32(s[i])
	case 2:
		return uint32(s[i]) | uint32(s[i+1])<<8
	}
	return uint32(s[i]) | uint32(s[i+1])<<8 | uint32(s[i+2])<<16 | uint32(s[i+3])<<24
}
