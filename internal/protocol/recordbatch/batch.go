// Package recordbatch reads Kafka record batches (magic 2), the unit in which logs and metadata snapshots are written,
// fetched and replicated.
//
// Split and Reader find batches in memory and in files, and return only batches with a valid CRC-32C. Decoder then
// iterates over the records of a batch, decompressing them if necessary, with no per-record allocations. Invalid input
// returns an *Error with its position. It never causes a panic, or an allocation sized by an unverified length.
//
// The format is defined by Kafka's DefaultRecordBatch and DefaultRecord.
package recordbatch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/kraftside/kraftside/kafka"
)

// HeaderSize is the size of a record batch header, in bytes.
const HeaderSize = 61

// MaxSize is the maximum batch size that is accepted, in bytes. A batch is never larger than a segment, and
// __consumer_offsets segments are 100 MiB. Metadata log batches are at most 8 MiB.
const MaxSize = 100 << 20

// logOverhead is the combined size, in bytes, of a batch's base offset and length fields. The batch length does not
// include them.
const logOverhead = 12

// crcStart is the byte position of a batch's attributes field, which is where the CRC coverage begins.
const crcStart = 21

const magic = 2

var (
	// ErrCorrupt means that the bytes are not a valid batch: the CRC does not match, a length is impossible, or the
	// records are inconsistent with the header.
	ErrCorrupt = errors.New("corrupt record batch")
	// ErrPartial means that the input ends inside a batch whose header is valid so far. This is normal for a fetch
	// response that was cut at its size limit, and for a segment that is being appended to.
	ErrPartial = errors.New("truncated record batch")
	// ErrTooLarge means that a batch exceeds MaxSize, or that its decompressed records exceed MaxDecompressedSize.
	ErrTooLarge = errors.New("record batch too large")
)

// IsDamage reports whether an error concerns the contents of a batch rather than I/O.
func IsDamage(err error) bool {
	return errors.Is(err, ErrCorrupt) || errors.Is(err, ErrPartial) || errors.Is(err, ErrTooLarge)
}

// Error reports the position of an unreadable batch.
type Error struct {
	// Position is the byte position at which the batch starts, relative to the input of Split or the file of a Reader.
	Position int64
	// Offset is the base offset in the batch header, or kafka.UnknownOffset if the input is too short to contain it.
	Offset kafka.Offset
	// Err wraps ErrCorrupt, ErrPartial, ErrTooLarge, or is a read error.
	Err error
}

func (e *Error) Error() string {
	return fmt.Sprintf("batch at byte %d (base offset %d): %v", e.Position, e.Offset, e.Err)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Compression is the codec of a batch's records (Kafka's CompressionType).
type Compression int8

// These are the compression codecs defined for record batches with magic 2.
const (
	None   Compression = 0
	Gzip   Compression = 1
	Snappy Compression = 2
	LZ4    Compression = 3
	Zstd   Compression = 4
)

// String returns Kafka's name for the codec.
func (c Compression) String() string {
	switch c {
	case None:
		return "none"
	case Gzip:
		return "gzip"
	case Snappy:
		return "snappy"
	case LZ4:
		return "lz4"
	case Zstd:
		return "zstd"
	}
	return fmt.Sprintf("unknown(%d)", int8(c))
}

// Attributes are the flags of a batch.
type Attributes int16

// These are the flags in a batch's attributes field. The low three bits hold the compression codec.
const (
	LogAppendTime    Attributes = 1 << 3
	Transactional    Attributes = 1 << 4
	Control          Attributes = 1 << 5
	HasDeleteHorizon Attributes = 1 << 6
)

const codecMask Attributes = 7

// Header is the header of a record batch.
type Header struct {
	// BaseOffset is the offset of the batch's original first record, which compaction may have removed.
	BaseOffset kafka.Offset
	// Size is the size of the whole batch in bytes, including the header.
	Size int
	// LeaderEpoch is the epoch of the leader that appended the batch. Neither it nor the base offset is covered by the
	// CRC.
	LeaderEpoch kafka.Epoch
	// CRC is the CRC-32C of everything from the attributes onward.
	CRC        uint32
	Attributes Attributes
	// LastOffsetDelta is LastOffset - BaseOffset. It survives compaction, so
	// it may be larger than Count - 1.
	LastOffsetDelta int32
	// BaseTimestamp is the base for the records' timestamp deltas, in Unix milliseconds. With HasDeleteHorizon, it is
	// instead the time after which tombstones and markers may be removed.
	BaseTimestamp int64
	// MaxTimestamp is the largest timestamp among the batch's original records. With LogAppendTime, it is the timestamp
	// of every record.
	MaxTimestamp int64
	// ProducerID is -1 unless the producer was idempotent or transactional.
	ProducerID    int64
	ProducerEpoch int16
	BaseSequence  int32
	// Count is the number of records. It is 0 for a batch that compaction emptied but retained for its producer state.
	Count int32
}

// LastOffset returns the offset of the batch's original last record. Reading continues at LastOffset + 1.
func (h *Header) LastOffset() kafka.Offset { return h.BaseOffset + kafka.Offset(h.LastOffsetDelta) }

// NextOffset returns the offset that follows the batch.
func (h *Header) NextOffset() kafka.Offset { return h.LastOffset() + 1 }

// Compression returns the codec of the records.
func (h *Header) Compression() Compression { return Compression(h.Attributes & codecMask) }

// IsControl reports whether the batch holds control records: Raft control records in the metadata log and snapshots,
// and transaction markers elsewhere.
func (h *Header) IsControl() bool { return h.Attributes&Control != 0 }

// IsTransactional reports whether the records belong to a producer transaction. It does not cover KIP-866 metadata
// transactions, which use dedicated records.
func (h *Header) IsTransactional() bool { return h.Attributes&Transactional != 0 }

// Batch is an encoded record batch. It aliases the input that it was read from, and is valid only as long as that
// input.
type Batch struct {
	Header
	bytes []byte
}

// Bytes returns the whole encoded batch, including the header.
func (b *Batch) Bytes() []byte { return b.bytes }

// payload returns the encoded records, which may be compressed.
func (b *Batch) payload() []byte { return b.bytes[HeaderSize:] }

// Split returns the first batch in b and the bytes that follow it. An error is an *Error with position 0, so a caller
// that iterates over b must add its own position. An empty b returns ErrPartial, so check the length first.
func Split(b []byte) (batch Batch, rest []byte, err error) {
	size, err := frameSize(b)
	if err == nil && len(b) < size {
		err = fmt.Errorf("%w: only %d of %d bytes are present", ErrPartial, len(b), size)
	}
	if err == nil {
		batch, err = parse(b[:size:size])
	}
	if err != nil {
		return Batch{}, b, &Error{Offset: baseOffset(b), Err: err}
	}
	return batch, b[size:], nil
}

// baseOffset reads the base offset of a possibly truncated batch.
func baseOffset(b []byte) kafka.Offset {
	if len(b) < 8 {
		return kafka.UnknownOffset
	}
	return kafka.Offset(binary.BigEndian.Uint64(b))
}

// frameSize returns the size of the batch at the start of b, validating as much of the header as is present.
func frameSize(b []byte) (int, error) {
	if len(b) < logOverhead {
		return 0, fmt.Errorf("%w: only %d bytes of the header are present", ErrPartial, len(b))
	}
	if offset := baseOffset(b); offset < 0 {
		return 0, fmt.Errorf("%w: base offset %d", ErrCorrupt, offset)
	}
	length := int32(binary.BigEndian.Uint32(b[8:]))
	if length < HeaderSize-logOverhead {
		return 0, fmt.Errorf("%w: length %d", ErrCorrupt, length)
	}
	if length > MaxSize-logOverhead {
		return 0, fmt.Errorf("%w: length %d exceeds the limit of %d bytes", ErrTooLarge, length, MaxSize)
	}
	// The input may end before this byte.
	if len(b) > 16 && b[16] != magic {
		return 0, fmt.Errorf("%w: unsupported magic %d, expected %d", ErrCorrupt, int8(b[16]), magic)
	}
	return logOverhead + int(length), nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// parse decodes and validates b, which must be exactly one batch.
func parse(b []byte) (Batch, error) {
	h := readHeader(b)
	if sum := crc32.Checksum(b[crcStart:], castagnoli); sum != h.CRC {
		return Batch{}, fmt.Errorf("%w: stored CRC %08x does not match computed CRC %08x", ErrCorrupt, h.CRC, sum)
	}
	switch {
	case h.LastOffsetDelta < 0 || h.NextOffset() < h.BaseOffset:
		return Batch{}, fmt.Errorf("%w: last offset delta %d", ErrCorrupt, h.LastOffsetDelta)
	// Compaction removes records but keeps the offset range, so there may be fewer records than offsets.
	case h.Count < 0 || int64(h.Count) > int64(h.LastOffsetDelta)+1:
		return Batch{}, fmt.Errorf("%w: %d records in %d offsets", ErrCorrupt, h.Count, int64(h.LastOffsetDelta)+1)
	case h.Compression() > Zstd:
		return Batch{}, fmt.Errorf("%w: compression %v", ErrCorrupt, h.Compression())
	case h.LeaderEpoch < kafka.UnknownEpoch:
		return Batch{}, fmt.Errorf("%w: leader epoch %d", ErrCorrupt, h.LeaderEpoch)
	}
	return Batch{Header: h, bytes: b}, nil
}

func readHeader(b []byte) Header {
	be := binary.BigEndian
	// Lets the compiler eliminate the bounds checks below.
	_ = b[HeaderSize-1]
	return Header{
		BaseOffset:      kafka.Offset(be.Uint64(b)),
		Size:            len(b),
		LeaderEpoch:     kafka.Epoch(be.Uint32(b[12:])),
		CRC:             be.Uint32(b[17:]),
		Attributes:      Attributes(be.Uint16(b[21:])),
		LastOffsetDelta: int32(be.Uint32(b[23:])),
		BaseTimestamp:   int64(be.Uint64(b[27:])),
		MaxTimestamp:    int64(be.Uint64(b[35:])),
		ProducerID:      int64(be.Uint64(b[43:])),
		ProducerEpoch:   int16(be.Uint16(b[51:])),
		BaseSequence:    int32(be.Uint32(b[53:])),
		Count:           int32(be.Uint32(b[57:])),
	}
}

// ParseHeader parses a batch header without the records, so it does not verify the CRC.
func ParseHeader(b *[HeaderSize]byte) (Header, error) {
	size, err := frameSize(b[:])
	if err != nil {
		return Header{}, err
	}
	h := readHeader(b[:])
	h.Size = size
	return h, nil
}

// Verify checks the CRC of the batch that h describes, without decoding or keeping its records. batch starts at the header. The
// error is ErrCorrupt for a mismatch, and ErrPartial if batch ends early.
func (h *Header) Verify(batch io.ReaderAt) error {
	sum, covered := crc32.New(castagnoli), int64(h.Size-crcStart)
	switch n, err := io.Copy(sum, io.NewSectionReader(batch, crcStart, covered)); {
	case err != nil:
		return err
	case n < covered:
		return ErrPartial
	case sum.Sum32() != h.CRC:
		return ErrCorrupt
	}
	return nil
}
