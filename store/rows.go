package store

import (
	"encoding/binary"
	"fmt"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// PartitionOffset is the read position in a partition of __consumer_offsets.
type PartitionOffset struct {
	// TopicID is the ID of __consumer_offsets. It changes if the topic is deleted and re-created.
	TopicID kafka.TopicID
	// Next is the offset of the next record to read. LeaderEpoch is the leader epoch of the preceding batch.
	Next        kafka.Offset
	LeaderEpoch kafka.Epoch
	// SeenAt is when the partition was last read, in Unix milliseconds.
	SeenAt int64
}

// Offsets records the positions up to which the store contains the metadata log and __consumer_offsets.
type Offsets struct {
	// Metadata is the position of the stored image. Its offset is kafka.UnknownOffset if no image is stored.
	Metadata image.Provenance
	// Partitions holds the position in each partition of __consumer_offsets. The map must not be modified.
	Partitions map[int32]PartitionOffset
}

// metadataRow records the position in the metadata log and the generation that holds the image. Generation 0 means that
// there is no image.
type metadataRow struct {
	generation uint32
	at         image.Provenance
}

// provenance returns the provenance of the stored image, or of the empty image if there is none.
func (m *metadataRow) provenance() image.Provenance {
	if m.generation == 0 {
		return image.Empty().Provenance()
	}
	return m.at
}

func (m *metadataRow) append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(m.generation))
	b = binary.AppendVarint(b, int64(m.at.Offset))
	b = binary.AppendVarint(b, int64(m.at.Epoch))
	return binary.AppendVarint(b, m.at.AppendTime)
}

func readMetadataRow(value []byte) (m metadataRow, err error) {
	r := rowReader{rest: value}
	m.generation = r.uint32()
	m.at = image.Provenance{Offset: kafka.Offset(r.int64()), Epoch: kafka.Epoch(r.int32()), AppendTime: r.int64()}
	return m, r.end("metadata offset")
}

func (p *PartitionOffset) append(b []byte) []byte {
	b = append(b, p.TopicID[:]...)
	b = binary.AppendVarint(b, int64(p.Next))
	b = binary.AppendVarint(b, int64(p.LeaderEpoch))
	return binary.AppendVarint(b, p.SeenAt)
}

func readPartitionOffset(value []byte) (p PartitionOffset, err error) {
	r := rowReader{rest: value}
	copy(p.TopicID[:], r.bytes(len(p.TopicID)))
	p.Next, p.LeaderEpoch, p.SeenAt = kafka.Offset(r.int64()), kafka.Epoch(r.int32()), r.int64()
	return p, r.end("partition offset")
}

func appendGroupRow(b []byte, row *groups.Row) []byte {
	b = binary.AppendVarint(b, int64(row.Offset))
	b = binary.AppendVarint(b, row.Timestamp)
	return append(b, row.Value...)
}

// readGroupRow decodes a group row. key is the part after the partition number. The result aliases key and value.
func readGroupRow(key, value []byte) (row groups.Row, err error) {
	k, v := rowReader{rest: key}, rowReader{rest: value}
	row.Kind, row.ProducerID = groups.RowKind(k.byte()), -1
	if row.Kind == groups.RowPending {
		row.ProducerID = int64(k.fixed64())
	}
	row.Key = k.rest
	row.Offset, row.Timestamp = kafka.Offset(v.int64()), v.int64()
	row.Value = v.rest
	if k.bad || v.bad {
		return row, damaged("group row has an invalid size: %d-byte key, %d-byte value", len(key), len(value))
	}
	return row, nil
}

func appendDirectories(b []byte, directories []kafka.UUID) []byte {
	for i := range directories {
		b = append(b, directories[i][:]...)
	}
	return b
}

func readDirectories(value []byte) (list []kafka.UUID, err error) {
	r := rowReader{rest: value}
	for len(r.rest) > 0 && !r.bad {
		var id kafka.UUID
		copy(id[:], r.bytes(len(id)))
		list = append(list, id)
	}
	return list, r.end("broker directories")
}

// appendTopicHead appends the part of a topic's storage row that precedes its first chunk of partitions.
func appendTopicHead(b []byte, name string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(name))), name...)
}

// readTopicHead splits a topic's storage row into the topic name and its first chunk of partitions. Both results alias
// value.
func readTopicHead(value []byte) (name, rows []byte, err error) {
	r := rowReader{rest: value}
	name = r.bytes(int(r.uint32()))
	if r.bad {
		return nil, nil, damaged("topic row has an invalid %d-byte value", len(value))
	}
	return name, r.rest, nil
}

// rowReader decodes a row's key or value. The first failure sets the field named bad.
type rowReader struct {
	rest []byte
	bad  bool
}

func (r *rowReader) bytes(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.rest, r.bad = nil, true
		return nil
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *rowReader) byte() byte {
	if b := r.bytes(1); b != nil {
		return b[0]
	}
	return 0
}

func (r *rowReader) fixed32() uint32 {
	if b := r.bytes(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

func (r *rowReader) fixed64() uint64 {
	if b := r.bytes(8); b != nil {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

func (r *rowReader) int64() int64 {
	v, n := binary.Varint(r.rest)
	r.skip(n)
	return v
}

func (r *rowReader) int32() int32 {
	v := r.int64()
	r.bad = r.bad || v != int64(int32(v))
	return int32(v)
}

func (r *rowReader) uint64() uint64 {
	v, n := binary.Uvarint(r.rest)
	r.skip(n)
	return v
}

func (r *rowReader) uint32() uint32 {
	v := r.uint64()
	r.bad = r.bad || v > 1<<32-1
	return uint32(v)
}

// skip consumes a varint of n bytes. If n <= 0, the varint is invalid and the read fails.
func (r *rowReader) skip(n int) {
	if n <= 0 {
		n = -1
	}
	r.bytes(n)
}

// end returns an error if any read failed. Trailing bytes are allowed, because a newer version may have appended
// fields.
func (r *rowReader) end(what string) error {
	if r.bad {
		return fmt.Errorf("%w: invalid %s row", ErrDamaged, what)
	}
	return nil
}
