package history

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// These are the key prefixes of a Past's storage rows. The row for a change is keyed by the offset of the resulting
// image.
const (
	baseRow   = 'b'
	changeRow = 'c'
)

func changeKey(offset kafka.Offset) []byte {
	return binary.BigEndian.AppendUint64([]byte{changeRow}, uint64(offset))
}

// pastBase identifies the start of the stored history.
type pastBase struct {
	Offset   kafka.Offset `cbor:"Offset"`
	Epoch    kafka.Epoch  `cbor:"Epoch"`
	Time     int64        `cbor:"Time"`
	Complete kafka.Offset `cbor:"Complete"`
}

// pastChange is the storage row that holds what one metadata delta added to the history. Images themselves are not
// stored. If Point is set, the delta's image is retained, and applying the Undo records to that image reconstructs the
// previous retained image.
type pastChange struct {
	Epoch     kafka.Epoch   `cbor:"Epoch"`
	Time      int64         `cbor:"Time"`
	Touches   []touchRow    `cbor:"Touches"`
	Named     []namedRow    `cbor:"Named"`
	Sources   []sourceRow   `cbor:"Sources"`
	Brokers   []brokerRow   `cbor:"Brokers"`
	Elections []electionRow `cbor:"Elections"`
	Point     bool          `cbor:"Point"`
	Undo      [][]byte      `cbor:"Undo"` // framed metadata records
}

type touchRow struct {
	_         struct{} `cbor:",toarray"`
	Topic     string
	Offset    kafka.Offset
	Record    string
	Partition int32
	Effect    string
}

// namedRow stores the distance, in offsets, between the first and the last record in an image that referred to a topic.
type namedRow struct {
	_     struct{} `cbor:",toarray"`
	Topic string
	After kafka.Offset
}

type sourceRow struct {
	_         struct{} `cbor:",toarray"`
	Topic     string
	ID        kafka.TopicID
	Offset    kafka.Offset
	Record    string
	Partition int32
}

type brokerRow struct {
	_             struct{} `cbor:",toarray"`
	Offset        kafka.Offset
	Record        string
	Broker        kafka.NodeID
	Before, After *string
}

type electionRow struct {
	_            struct{} `cbor:",toarray"`
	Partition    int32
	Offset       kafka.Offset
	Record       string
	Leader, From kafka.NodeID
	Epoch        kafka.Epoch
}

// Array-encoded rows are decoded by rowvalue, so that fields can be appended to them.

// UnmarshalCBOR implements cbor.Unmarshaler.
func (t *touchRow) UnmarshalCBOR(row []byte) error {
	type plain touchRow
	return rowvalue.DecodeList(row, (*plain)(t))
}

// UnmarshalCBOR implements cbor.Unmarshaler.
func (n *namedRow) UnmarshalCBOR(row []byte) error {
	type plain namedRow
	return rowvalue.DecodeList(row, (*plain)(n))
}

// UnmarshalCBOR implements cbor.Unmarshaler.
func (s *sourceRow) UnmarshalCBOR(row []byte) error {
	type plain sourceRow
	return rowvalue.DecodeList(row, (*plain)(s))
}

// UnmarshalCBOR implements cbor.Unmarshaler.
func (b *brokerRow) UnmarshalCBOR(row []byte) error {
	type plain brokerRow
	return rowvalue.DecodeList(row, (*plain)(b))
}

// UnmarshalCBOR implements cbor.Unmarshaler.
func (e *electionRow) UnmarshalCBOR(row []byte) error {
	type plain electionRow
	return rowvalue.DecodeList(row, (*plain)(e))
}

// pastRows tracks the storage rows of a Past that TakeRows has yet to yield, and the yielded rows that must eventually
// be deleted.
type pastRows struct {
	wanted bool
	fresh  bool     // all previously yielded rows are obsolete
	base   pastBase // as last yielded

	offset  kafka.Offset
	change  pastChange // for the current delta
	pending []pendingRow
	// points and others hold the offsets of the yielded rows with and without Point set.
	points, others []kafka.Offset
}

type pendingRow struct {
	offset kafka.Offset
	point  bool
	value  []byte
}

// restart marks all previously yielded rows as obsolete.
func (w *pastRows) restart() { *w = pastRows{wanted: w.wanted, fresh: true} }

func (w *pastRows) begin(at image.Provenance) {
	w.offset, w.change = at.Offset, pastChange{Epoch: at.Epoch, Time: at.AppendTime}
}

func (c *pastChange) touch(topic string, t *Touch) {
	c.Touches = append(c.Touches, touchRow{
		Topic: topic, Offset: t.Offset, Record: t.Type, Partition: t.Partition, Effect: t.Effect,
	})
}

func (c *pastChange) name(topic string, touch, last kafka.Offset) {
	if last > touch {
		c.Named = append(c.Named, namedRow{Topic: topic, After: last - touch})
	}
}

func (c *pastChange) source(topic string, s *Source) {
	c.Sources = append(c.Sources, sourceRow{
		Topic: topic, ID: s.ID, Offset: s.Offset, Record: s.Type, Partition: s.Partition,
	})
}

func (c *pastChange) rack(r *RackMove) {
	c.Brokers = append(c.Brokers, brokerRow{
		Offset: r.Offset, Record: r.Type, Broker: r.Broker, Before: r.Before, After: r.After,
	})
}

func (c *pastChange) election(partition int32, e *Election) {
	c.Elections = append(c.Elections, electionRow{
		Partition: partition, Offset: e.Offset, Record: e.Type, Leader: e.Leader, From: e.From, Epoch: e.Epoch,
	})
}

func (w *pastRows) point(d *delta.Delta) {
	if w.wanted {
		w.change.Point, w.change.Undo = true, undo(d.Base(), d.Image(), &w.change, changedConfigs(d))
	}
}

func (w *pastRows) end() {
	if c := &w.change; w.wanted && (c.Point || len(c.Touches)+len(c.Sources)+len(c.Brokers)+len(c.Elections) > 0) {
		w.add(w.offset, c)
	}
	w.change = pastChange{} // its strings belong to the delta
}

func (w *pastRows) add(offset kafka.Offset, c *pastChange) {
	w.pending = append(w.pending, pendingRow{offset, c.Point, rowvalue.Encode(c)})
}

// TakeRows yields the storage rows that changed since the last call. A nil value means that the row must be deleted. If
// the all argument is also true, the key is a prefix, and every row with that prefix must be deleted.
func (p *Past) TakeRows(yield func(key, value []byte, all bool)) {
	w := &p.rows
	if !w.wanted {
		return
	}
	if w.fresh {
		yield([]byte{changeRow}, nil, true)
		w.fresh = false
	}
	for _, r := range w.pending {
		yield(changeKey(r.offset), r.value, false)
		if r.point {
			w.points = append(w.points, r.offset)
		} else {
			w.others = append(w.others, r.offset)
		}
	}
	w.pending = nil
	start := p.Oldest().Provenance()
	w.points = dropRows(w.points, start.Offset+1, yield)
	w.others = dropRows(w.others, p.complete, yield)
	base := pastBase{start.Offset, start.Epoch, start.AppendTime, p.complete}
	if base != w.base {
		yield([]byte{baseRow}, rowvalue.Encode(&base), false)
		w.base = base
	}
}

// dropRows yields a deletion for each row whose offset is below the given cutoff, and returns the offsets of the
// remaining rows.
func dropRows(rows []kafka.Offset, before kafka.Offset, yield func(key, value []byte, all bool)) []kafka.Offset {
	for len(rows) > 0 && rows[0] < before {
		yield(changeKey(rows[0]), nil, false)
		rows = rows[1:]
	}
	return rows
}

// AllRows is like TakeRows, but first yields a deletion of all stored changes, and then yields every row.
func (p *Past) AllRows(yield func(key, value []byte, all bool)) {
	p.rows.restart()
	if !p.rows.wanted {
		return
	}
	changes := p.changesByImage()
	for i, m := range p.images[1:] {
		at, before := m.Provenance(), p.images[i]
		c := changes.of(&at)
		c.Point, c.Undo = true, undo(before, m, c, differentConfigs(before, m))
	}
	for _, offset := range slices.Sorted(maps.Keys(changes)) {
		p.rows.add(offset, changes[offset])
	}
	p.TakeRows(yield)
}

// changesByImage maps the offset of each metadata image to the storage row for its changes.
type changesByImage map[kafka.Offset]*pastChange

func (c changesByImage) of(at *image.Provenance) *pastChange {
	if c[at.Offset] == nil {
		c[at.Offset] = &pastChange{Epoch: at.Epoch, Time: at.AppendTime}
	}
	return c[at.Offset]
}

func (p *Past) changesByImage() changesByImage {
	changes := make(changesByImage)
	for name, t := range p.topics {
		for i := range t.touches {
			changes.of(t.touches[i].Image).touch(name, &t.touches[i])
		}
		if n := len(t.touches); n > 0 {
			changes.of(t.touches[n-1].Image).name(name, t.touches[n-1].Offset, t.last)
		}
		for i := range t.sources {
			changes.of(t.sources[i].Image).source(name, &t.sources[i])
		}
	}
	for i := range p.racks {
		changes.of(p.racks[i].Image).rack(&p.racks[i])
	}
	for partition, list := range p.elections {
		for i := range list {
			changes.of(list[i].Image).election(partition, &list[i])
		}
	}
	for _, c := range changes { // the rows were collected per topic
		sorting.Func(c.Touches, func(a, b touchRow) int { return cmp.Compare(a.Offset, b.Offset) })
		sorting.Func(c.Named, func(a, b namedRow) int { return cmp.Compare(a.Topic, b.Topic) })
		sorting.Func(c.Sources, func(a, b sourceRow) int { return cmp.Compare(a.Offset, b.Offset) })
	}
	return changes
}
