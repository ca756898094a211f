package clients

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"io"
	"math/bits"

	"github.com/klauspost/compress/zstd"
)

// Progress is the progress beyond a committed offset.
type Progress struct {
	// Finished and Unfinished count the offsets from the committed one up to the highest that has been processed.
	Finished, Unfinished int64
}

// progressEncoding is one of the formats in which Confluent's Parallel Consumer commits its progress (OffsetEncoding).
type progressEncoding struct {
	isBitSet, isCompressed bool
	width                  int // of a length, in bytes
}

// progressEncodings is indexed by the first byte of the metadata.
var progressEncodings = map[byte]progressEncoding{
	'l': {true, false, 2}, 'a': {true, true, 2}, 'o': {true, false, 4}, 's': {true, true, 4},
	'n': {false, false, 2}, 'J': {false, true, 2}, 'e': {false, false, 4}, 'p': {false, true, 4},
}

// maxProgressBytes limits the decompressed size of a commit's metadata, which Kafka limits to 4 KiB by default.
const maxProgressBytes = 1 << 20

// ParseProgress decodes the metadata of a Parallel Consumer's commit. ok is false for any other metadata.
func ParseProgress(metadata string) (p Progress, ok bool) {
	data, err := base64.StdEncoding.DecodeString(metadata)
	if err != nil || len(data) == 0 {
		return p, false
	}
	e, isKnown := progressEncodings[data[0]]
	if data = data[1:]; e.isCompressed {
		data = decompress(data)
	}
	switch {
	case !isKnown || len(data) < e.width:
	case e.isBitSet:
		p = e.parseBitSet(data)
	default:
		p = e.parseRuns(data)
	}
	return p, p.Finished > 0 && p.Unfinished > 0
}

// decompress returns nil if data is corrupt or too large.
func decompress(data []byte) []byte {
	const maxWindow = 8 << 20 // the largest that zstd's standard levels use
	r, err := zstd.NewReader(bytes.NewReader(data), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return nil
	}
	defer r.Close()
	if data, err = io.ReadAll(io.LimitReader(r, maxProgressBytes+1)); err != nil || len(data) > maxProgressBytes {
		return nil
	}
	return data
}

func (e progressEncoding) length(data []byte) int64 {
	if e.width == 2 {
		return int64(binary.BigEndian.Uint16(data))
	}
	return int64(binary.BigEndian.Uint32(data))
}

// parseBitSet decodes a number of offsets, followed by a bit for each that is set if it is finished.
func (e progressEncoding) parseBitSet(data []byte) (p Progress) {
	total, set := e.length(data), bytes.TrimRight(data[e.width:], "\x00")
	// The committed offset is unfinished, and the last offset is finished.
	if len(set) == 0 || set[0]&1 != 0 || int64(8*(len(set)-1)+bits.Len8(set[len(set)-1])) != total {
		return p
	}
	for _, b := range set {
		p.Finished += int64(bits.OnesCount8(b))
	}
	p.Unfinished = total - p.Finished
	return p
}

// parseRuns decodes the lengths of alternating runs of unfinished and finished offsets.
func (e progressEncoding) parseRuns(data []byte) (p Progress) {
	for ; len(data) >= 2*e.width; data = data[2*e.width:] {
		p.Unfinished, p.Finished = p.Unfinished+e.length(data), p.Finished+e.length(data[e.width:])
	}
	if len(data) > 0 {
		return Progress{}
	}
	return p
}
