package store

import (
	"fmt"
	"iter"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// State is the input to Rebuild: everything that a store holds except the group rows.
type State struct {
	Image *image.MetadataImage
	Model iter.Seq2[string, []byte]
	// Rebalances must begin with the deletion of the rows that they replace.
	Rebalances iter.Seq[rebalance.Row]
	// Exports replace the exports of the partitions in ExportsOf.
	ExportsOf []int32
	Exports   iter.Seq2[ExportKey, ExportRow]
	Changes   iter.Seq2[kafka.Offset, []byte]
}

// Rebuild writes state to a stopped store (see Recoverable) and resumes persistence. It does nothing if the store has
// not stopped. A corrupt store is set aside first, which the Warning reports. Rebuild blocks on the disk. After an
// error, persistence remains stopped and Status reports why.
//
// Partitions keep their older offsets in the store. To persist a partition's effects again, the caller must either load
// it with LoadGroups and resume reading its log from the returned offset, or restart it with GroupsStart.
func (s *Store) Rebuild(state State) (*Warning, error) {
	s.await()
	if s.halt == nil {
		return nil, nil
	}
	s.resume.attempted, s.resume.ready = s.now, false
	warning, err := s.restart()
	if err != nil {
		return warning, err
	}
	if s.halt == nil { // makeRoom succeeded
		s.replaceImage(state.Image)
		s.replaceRows(state)
	}
	if err := s.Flush(); err != nil {
		return warning, fmt.Errorf("rebuild the store: %w", err)
	}
	s.status.Store(&Status{Persisting: true})
	return warning, nil
}

// restart ensures that the store has a working engine and enough disk space to rewrite all of its data.
func (s *Store) restart() (warning *Warning, err error) {
	cause := s.halt
	if s.engine == nil {
		if !s.waitDeadEngine() {
			return nil, fmt.Errorf("rebuild the store: %w", errDiskTimeout)
		}
		if !isDamage(cause) {
			cause = nil
		}
		if warning, err = s.open(cause); err != nil {
			return warning, err
		}
		if s.engine == nil {
			return warning, fmt.Errorf("rebuild the store: %w: %w", ErrStopped, s.halt)
		}
	}
	s.halt, s.pending = nil, s.newPending()
	s.makeRoom()
	return warning, nil
}

// makeRoom frees disk space for a rebuild by deleting the rows left over from earlier attempts. It also deletes the old
// metadata image if there may not be enough space for both images. Otherwise the old image stays until the new image is
// complete, so that a process that exits in between can restart from the old image. Pebble frees space only after a
// compaction, so the size is measured after a flush rather than computed.
func (s *Store) makeRoom() {
	if err := s.engine.clean(s.metadata.generation, s.partitions); err != nil {
		s.stop(err)
		return
	}
	tight := false
	s.begin(func(db *pebble.DB) error {
		s.measure(db)
		return nil
	}, func() { tight = s.used.Load() > s.o.MaxBytes/2 })
	s.await()
	if !tight || s.halt != nil {
		return
	}
	s.dropImage()
	s.set(metadataKey, nil)
	s.metadata = metadataRow{}
	if s.Flush() != nil {
		return
	}
	s.begin(func(db *pebble.DB) error {
		err := db.Flush() // lets Pebble see which space it can reclaim
		s.measure(db)
		return err
	}, func() {})
	s.await()
}

// replaceRows rewrites, from state, the rows that are not part of the metadata image.
func (s *Store) replaceRows(state State) {
	for _, b := range []byte{modelFamily, hashFamily, changesFamily} {
		from, to := family(b)
		s.pending.batch.removeRange(from, to)
	}
	if s.cluster != "" {
		s.set(clusterKey, []byte(s.cluster))
	}
	for name, row := range state.Model {
		s.Model(name, row)
	}
	for r := range state.Rebalances {
		s.Rebalance(r)
	}
	for _, partition := range state.ExportsOf {
		s.pending.batch.removeRange(prefixRange(exportsKey(partition)))
	}
	for k, row := range state.Exports {
		s.Export(k, row)
	}
	for offset, row := range state.Changes {
		s.Change(offset, row)
	}
}
