// Package topichash computes the hashes that a group coordinator uses to detect topic metadata changes (KIP-1101). Each
// topic has a 64-bit hash, and these are combined into one hash per group, the MetadataHash in the group's records.
//
// There are two schemes. Kafka is what brokers compute since 4.1, and KIP is what the text of KIP-1101 specifies. A
// topic's hash covers its ID, name and partition count, and the sorted replica racks of each partition. It does not
// cover leaders, ISRs, ELRs, epochs, directories, configs or replica order. README.md specifies the byte layout.
//
// A topic's hash uses the broker racks from the time when it was computed, and a changed registration does not evict it. A
// coordinator may therefore hold today's topic with yesterday's racks, so this package tracks topics and racks separately. A new
// leader epoch on a partition of __consumer_offsets means a new coordinator only if the leader changed, because the same leader
// keeps its cache. A stored hash of 0 means no hash: the group's topics do not exist, or Kafka 4.0 wrote the record.
//
// Neither log records heartbeats. The verdict pending therefore becomes stale by elapsed time alone, counted up to when the
// group's partition was last caught up.
package topichash

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/twmb/murmur3"
	"github.com/zeebo/xxh3"

	"github.com/kraftside/kraftside/kafka"
)

// ErrPartitionGap means that a topic's partitions are not numbered 0 to n-1, or that their count differs from the count
// passed to Begin. No controller writes such a topic, and a coordinator would throw an exception while hashing it, so
// there is no hash to compare with.
var ErrPartitionGap = errors.New("partition IDs are not contiguous, so the topic has no hash")

// Scheme selects a hash algorithm and encoding.
type Scheme uint8

const (
	// Kafka is XXH3-64 as in org.apache.kafka.coordinator.group.Utils since
	// 4.1.0.
	Kafka Scheme = iota
	// KIP is the Murmur3 scheme described in KIP-1101, which no Kafka release implements.
	KIP
)

// String returns the scheme's name as it appears in JSON.
func (s Scheme) String() string {
	if s == KIP {
		return "kip-murmur3"
	}
	return "kafka-xxh3"
}

const (
	// bufferSize is the size of a Hasher's input buffer. A typical topic fits and is hashed in a single call, which is
	// fastest. For larger topics, the buffer is flushed to a streaming hash whenever it fills.
	bufferSize = 16 << 10

	minBuffer = 32 // enough for any single write by Begin or the put methods

	magic = 0 // version byte at the start of both schemes
)

// Hasher computes hashes. After NewHasher, it allocates only when it sees more replicas or partitions than before. It
// is not safe for concurrent use.
//
// To hash a topic, call Begin, then Partition for each partition in order, then Sum:
//
//	h.Begin(topichash.Kafka, racks, topicID, name, numPartitions)
//	for p := range numPartitions {
//		h.Partition(p, replicas(p))
//	}
//	hash, err := h.Sum()
type Hasher struct {
	scheme Scheme
	racks  *Racks
	coded  []codedRack // by rank, encoded for scheme
	count  int32       // partition count passed to Begin
	seen   int32       // partitions added
	gap    bool        // a partition was added out of sequence

	buf     []byte // the bytes to hash: buf[:pos]
	pos     int
	flushed bool // earlier bytes were flushed to the streaming hash
	xxh3    xxh3.Hasher
	murmur  murmur3.Hash128
	ranks   []int
	uniform uniform
}

// NewHasher returns a new Hasher, which occupies about 20 KiB.
func NewHasher() *Hasher { return newHasher(bufferSize) }

func newHasher(size int) *Hasher {
	return &Hasher{buf: make([]byte, size), murmur: murmur3.New128(), ranks: make([]int, 0, 8)}
}

// Begin starts hashing a topic, discarding any hash in progress. racks holds the broker racks to use and must not
// change until Sum. partitions is the number of times Partition will be called.
func (h *Hasher) Begin(s Scheme, racks *Racks, id kafka.TopicID, name string, partitions int32) {
	h.reset(s)
	h.racks, h.count, h.seen, h.gap = racks, partitions, 0, false
	msb, lsb := id.Halves()
	h.buf[0], h.pos = magic, 1
	if s == KIP {
		h.coded = racks.kip
		h.putInt64(int64(javaHashCode(msb, lsb)))
		h.putString(name)
		h.putInt64(int64(partitions))
		return
	}
	h.coded = racks.kafka
	binary.LittleEndian.PutUint64(h.buf[1:], msb)
	binary.LittleEndian.PutUint64(h.buf[9:], lsb)
	h.pos += 16
	h.putUTF16(name)
	h.putInt32(partitions)
}

// javaHashCode computes org.apache.kafka.common.Uuid.hashCode from a UUID's most and least significant halves.
func javaHashCode(msb, lsb uint64) int32 {
	x := msb ^ lsb
	return int32(x>>32) ^ int32(x)
}

// Partition adds partition p and its replicas, which may be in any order. Replicas on brokers that are unregistered or
// have no rack contribute nothing. Fenced brokers count like any other. Partitions must be added in ascending order.
func (h *Hasher) Partition(p int32, replicas []kafka.NodeID) {
	if p != h.seen {
		h.gap = true
	}
	h.seen++
	racks, coded, to := h.racks, h.coded, h.buf[h.pos:]
	if len(replicas) != 3 || len(to) < 4+3*shortRack || racks.unusual {
		h.unusualPartition(p, replicas)
		return
	}
	// Fast path: no loop, and no branch that depends on the order of the racks.
	x, y, z := racks.denseRank(replicas[0]), racks.denseRank(replicas[1]), racks.denseRank(replicas[2])
	low, high := min(x, y, z), max(x, y, z)
	binary.LittleEndian.PutUint32(to, uint32(p))
	at := 4
	at += coded[low].copyShort(to[at:])
	at += coded[x^y^z^low^high].copyShort(to[at:])
	at += coded[high].copyShort(to[at:])
	h.pos += at
}

// unusualPartition is the slow path of Partition, for any number of replicas and any racks.
func (h *Hasher) unusualPartition(p int32, replicas []kafka.NodeID) {
	ranks := h.ranks[:0]
	for _, id := range replicas {
		ranks = append(ranks, h.racks.rank(id))
	}
	slices.Sort(ranks)
	h.putInt32(p)
	for _, rank := range ranks {
		h.putBytes(h.coded[rank].bytes())
	}
	h.ranks = ranks
}

// Sum returns the topic's hash, or ErrPartitionGap. The KIP scheme iterates over the existing partitions, so it can
// hash a topic with a gap.
func (h *Hasher) Sum() (int64, error) {
	if h.seen != h.count || h.gap && h.scheme == Kafka {
		return 0, ErrPartitionGap
	}
	return h.sum(), nil
}

func (h *Hasher) putInt32(v int32) {
	h.room(4)
	binary.LittleEndian.PutUint32(h.buf[h.pos:], uint32(v))
	h.pos += 4
}

func (h *Hasher) putInt64(v int64) {
	h.room(8)
	binary.LittleEndian.PutUint64(h.buf[h.pos:], uint64(v))
	h.pos += 8
}

// putString adds the UTF-8 bytes of s to the hash input, without a length.
func (h *Hasher) putString(s string) {
	for len(s) > 0 {
		h.room(1)
		n := copy(h.buf[h.pos:], s)
		h.pos += n
		s = s[n:]
	}
}

// putBytes adds b to the hash input.
func (h *Hasher) putBytes(b []byte) {
	for len(b) > 0 {
		h.room(1)
		n := copy(h.buf[h.pos:], b)
		h.pos += n
		b = b[n:]
	}
}

// putUTF16 adds the UTF-16 code units of s to the hash input, followed by their count.
func (h *Hasher) putUTF16(s string) {
	units := 0
	if to := h.buf[h.pos:]; 2*len(s) <= len(to) && putASCII(to, s) {
		units, h.pos = len(s), h.pos+2*len(s)
	}
	for _, r := range s[units:] {
		h.room(4)
		n := putRune(h.buf[h.pos:], r)
		h.pos += n
		units += n / 2
	}
	h.putInt32(int32(units))
}

// reset discards the hash input and starts a new hash in the given scheme.
func (h *Hasher) reset(s Scheme) { h.scheme, h.pos, h.flushed = s, 0, false }

// room makes space for n bytes in the buffer. n must not exceed minBuffer.
func (h *Hasher) room(n int) {
	if n > len(h.buf)-h.pos {
		h.flush()
	}
}

// flush writes the buffer to the streaming hash.
func (h *Hasher) flush() {
	if h.scheme == KIP {
		if !h.flushed {
			h.murmur.Reset()
		}
		h.murmur.Write(h.buf[:h.pos]) // hash.Hash.Write never fails
	} else {
		if !h.flushed {
			h.xxh3.Reset()
		}
		h.xxh3.Write(h.buf[:h.pos]) // never fails either
	}
	h.flushed, h.pos = true, 0
}

// sum returns the hash of all input since the last reset.
func (h *Hasher) sum() int64 {
	if h.flushed {
		h.flush()
	}
	switch {
	case h.scheme == KIP && h.flushed:
		h1, _ := h.murmur.Sum128()
		return int64(h1)
	case h.scheme == KIP:
		h1, _ := murmur3.Sum128(h.buf[:h.pos])
		return int64(h1)
	case h.flushed:
		return int64(h.xxh3.Sum64())
	}
	return int64(xxh3.Hash(h.buf[:h.pos]))
}
