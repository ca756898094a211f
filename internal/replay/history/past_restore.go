package history

import (
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
)

// Restore loads the rows that TakeRows yielded, which must be in key order. The Past must have been created from the
// image committed with those rows, and Follow must not have been called since. After an error, the Past has no history
// before that image.
func (p *Past) Restore(rows iter.Seq2[[]byte, []byte]) error {
	r := restoring{past: NewPast(p.image, PastOptions{Images: p.options.Images, Touches: p.options.Touches})}
	for key, value := range rows {
		if err := r.row(key, value); err != nil {
			return fmt.Errorf("restore metadata history row %.20q: %w", key, err)
		}
	}
	if !r.begun {
		return nil
	}
	if err := r.finish(); err != nil {
		return err
	}
	r.past.options, r.past.rows.wanted = p.options, p.options.Stored
	r.past.beforeForget = p.beforeForget
	*p = *r.past
	return nil
}

// restoring holds the state of a Past.Restore call in progress.
type restoring struct {
	past   *Past
	begun  bool
	base   pastBase
	points []undoPoint
	// strays holds the provenances of records stored without an image. An older version keyed a full dump by record
	// offset. Such records belong to the next image.
	strays []*image.Provenance
}

// undoPoint is a retained image and the records that revert it to the previous retained image.
type undoPoint struct {
	image.Provenance
	undo [][]byte
}

func (r *restoring) row(key, value []byte) error {
	switch {
	case len(key) == 1 && key[0] == baseRow && !r.begun:
		if err := read(value, &r.base); err != nil {
			return err
		}
		r.begun, r.past.complete = true, r.base.Complete
		r.points = []undoPoint{{
			Offset: r.base.Offset, Epoch: r.base.Epoch, AppendTime: r.base.Time,
		}}
		return nil
	case len(key) == 9 && key[0] == changeRow && r.begun:
		var c pastChange
		if err := read(value, &c); err != nil {
			return err
		}
		return r.change(kafka.Offset(binary.BigEndian.Uint64(key[1:])), &c)
	case len(key) > 0 && key[0] != baseRow && key[0] != changeRow:
		return nil // written by a newer version
	}
	return ErrRow
}

func read(value []byte, into any) error {
	if err := rowvalue.Decode(value, into); err != nil {
		return fmt.Errorf("%w: %w", ErrRow, err)
	}
	return nil
}

func (r *restoring) change(offset kafka.Offset, c *pastChange) error {
	if offset < 0 || offset > r.past.image.Provenance().Offset {
		return fmt.Errorf("%w: the row is newer than the stored image", ErrRow)
	}
	if offset <= r.base.Offset && c.Point {
		return nil // obsolete row that was due for deletion
	}
	at := image.Provenance{Offset: offset, Epoch: c.Epoch, AppendTime: c.Time}
	r.records(c, &at)
	if !c.Point {
		r.past.rows.others = append(r.past.rows.others, offset)
		if offset > r.base.Offset && len(c.Sources)+len(c.Brokers) > 0 {
			r.strays = append(r.strays, &at)
		}
		return nil
	}
	r.past.rows.points = append(r.past.rows.points, offset)
	r.points = append(r.points, undoPoint{at, c.Undo})
	for _, stray := range r.strays {
		*stray = at
	}
	r.strays = nil
	return nil
}

func (r *restoring) records(c *pastChange, at *image.Provenance) {
	for _, t := range c.Touches {
		r.past.addTouch(r.past.topic(t.Topic), Touch{Record{t.Offset, t.Record, at}, t.Partition, t.Effect})
	}
	for _, n := range c.Named {
		if t := r.past.topic(n.Topic); len(t.touches) > 0 {
			t.last = t.touches[len(t.touches)-1].Offset + n.After
		}
	}
	for _, s := range c.Sources {
		r.past.addSource(r.past.topic(s.Topic), Source{Record{s.Offset, s.Record, at}, s.ID, s.Partition})
	}
	for _, b := range c.Brokers {
		r.past.addRack(RackMove{Record{b.Offset, b.Record, at}, b.Broker, b.Before, b.After})
	}
	for _, e := range c.Elections {
		if e.From == e.Leader {
			continue // older versions recorded every leader epoch
		}
		r.past.addElection(e.Partition, Election{Record{e.Offset, e.Record, at}, e.Leader, e.From, e.Epoch})
	}
}

// finish reconstructs the images, working backward from the newest to the base.
func (r *restoring) finish() error {
	m, back := r.past.image, [][]byte(nil)
	r.past.images = make([]*image.MetadataImage, len(r.points))
	for i := len(r.points) - 1; i >= 0; i-- {
		p := &r.points[i]
		var err error
		if m, err = redo(m, back, p.Provenance); err != nil {
			return fmt.Errorf("restore the image at offset %d: %w: %w", p.Offset, ErrRow, err)
		}
		r.past.images[i], back = m, p.undo
	}
	r.past.rows.fresh, r.past.rows.base = false, r.base
	return nil
}
