package delta

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// Source describes a topic record or broker registration record that a group coordinator may have reacted to.
type Source struct {
	// Offset is the record's log offset, or kafka.UnknownOffset if it was replayed without one.
	Offset kafka.Offset
	// Record is the name of the record type.
	Record string
	// Topic identifies the record's topic in the new image or, for a RemoveTopicRecord, before its removal. It is empty
	// for broker records.
	Topic TopicIdentity
	// Partition is the partition number, or -1 if the record does not apply to a single partition.
	Partition int32
	// Broker is the broker ID, or kafka.NoNode for topic records.
	Broker kafka.NodeID
	// Assigns is true if the record sets the partition's replicas. Elects is true if it starts a new leader epoch.
	Assigns, Elects bool
}

// effects is a bit set that describes what a partition record does.
type effects uint8

const (
	assigns effects = 1 << iota
	elects
)

// source is the compact form of a Source, used before the new image exists. On a busy cluster, most deltas hold
// thousands of sources.
type source struct {
	offset  kafka.Offset
	removed *TopicIdentity // set for a RemoveTopicRecord, whose topic has no valid ref
	ref     image.TopicRef
	number  int32 // partition number or broker ID
	kind    record.Type
	effects effects
}

const noPartition = -1

// addSource appends s to the delta's sources, at the offset being replayed. It ignores snapshot records, which do not
// show when a change happened.
func (d *Delta) addSource(s source) {
	if d.snapshot {
		return
	}
	if d.sources == nil {
		d.sources = d.firstSource[:0]
	}
	if n := len(d.sources); n == cap(d.sources) {
		d.sources = slices.Grow(d.sources, 2*n) // append alone would copy an outage's thousands of entries five times
	}
	s.offset = d.at
	d.sources = append(d.sources, s)
}

// Sources yields the topic records and broker registration records in log order. It skips records for topics that were
// deleted later in the same delta, and yields nothing for a snapshot. It must be called after Apply.
func (d *Delta) Sources() iter.Seq[Source] {
	return func(yield func(Source) bool) {
		for i := range d.sources {
			if s, ok := d.source(&d.sources[i]); ok && !yield(s) {
				return
			}
		}
	}
}

func (d *Delta) source(s *source) (Source, bool) {
	out := Source{
		Offset: s.offset, Record: s.kind.RecordName(), Partition: s.number, Broker: kafka.NoNode,
		Assigns: s.effects&assigns != 0, Elects: s.effects&elects != 0,
	}
	switch {
	case s.kind == record.TypeRegisterBrokerRecord || s.kind == record.TypeUnregisterBrokerRecord:
		out.Broker, out.Partition = kafka.NodeID(s.number), noPartition
	case s.removed != nil:
		out.Topic = *s.removed
	default:
		t, ok := d.next.Topics().At(s.ref)
		if !ok {
			return out, false
		}
		out.Topic = TopicIdentity{t.ID(), t.Name()}
	}
	return out, true
}
