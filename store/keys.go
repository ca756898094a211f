package store

import (
	"encoding/binary"
	"math"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// These are the row families, which are identified by the first byte of a key. See store/FORMAT.md for the
// specification.
const (
	metaFamily       = 'M'
	offsetsFamily    = 'O'
	imageFamily      = 'I'
	groupsFamily     = 'G'
	hashFamily       = 'H' // only release 0.1.0 wrote these rows, which are never read; Rebuild deletes them
	modelFamily      = 'T'
	rebalancesFamily = 'R'
	exportsFamily    = 'X'
	changesFamily    = 'L'
	talliesFamily    = 'N'
	chainFamily      = 'C'
)

var (
	clusterKey  = []byte{metaFamily, 'c'}
	createdKey  = []byte{metaFamily, 't'}
	formatKey   = []byte{metaFamily, 'f'}
	metadataKey = []byte{offsetsFamily, 'm'}
)

// family returns the range [from, to) of all keys that begin with b.
func family(b byte) (from, to []byte) { return []byte{b}, []byte{b + 1} }

const partitionOffsets = 'p'

func partitionKey(b []byte, partition int32) []byte {
	return binary.BigEndian.AppendUint32(append(b, offsetsFamily, partitionOffsets), uint32(partition))
}

// These constants identify the types of metadata image rows. In a key, the type follows the generation number.
const (
	directoriesRow = 'd'
	partRow        = 'p'
	topicRow       = 't'
)

func generationKey(b []byte, generation uint32) []byte {
	return binary.BigEndian.AppendUint32(append(b, imageFamily), generation)
}

// imageRange returns the key range of an image generation.
func imageRange(generation uint32) (from, to []byte) {
	if generation == math.MaxUint32 {
		return generationKey(nil, generation), []byte{imageFamily + 1}
	}
	return generationKey(nil, generation), generationKey(nil, generation+1)
}

func directoriesKey(b []byte, generation uint32, broker kafka.NodeID) []byte {
	b = append(generationKey(b, generation), directoriesRow)
	return binary.BigEndian.AppendUint32(b, uint32(broker))
}

func partKey(b []byte, generation uint32, part image.PartKey) []byte {
	return append(append(generationKey(b, generation), partRow), part...)
}

// chunkKey returns the key of a topic chunk. Chunk 0 uses the bare topic key, so it sorts first.
func chunkKey(b []byte, generation uint32, id kafka.TopicID, chunk uint32) []byte {
	b = append(append(generationKey(b, generation), topicRow), id[:]...)
	if chunk == 0 {
		return b
	}
	return binary.BigEndian.AppendUint32(b, chunk)
}

// groupsRange returns the key range that holds a __consumer_offsets partition's group rows.
func groupsRange(partition int32) (from, to []byte) {
	from = binary.BigEndian.AppendUint32([]byte{groupsFamily}, uint32(partition))
	if uint32(partition) == math.MaxUint32 {
		return from, []byte{groupsFamily + 1}
	}
	return from, binary.BigEndian.AppendUint32([]byte{groupsFamily}, uint32(partition)+1)
}

func groupRowKey(b []byte, partition int32, row *groups.Row) []byte {
	b = binary.BigEndian.AppendUint32(append(b, groupsFamily), uint32(partition))
	b = append(b, byte(row.Kind))
	if row.Kind == groups.RowPending {
		b = binary.BigEndian.AppendUint64(b, uint64(row.ProducerID))
	}
	return append(b, row.Key...)
}

func modelKey(b []byte, name string) []byte { return append(append(b, modelFamily), name...) }
