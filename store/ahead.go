package store

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// aheadBytes is the default size, in bytes, of the batches in which a metadata image is written before the commit that
// references it.
const aheadBytes = 1 << 20

// replaceImage makes the pending commit replace the stored metadata image with m. The rows of m are written before that
// commit, under a new generation number. Those writes need no sync, because they precede the synced commit in Pebble's
// WAL.
func (s *Store) replaceImage(m *image.MetadataImage) {
	s.dropImage()
	s.metadata = metadataRow{s.nextGeneration(), m.Provenance()}
	s.pending.metadata = true
	s.ahead = &ahead{store: s, image: m, generation: s.metadata.generation}
}

// dropImage deletes the stored image.
func (s *Store) dropImage() {
	if s.metadata.generation > 0 {
		from, to := imageRange(s.metadata.generation)
		s.pending.batch.removeRange(from, to)
	}
}

// writeAhead starts writing the queued metadata image before the commit that will reference it. It does nothing if no
// image is queued or another engine call is in flight.
func (s *Store) writeAhead() {
	if s.ahead == nil || s.flight != nil || s.halt != nil {
		return
	}
	a := s.ahead
	s.ahead, a.number = nil, s.batches // image batches are numbered in the chain too
	s.begin(a.write, func() { s.batches = a.number })
}

// ahead writes an immutable metadata image to the database before the commit that references the image. It runs on the
// engine's goroutine, and uses the Store only for its limits.
type ahead struct {
	store      *Store
	image      *image.MetadataImage
	generation uint32
	number     uint64 // number of the last batch

	db    *pebble.DB
	batch batch
}

func (a *ahead) write(db *pebble.DB) error {
	a.db, a.batch = db, batch{db.NewBatch()}
	for _, d := range a.image.Topics().Directories() {
		a.batch.put(directoriesKey(nil, a.generation, d.Broker), appendDirectories(nil, d.Directories))
	}
	if err := a.image.WriteParts(a.part); err != nil {
		return err
	}
	for t := range a.image.Topics().All() {
		for chunk, packed := range t.Rows() {
			a.batch.putChunk(a.generation, t, chunk, packed)
		}
		if err := a.flush(a.store.o.ahead); err != nil {
			return err
		}
	}
	return a.flush(1)
}

func (a *ahead) part(m record.Message, version int16) error {
	key, ok := image.PartOf(m)
	if !ok {
		return fmt.Errorf("%s is not part of the image", m.Type().RecordName())
	}
	frame, err := record.AppendFrame(nil, m, version)
	if err != nil {
		return err
	}
	a.batch.put(partKey(nil, a.generation, key), frame)
	return a.flush(a.store.o.ahead)
}

// flush writes the batch if it holds at least the given number of bytes.
func (a *ahead) flush(bytes int) error {
	if a.batch.Empty() || a.batch.Len() < bytes {
		return nil
	}
	b := a.batch
	a.batch = batch{a.db.NewBatch()}
	a.number++
	return a.store.commit(a.db, b, a.number, pebble.NoSync)
}
