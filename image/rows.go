package image

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"github.com/kraftside/kraftside/kafka"
)

// This file exports and imports the packed rows of topics, so that a store does not have to write and read partitions
// record by record. See chunk and layout for the format. Rows refer to the slots returned by Directories.

// ErrBadRows means that packed rows are malformed or refer to a directory slot that the image does not have.
var ErrBadRows = errors.New("invalid packed topic rows")

// Rows yields the key and bytes of each chunk of the topic in ascending key order. The key is the partition number
// divided by 256. Chunk 0 is always yielded, but may be empty.
func (t Topic) Rows() func(yield func(key uint32, rows string) bool) {
	return func(yield func(uint32, string) bool) {
		if !yield(0, string(t.row.first())) {
			return
		}
		for _, c := range t.row.extraChunks() {
			if !yield(c.key, string(c.rows)) {
				return
			}
		}
	}
}

// ChangedRows is like Rows, but skips the chunks that t shares with before. It yields a removed chunk with empty rows.
// Its cost is proportional to the number of chunks.
func (t Topic) ChangedRows(before Topic) func(yield func(key uint32, rows string) bool) {
	return func(yield func(uint32, string) bool) {
		for key, rows := range t.Rows() {
			if !sameMemory(rows, string(before.row.chunk(key))) && !yield(key, rows) {
				return
			}
		}
		for _, c := range before.row.extraChunks() {
			if _, kept := t.row.findExtraChunk(c.key); !kept && !yield(c.key, "") {
				return
			}
		}
	}
}

func sameMemory(a, b string) bool {
	return len(a) == len(b) && (len(a) == 0 || unsafe.StringData(a) == unsafe.StringData(b))
}

// BrokerDirectories lists a broker's log directories in slot order.
type BrokerDirectories struct {
	Broker      kafka.NodeID
	Directories []kafka.UUID // at most 13
}

// Directories returns each broker's log directories in slot order. Packed rows refer to directories by slot.
func (t *TopicsImage) Directories() (all []BrokerDirectories) {
	for id, b := range t.dirs.dense {
		if len(b.known) > 0 {
			all = append(all, BrokerDirectories{kafka.NodeID(id), b.known})
		}
	}
	sparse := make([]kafka.NodeID, 0, len(t.dirs.sparse))
	for id := range t.dirs.sparse {
		sparse = append(sparse, id)
	}
	slices.Sort(sparse)
	for _, id := range sparse {
		all = append(all, BrokerDirectories{id, t.dirs.sparse[id]})
	}
	return all
}

// SameDirectories reports whether t and u share the same directory table. It runs in constant time.
func (t *TopicsImage) SameDirectories(u *TopicsImage) bool { return t.dirs == u.dirs }

// LoadDirectories restores the mapping from slots to log directories. It must be called before LoadRows.
func (b *TopicsBuilder) LoadDirectories(all []BrokerDirectories) error {
	for _, d := range all {
		if d.Broker < 0 || len(d.Directories) > dirSlots {
			return fmt.Errorf("%w: broker %d with %d directories", ErrBadRows, d.Broker, len(d.Directories))
		}
		b.img.dirs = b.img.dirs.with(d.Broker, slices.Clone(d.Directories), b.owner)
	}
	return nil
}

// LoadRows sets one chunk of a topic to a copy of rows, as yielded by Topic.Rows. It validates the bytes, so corrupt
// input returns ErrBadRows instead of causing a panic later.
func (b *TopicsBuilder) LoadRows(ref TopicRef, key uint32, rows string) error {
	if key >= MaxPartitions/chunkRows {
		return fmt.Errorf("%w: chunk %d", ErrBadRows, key)
	}
	if rows == "" && key == 0 { // the topic's partitions were removed
		b.Clear(ref)
		return nil
	}
	if err := chunk(rows).check(b.img.dirs); err != nil {
		return err
	}
	b.flush()
	row := b.img.rows.edit(ordinal(ref), b.owner)
	b.img.partitions += chunk(rows).count()
	if old := row.chunk(key); old != "" {
		b.img.partitions -= old.count()
	}
	if key == 0 {
		n, start := row.nameLen()
		row.data = row.data[:start+n] + rows
		return nil
	}
	row.more = withExtraChunk(row, extraChunk{key, chunk(strings.Clone(rows))})
	return nil
}

// check verifies that every row of c can be decoded. The read path does no validation because it must be fast, but
// these bytes come from disk and may be corrupt.
func (c chunk) check(dirs *directoryTable) error {
	if len(c) < chunkHeader {
		return fmt.Errorf("%w: %d bytes", ErrBadRows, len(c))
	}
	l := c.layout()
	if !l.valid() || c.rows() > chunkRows || len(c) < chunkHeader+c.rows()*l.size() {
		return fmt.Errorf("%w: %d rows with layout %+v in %d bytes", ErrBadRows, c.rows(), l, len(c))
	}
	size := l.size()
	for i := range c.rows() {
		if err := c.checkRow(i, l, size, dirs); err != nil {
			return fmt.Errorf("%w: row %d: %w", ErrBadRows, i, err)
		}
	}
	return nil
}

func (l *layout) valid() bool {
	number := func(n uint8) bool { return n == 1 || n == 2 || n == 4 }
	return l.replicas <= maxPackedReplicas && (l.idBytes == 2 || l.idBytes == 4) && l.dirBytes <= 2 &&
		number(l.leaderEpochBytes) && number(l.partitionEpochBytes)
}

func (c chunk) checkRow(i int, l layout, size int, dirs *directoryTable) error {
	// Later reads trust the row, so any corruption must be detected here.
	row := c.row(i, size)
	switch {
	case row[0] == rowAbsent:
		return nil
	case row[0] == rowWide:
		return checkWide(c, row, size)
	case !validSubset(row[0], l.replicas):
		return fmt.Errorf("invalid ISR code %d", row[0])
	case row[1]&7 != noLeader && row[1]&7 >= l.replicas || row[1]>>4 > 1:
		return fmt.Errorf("invalid leader code %d", row[1])
	}
	if l.elr && (!validSubset(row[size-2], l.replicas) || !validSubset(row[size-1], l.replicas)) {
		return errors.New("invalid ELR code")
	}
	return l.checkDirectories(row, dirs)
}

func (l *layout) checkDirectories(row string, dirs *directoryTable) error {
	at := l.replicasAt() + int(l.replicas)*int(l.idBytes)
	var replicas [maxPackedReplicas]kafka.NodeID
	for i, id := range l.readReplicas(row, replicas[:0]) {
		s := l.directorySlot(row[at:], i)
		if s < slotMigrating && int(s) >= len(dirs.of(id)) {
			return fmt.Errorf("invalid directory slot %d for broker %d", s, id)
		}
	}
	return nil
}

// checkWide validates a wide encoding by decoding it and converting an out-of-range panic, the only possible failure,
// into an error. This avoids keeping a second, bounds-checking decoder in sync with readWide.
func checkWide(c chunk, row string, size int) (err error) {
	at := chunkHeader + c.rows()*size + wideOffset(row)
	if at > len(c) {
		return errors.New("the index of an unpacked partition is outside its chunk")
	}
	defer func() {
		if recover() != nil {
			err = errors.New("corrupt unpacked partition")
		}
	}()
	var p Partition
	readWide(string(c[at:]), &p)
	return nil
}
