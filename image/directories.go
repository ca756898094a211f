package image

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/kafka"
)

// dirSlot is a log directory as a small number: a position in its broker's
// list of known directories, or one of the reserved ids.
type dirSlot uint8

const (
	dirSlots               = 13 // directories of one broker that have a slot
	slotMigrating  dirSlot = 13
	slotUnassigned dirSlot = 14
	slotLost       dirSlot = 15
	dirHints               = 32
	denseBrokers           = 4096
	noSlot         dirSlot = 255
)

// directoryTable gives every (broker, directory id) that some partition names
// a slot. A slot never changes its meaning: when a broker registers with
// other directories the old slots stay, so that packed rows stay true. A
// broker's directories past the thirteenth have no slot; the rows that name
// them are kept unpacked.
type directoryTable struct {
	owner  owner
	dense  []brokerSlots // by broker id, below denseBrokers
	sparse map[kafka.NodeID][]kafka.UUID
}

type brokerSlots struct {
	known []kafka.UUID
	hints [dirHints]dirSlot // by the last bits of an id, which are random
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

// slot returns the slot of a directory, or noSlot.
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

// guess is slot with one comparison and no call, for a snapshot asks three million times. It gives noSlot also
// for some directories that have one.
func (t *directoryTable) guess(broker kafka.NodeID, dir *kafka.UUID) dirSlot {
	if uint(broker) < uint(len(t.dense)) {
		b := &t.dense[broker]
		if s := b.hints[dir[15]%dirHints]; int(s) < len(b.known) && b.known[s] == *dir {
			return s
		}
	}
	return noSlot
}

// directory is the inverse of slot.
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

// with returns a table in which a broker has these directories: t itself if w owns it, or a copy.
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
