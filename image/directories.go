package image

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// dirSlot is a compact reference to a log directory. It is either an index into the broker's list of known directories
// or a constant for one of Kafka's reserved directory IDs.
type dirSlot uint8

const (
	dirSlots               = 13 // maximum number of directories with a slot, per broker
	slotMigrating  dirSlot = 13
	slotUnassigned dirSlot = 14
	slotLost       dirSlot = 15
	dirHints               = 32
	denseBrokers           = 4096
	noSlot         dirSlot = 255
)

// directoryTable assigns a slot to each (broker, directory ID) pair that a partition refers to. Slots are never
// reassigned, even when a broker re-registers with different directories, so existing packed rows stay valid. Only a
// broker's first 13 directories get a slot; partitions in any other directory use the wide encoding.
type directoryTable struct {
	owner  owner
	dense  []brokerSlots // indexed by broker ID, for IDs below denseBrokers
	sparse map[kafka.NodeID][]kafka.UUID
}

type brokerSlots struct {
	known []kafka.UUID
	hints [dirHints]dirSlot // indexed by the low bits of the directory ID, which are random
}

func (t *directoryTable) of(broker kafka.NodeID) []kafka.UUID {
	if uint32(broker) < denseBrokers {
		if int(broker) < len(t.dense) {
			return t.dense[broker].known
		}
		return nil
	}
	return t.sparse[broker]
}

// slot returns the slot assigned to a broker's log directory, or noSlot if it has none.
func (t *directoryTable) slot(broker kafka.NodeID, dir *kafka.UUID) dirSlot {
	for i, known := range t.of(broker) {
		if known == *dir {
			return dirSlot(i)
		}
	}
	switch *dir {
	case kafka.DirMigrating:
		return slotMigrating
	case kafka.DirUnassigned:
		return slotUnassigned
	case kafka.DirLost:
		return slotLost
	}
	return noSlot
}

// hintedSlot is a fast path for the slot method. It takes one comparison and no function call, which matters because a
// snapshot load performs three million lookups. It may return noSlot for a directory that has a slot.
func (t *directoryTable) hintedSlot(broker kafka.NodeID, dir *kafka.UUID) dirSlot {
	if uint(broker) < uint(len(t.dense)) {
		b := &t.dense[broker]
		if s := b.hints[dir[15]%dirHints]; int(s) < len(b.known) && b.known[s] == *dir {
			return s
		}
	}
	return noSlot
}

// directory returns the ID of the log directory in a broker's slot s. It is the inverse of slot.
func (t *directoryTable) directory(broker kafka.NodeID, s dirSlot) kafka.UUID {
	switch s {
	case slotMigrating:
		return kafka.DirMigrating
	case slotUnassigned:
		return kafka.DirUnassigned
	case slotLost:
		return kafka.DirLost
	}
	return t.of(broker)[s]
}

// agrees reports whether every slot that both tables have assigned refers to the same directory in both, so that equal
// rows describe equal partitions. Only tables that were built from different snapshots can disagree.
func (t *directoryTable) agrees(u *directoryTable) bool {
	if t == u {
		return true
	}
	agree := func(a, b []kafka.UUID) bool {
		n := min(len(a), len(b))
		return slices.Equal(a[:n], b[:n])
	}
	for id := range min(len(t.dense), len(u.dense)) {
		if !agree(t.dense[id].known, u.dense[id].known) {
			return false
		}
	}
	for id, known := range t.sparse {
		if !agree(known, u.sparse[id]) {
			return false
		}
	}
	return true
}

// with returns a table that maps broker to dirs. It modifies t in place if w owns t, and a copy otherwise.
func (t *directoryTable) with(broker kafka.NodeID, dirs []kafka.UUID, w owner) *directoryTable {
	if t.owner != w {
		c := &directoryTable{w, slices.Clone(t.dense), map[kafka.NodeID][]kafka.UUID{}}
		maps.Copy(c.sparse, t.sparse)
		t = c
	}
	if uint32(broker) >= denseBrokers {
		t.sparse[broker] = dirs
		return t
	}
	for len(t.dense) <= int(broker) {
		t.dense = append(t.dense, brokerSlots{})
	}
	t.dense[broker] = brokerSlots{known: dirs}
	for s, dir := range slices.Backward(dirs) {
		t.dense[broker].hints[dir[15]%dirHints] = dirSlot(s)
	}
	return t
}
