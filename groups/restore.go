package groups

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// ErrBadRow means that the rows are corrupt or do not all come from one shard.
var ErrBadRow = errors.New("invalid shard row")

// Restore rebuilds a shard from its rows, which may be in any order. It does not retain their keys or values. The
// options may differ from the original shard's options. Any error wraps ErrBadRow.
func Restore(partition int32, o Options, rows iter.Seq[Row]) (*Shard, error) {
	s := NewShard(partition, o)
	s.restoring = true
	for row := range rows {
		if err := s.restore(&row); err != nil {
			return nil, fmt.Errorf("restore row at offset %d of partition %d: %w: %w",
				row.Offset, partition, ErrBadRow, err)
		}
	}
	s.restoring = false
	s.begin(&Record{})
	return s, nil
}

// restore applies one row. Rows are not in log order, so it skips all order-dependent replay rules and creates the
// row's group or member on demand.
func (s *Shard) restore(row *Row) error {
	s.begin(&Record{
		Offset: row.Offset, Timestamp: row.Timestamp, ProducerID: row.ProducerID, Key: row.Key, Value: row.Value,
	})
	// An empty value denotes a tombstone. This is unambiguous, because a record with an empty value fails to decode and
	// never becomes a row.
	if len(row.Value) == 0 {
		s.cur.Value = nil
	}
	switch {
	case row.Kind > rowUnreadable:
		return nil // written by a newer version
	case row.Kind == rowUnreadable:
		return s.restoreUnreadable(row)
	case row.Kind == rowOffsetEvents:
		return s.restoreOffsetEvents(string(row.Key), row.Value)
	case row.Kind == RowShard:
		return s.restoreAnomalies(row.Value)
	case row.Kind == RowGroup:
		return s.restoreGroup(string(row.Key), row.Value)
	case row.Offset < 0:
		return errors.New("negative offset")
	case row.Kind == RowRecord && !isOffsetKey(row.Key):
		return s.restoreRecord()
	case isOffsetKey(row.Key) && (row.Kind == RowRecord || row.Kind == RowPending):
		return s.restoreOffset(row.Kind == RowPending)
	}
	return fmt.Errorf("unexpected row kind %d for key type %x", row.Kind, row.Key[:min(2, len(row.Key))])
}

func (s *Shard) restoreAnomalies(value []byte) error {
	r := wire.NewReader(value)
	s.anomalies.read(&r)
	return r.Err()
}

func (s *Shard) restoreGroup(id string, value []byte) error {
	r := wire.NewReader(value)
	readFormat(&r)
	kind := Type(r.Int8())
	marked := &groupAnomalies{count: r.Varlong()}
	if marked.count > 0 {
		marked.last = readAnomaly(&r)
	}
	var takeovers []Takeovers
	if r.Len() > 0 && kind == Classic {
		takeovers = readTakeovers(&r)
	}
	if err := r.Err(); err != nil {
		return err
	}
	g, err := s.ensure(id, kind)
	if err != nil {
		return err
	}
	if marked.count > 0 {
		g.anomalies = marked
	}
	g.takeovers = takeovers
	return nil
}

// ensure returns the group with the given ID, creating it if necessary. It fails if the group has a different type.
func (s *Shard) ensure(id string, kind Type) (*group, error) {
	if kind < Classic || kind > Streams {
		return nil, fmt.Errorf("group %.64q has unknown type %d", id, kind)
	}
	g := s.slot(id)
	if g.kind == noType {
		s.create(g, kind)
	}
	if g.kind != kind {
		return nil, fmt.Errorf("group %.64q has rows for both a %s group and a %s group", id, g.kind, kind)
	}
	return g, nil
}

// restoreRecord applies a stored row that holds a group record. It treats the group and member as existing, even if
// their own rows have not been restored yet.
func (s *Shard) restoreRecord() error {
	key, err := s.decoder.Key(s.cur.Key)
	if err != nil {
		return err
	}
	var value record.Value
	if s.cur.Value != nil {
		if value, _, err = s.decoder.Value(key.Type(), s.cur.Value); err != nil {
			return err
		}
	} else if !tombstoneHasRow(key.Type()) {
		return fmt.Errorf("unexpected %s tombstone", key.Type().RecordName())
	}
	if _, err := s.ensure(key.Owner(), groupTypeOf(key.Type())); err != nil {
		return err
	}
	s.apply(key, value)
	return nil
}

// tombstoneHasRow reports whether tombstones of type t are stored as rows. This is true for target assignment metadata
// and for current assignments.
func tombstoneHasRow(t record.Type) bool {
	return slices.ContainsFunc(typesOf[Consumer:], func(of recordTypes) bool {
		return t == of.targetMetadata || t == of.current
	})
}

// groupTypeOf returns the group type that uses record type t.
func groupTypeOf(t record.Type) Type {
	switch {
	case t == record.TypeGroupMetadata:
		return Classic
	case t <= record.TypeConsumerGroupCurrentMemberAssignment || t == record.TypeConsumerGroupRegularExpression:
		return Consumer
	case t <= record.TypeShareGroupStatePartitionMetadata:
		return Share
	}
	return Streams
}

// restoreOffset applies an offset row. It does not create the group, which has a row of its own if it exists.
func (s *Shard) restoreOffset(pending bool) error {
	s.curType = record.Type(s.cur.Key[1])
	k, err := s.readOffsetKey(s.cur.Key)
	if err != nil {
		return err
	}
	v, err := s.readOffsetValue(s.cur.Value, nil)
	if err != nil {
		return err
	}
	g := s.slot(string(k.group))
	if pending {
		s.addPending(g, g.offsets.of(k.topic), k, v)
		return nil
	}
	t := g.topic(k.topic)
	t.put(k.partition, s.committed(t, nil, v))
	s.setOffsetsVersion(g, max(g.offsetsVersion, s.cur.Offset))
	return nil
}
