package topichash

import (
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// HashTopic computes the hash of a topic. It reuses scratch as a buffer.
func HashTopic(h *Hasher, scheme Scheme, racks *Racks, t image.Topic, scratch *[]kafka.NodeID) (int64, error) {
	if scheme == Kafka {
		if hash, ok := h.sumUniform(racks, t); ok {
			return hash, nil
		}
	}
	return h.sumAny(scheme, racks, t, scratch)
}

func (h *Hasher) sumAny(scheme Scheme, racks *Racks, t image.Topic, scratch *[]kafka.NodeID) (int64, error) {
	n := int32(t.NumPartitions())
	h.Begin(scheme, racks, t.ID(), t.Name(), n)
	walk := t.Replicas()
	for p := range n {
		replicas, ok := walk.Next((*scratch)[:0])
		*scratch = replicas
		if !ok {
			return 0, ErrPartitionGap
		}
		h.Partition(p, replicas)
	}
	return h.Sum()
}

// With three replicas in three zones, every partition of every topic has the same racks, so the bytes after the topic
// header are identical. sumUniform caches those bytes and writes only the header in front of them.
//
// It either declines a topic or returns the same hash as sumAny; see TestSumUniformMatchesSumAny.

// uniform caches the encoded hash input for partitions 0, 1, 2 and so on, for reuse by topics whose partitions all have
// the same racks.
type uniform struct {
	racks *Racks
	set   uint64 // the sum of the replicas' weights
	bytes []byte // the partitions start at headRoom
	each  int    // encoded size of one partition
}

const (
	maxName   = 249            // org.apache.kafka.common.internals.Topic
	headFixed = 1 + 16 + 4 + 4 // magic, ID, name length, partition count
	headRoom  = headFixed + 2*maxName
)

func (h *Hasher) sumUniform(racks *Racks, t image.Topic) (int64, bool) {
	replicas, n := t.Triples()
	set, ok := sameRacks(racks.weights, replicas, n)
	name, a := t.Name(), &h.uniform
	if !ok || len(name) > maxName {
		return 0, false
	}
	if a.racks != racks || a.set != set || len(a.bytes) < headRoom+n*a.each {
		a.fill(racks, set, n)
	}
	b := a.bytes[headRoom-headFixed-2*len(name) : headRoom+n*a.each]
	id := t.ID()
	b[0] = magic
	binary.LittleEndian.PutUint64(b[1:], binary.BigEndian.Uint64(id[:]))
	binary.LittleEndian.PutUint64(b[9:], binary.BigEndian.Uint64(id[8:]))
	binary.LittleEndian.PutUint64(a.bytes[headRoom-8:], uint64(len(name))|uint64(n)<<32)
	isASCII := putASCII(b[17:], name)
	return int64(xxh3.Hash(b)), isASCII
}

// sameRacks returns the encoded set of racks that all n partitions share, or false if their racks differ. A partition's
// set of racks is encoded as the sum of weights[id] over the broker IDs of its replicas.
func sameRacks(weights []uint64, replicas image.Triples, n int) (set uint64, ok bool) {
	inAll := ^uint64(0)
	for p := range n {
		x, y, z := replicas.At(p)
		if !replicas.Has(p) || int(x) >= len(weights) || int(y) >= len(weights) || int(z) >= len(weights) {
			return 0, false
		}
		sum := weights[x] + weights[y] + weights[z]
		set, inAll = set|sum, inAll&sum
	}
	return set, set == inAll
}

func (a *uniform) fill(racks *Racks, set uint64, n int) {
	b := append(a.bytes[:0], make([]byte, headRoom+4)...)
	for rank, left := 1, set; left != 0; rank, left = rank+1, left>>weightBits {
		for range left % (1 << weightBits) {
			b = append(b, racks.kafka[rank].bytes()...)
		}
	}
	coded := b[headRoom+4:]
	for p := 1; p < n; p++ {
		b = append(binary.LittleEndian.AppendUint32(b, uint32(p)), coded...)
	}
	*a = uniform{racks, set, b, 4 + len(coded)}
}
