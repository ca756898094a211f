package store

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// Metadata stores the delta between two metadata images. Both images are published, so neither is inside an open
// transaction. If the delta does not follow from the stored image, as after a snapshot, the whole image is rewritten.
func (s *Store) Metadata(d *delta.Delta) {
	if s.halt != nil {
		return
	}
	next := d.Image()
	if d.IsSnapshot() || d.Base().Provenance() != s.metadata.provenance() {
		// The delta is relative to an image that the store does not have.
		s.replaceImage(next)
		return
	}
	if s.metadata.generation == 0 {
		s.metadata.generation = s.nextGeneration()
	}
	s.putDirectories(d.Base().Topics(), next.Topics())
	for _, p := range d.PartEdits() {
		s.set(partKey(nil, s.metadata.generation, p.Key), p.Frame)
	}
	s.putTopics(d)
	s.metadata.at, s.pending.metadata = next.Provenance(), true
}

func (s *Store) nextGeneration() uint32 {
	s.generation++
	return s.generation
}

// putDirectories writes the brokers' directory lists that have changed. The lists only ever grow.
func (s *Store) putDirectories(before, after *image.TopicsImage) {
	if before.SameDirectories(after) {
		return
	}
	known := make(map[kafka.NodeID]int)
	for _, b := range before.Directories() {
		known[b.Broker] = len(b.Directories)
	}
	for _, b := range after.Directories() {
		if len(b.Directories) != known[b.Broker] {
			s.set(directoriesKey(nil, s.metadata.generation, b.Broker), appendDirectories(nil, b.Directories))
		}
	}
}

// putTopics writes the changed topics. Deletions come first, because a topic may be deleted and re-created with the
// same ID.
func (s *Store) putTopics(d *delta.Delta) {
	base := d.Base().Topics()
	gone := make(map[kafka.TopicID]bool, len(d.DeletedTopics()))
	for _, t := range d.DeletedTopics() {
		gone[t.ID] = true
		if before, ok := base.ByID(t.ID); ok {
			for chunk := range before.Rows() {
				s.set(chunkKey(nil, s.metadata.generation, t.ID, chunk), nil)
			}
		}
	}
	for t := range d.TouchedTopics() {
		rows := t.Rows()
		if before, ok := base.ByID(t.ID()); ok && !gone[t.ID()] {
			rows = t.ChangedRows(before) // changing one of 10,000 partitions writes one row
		}
		for chunk, packed := range rows {
			s.pending.batch.putChunk(s.metadata.generation, t, chunk, packed)
		}
	}
}

// Group stores the row changes (effects) that one __consumer_offsets record made. They are dropped unless LoadGroups or
// GroupsStart has been called for the partition.
func (s *Store) Group(partition int32, effects []groups.Effect) {
	if s.halt != nil || !s.Live(partition) {
		return
	}
	p := s.partitions[partition]
	for i := range effects {
		e := &effects[i]
		s.key = groupRowKey(s.key[:0], partition, &e.Row)
		var value []byte
		if !e.Delete {
			s.value = appendGroupRow(s.value[:0], &e.Row)
			value = s.value
		}
		if e.IsOffset() {
			p.held.put(s.key, value, s.now)
			continue
		}
		s.set(s.key, value)
		p.urgent = true
	}
	if len(p.held.data) > holdBytes {
		p.held.moveTo(s.pending.batch)
		p.urgent = true
	}
}

// Live reports whether changes to a __consumer_offsets partition are being persisted. They are if the caller has called
// LoadGroups or GroupsStart for the partition, and persistence has not stopped since.
func (s *Store) Live(partition int32) bool {
	p := s.partitions[partition]
	return p != nil && p.live
}

// GroupsStart discards a partition's stored state, because the partition will now be read from the beginning or not at
// all.
func (s *Store) GroupsStart(number int32) {
	if s.halt != nil {
		return
	}
	// Old rows may come from an earlier incarnation of the partition's log, and must not mix with the new rows.
	if _, any := s.partitions[number]; any {
		from, to := groupsRange(number)
		s.pending.batch.removeRange(from, to)
		s.set(partitionKey(nil, number), nil)
		delete(s.pending.partitions, number)
	}
	s.partitions[number] = &partition{live: true, urgent: true}
}

// GroupsOffset stores a __consumer_offsets partition's read position. The effects of all records before that position
// must already have been stored.
func (s *Store) GroupsOffset(number int32, at PartitionOffset) {
	if s.halt != nil || !s.Live(number) {
		return
	}
	p := s.partitions[number]
	p.at, p.known = at, true
	s.pending.partitions[number] = struct{}{}
}

// Model stores a named row in the store's model section, which records the topic hashes that group coordinators may
// have cached. A nil row deletes the stored row.
func (s *Store) Model(name string, row []byte) {
	if s.halt == nil {
		s.set(modelKey(nil, name), row)
	}
}

// set adds a row to the pending batch. A nil value deletes the row.
func (s *Store) set(key, value []byte) { s.pending.batch.put(key, value) }
