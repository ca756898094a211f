package groups

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
)

// group holds all state for one group ID.
type group struct {
	id   string
	kind Type // noType if there are only offsets
	// classic is set for classic groups, except simple groups. modern is set for all other group types.
	classic *classicGroup
	modern  *modernGroup
	// subscribed holds a reference count for each subscribed topic.
	subscribed map[string]int32
	anomalies  *groupAnomalies
	takeovers  []Takeovers // classic groups only
	view       *Group      // cached result of Freeze; nil if stale

	offsets groupOffsets
	pending int // number of offsets in open transactions
	// offsetsVersion is the offset of the record that last changed offsets.
	offsetsVersion kafka.Offset
	// hasChangedOffsets is set while the group is in Shard.changedOffsets.
	hasChangedOffsets bool
}

// simple reports whether the group exists only because offsets were committed for it (ClassicGroup.isSimpleGroup). A
// group of another type may replace a simple group.
func (g *group) simple() bool {
	return g.kind == Classic && (g.classic == nil || g.classic.ProtocolType == "" && len(g.classic.members) == 0)
}

// slot returns the entry for a group ID, creating it if necessary.
func (s *Shard) slot(id string) *group {
	g := s.groups[id]
	if g == nil {
		g = &group{id: id}
		s.groups[id] = g
	}
	return g
}

// release removes the entry for a group ID if it holds no state.
func (s *Shard) release(g *group) {
	if g.kind == noType && len(g.offsets) == 0 && g.pending == 0 {
		delete(s.groups, g.id)
		s.lastGroup, s.lastOffsets = nil, nil
	}
}

// create initializes g, an entry that holds no group yet, as a new group of the given type.
func (s *Shard) create(g *group, kind Type) {
	g.kind = kind
	if kind != Classic {
		g.modern = newModernGroup(kind)
	}
	s.out.Change |= GroupCreated
	s.putGroup(g)
}

// changed invalidates the group's cached snapshot and sets GroupChanged in the current record's Outcome.
func (s *Shard) changed(g *group) {
	g.view = nil
	s.out.Change |= GroupChanged
}

// remove removes a group with its rows and subscriptions. Its offsets are kept.
func (s *Shard) remove(g *group) {
	for _, topic := range slices.Sorted(maps.Keys(g.subscribed)) {
		g.subscribed[topic] = 1
		s.unsubscribe(g, topic)
	}
	switch {
	case g.modern != nil:
		s.dropModern(g)
	case g.classic != nil:
		s.dropRecord(s.key(record.TypeGroupMetadata, g.id))
	}
	s.drop(RowGroup, noProducer, s.idKey(g.id))
	g.kind, g.classic, g.modern, g.subscribed, g.anomalies, g.takeovers, g.view = noType, nil, nil, nil, nil, nil, nil
	s.out.Change = s.out.Change&OffsetsChanged | GroupRemoved
	s.release(g)
}

// putGroup emits an Effect that stores the group's RowGroup row.
func (s *Shard) putGroup(g *group) {
	if s.restoring {
		return
	}
	start := len(s.keys)
	s.keys = append(s.keys, rowFormat, byte(g.kind))
	if g.anomalies == nil {
		s.keys = wire.AppendVarlong(s.keys, 0)
	} else {
		s.keys = wire.AppendVarlong(s.keys, g.anomalies.count)
		s.keys = g.anomalies.last.append(s.keys)
	}
	if len(g.takeovers) > 0 {
		s.keys = appendTakeovers(s.keys, g.takeovers)
	}
	value := s.keys[start:len(s.keys):len(s.keys)]
	s.putOwn(RowGroup, s.idKey(g.id), value)
}

// idKey and key build effect keys in a buffer that is valid only for the current call.

func (s *Shard) idKey(id string) []byte {
	start := len(s.keys)
	s.keys = append(s.keys, id...)
	return s.keys[start:len(s.keys):len(s.keys)]
}

// key encodes the key of a group record, which is always the record type followed by one or two strings.
func (s *Shard) key(t record.Type, parts ...string) []byte {
	start := len(s.keys)
	s.keys = wire.AppendInt16(s.keys, int16(t))
	for _, part := range parts {
		s.keys = append(wire.AppendInt16(s.keys, int16(len(part))), part...)
	}
	return s.keys[start:len(s.keys):len(s.keys)]
}
