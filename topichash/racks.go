package topichash

import (
	"iter"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

const (
	// noRank is the rank of a broker that has no rack or is not registered.
	noRank = 0

	// denseSpan bounds the size of the slice that maps node IDs to ranks. A wider range of IDs uses a map instead. Node
	// IDs come from the log, and a cluster may well use nine-digit broker IDs.
	denseSpan = 1 << 16

	// shortRack is the number of bytes copied for any rack whose encoding fits in it. A fixed-size copy compiles to a
	// few moves, whereas a variable-size copy needs a call. The next write overwrites the excess.
	shortRack = 64

	weightBits = 2    // per rack
	maxWeights = 4096 // bounds the node IDs that have a weight
)

// Racks holds the rack of each registered broker, with its sort order and encoding precomputed for hashing. Rebuild it
// when a registration changes. It is immutable and safe for concurrent use.
type Racks struct {
	base   kafka.NodeID // node ID of dense[0]
	dense  []int32
	sparse map[kafka.NodeID]int32 // instead of dense

	// weights, indexed by node ID, has a 1 in the bit field of the broker's rack. The sum for three replicas thus
	// identifies their racks regardless of order. Brokers outside the slice must be looked up by rank.
	weights []uint64

	// unusual is set if sparse is in use or a rack has a long encoding.
	unusual bool

	kafka, kip []codedRack // by rank; the element for noRank is empty
}

// codedRack holds the encoded bytes that a rack contributes to a topic hash. The bytes are in short[:size] if they fit,
// and otherwise in the long field.
type codedRack struct {
	size  int
	short [shortRack]byte
	long  []byte
}

// copyShort copies the encoded bytes of a short rack name, plus padding, to the start of b. It returns the size of the
// encoding without the padding.
func (c *codedRack) copyShort(b []byte) int {
	*(*[shortRack]byte)(b) = c.short
	return c.size
}

func (c codedRack) isLong() bool { return c.size > shortRack }

func (c *codedRack) bytes() []byte {
	if c.isLong() {
		return c.long
	}
	return c.short[:c.size]
}

// NewRacks builds a Racks from the registered brokers that have a rack, including fenced ones. The empty string is a
// valid rack. If a node ID occurs twice, the later rack wins.
func NewRacks(brokers iter.Seq2[kafka.NodeID, string]) *Racks {
	byBroker := maps.Collect(brokers)
	names := slices.Compact(slices.SortedFunc(maps.Values(byBroker), compareUTF16))
	r := &Racks{kafka: encodeRacks(names, appendKafkaRack), kip: encodeRacks(names, appendKIPRack)}
	r.index(byBroker, names)
	r.weigh(len(names))
	r.unusual = r.sparse != nil || slices.ContainsFunc(r.kafka, codedRack.isLong) ||
		slices.ContainsFunc(r.kip, codedRack.isLong)
	return r
}

func encodeRacks(names []string, encode func([]byte, string) []byte) []codedRack {
	coded := make([]codedRack, 1+len(names))
	for i, name := range names {
		c, b := &coded[1+i], encode(nil, name)
		if c.size = len(b); c.isLong() {
			c.long = b
			continue
		}
		copy(c.short[:], b)
	}
	return coded
}

// index builds the lookup table from node ID to rank. names must be the sorted racks.
func (r *Racks) index(byBroker map[kafka.NodeID]string, names []string) {
	if len(byBroker) == 0 {
		return
	}
	ranks := make(map[string]int32, len(names))
	for i, name := range names {
		ranks[name] = int32(i + 1)
	}
	ids := slices.Sorted(maps.Keys(byBroker))
	first, last := ids[0], ids[len(ids)-1]
	if span := int64(last) - int64(first) + 1; span <= denseSpan {
		r.base, r.dense = first, make([]int32, span)
		for id, name := range byBroker {
			r.dense[id-first] = ranks[name]
		}
		return
	}
	r.sparse = make(map[kafka.NodeID]int32, len(byBroker))
	for id, name := range byBroker {
		r.sparse[id] = ranks[name]
	}
}

func (r *Racks) weigh(racks int) {
	end := int64(r.base) + int64(len(r.dense))
	if racks > 64/weightBits || end < 0 || end > maxWeights {
		return
	}
	r.weights = make([]uint64, end)
	for id := range r.weights {
		if rank := r.rank(kafka.NodeID(id)); rank != noRank {
			r.weights[id] = 1 << (weightBits * (rank - 1))
		}
	}
}

// rank returns the 1-based position of the broker's rack in the sorted list of all racks, or noRank if the broker has
// no known rack.
func (r *Racks) rank(id kafka.NodeID) int {
	if r.sparse != nil {
		return int(r.sparse[id])
	}
	return r.denseRank(id)
}

// denseRank is a faster version of rank that is valid only if r.sparse is not in use.
func (r *Racks) denseRank(id kafka.NodeID) int {
	if i := uint64(int64(id) - int64(r.base)); i < uint64(len(r.dense)) {
		return int(r.dense[i])
	}
	return noRank
}
