package groups

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// AnomalyKind is the reason that Kafka would refuse to replay a record. The values are persisted and must not change.
//
// Kafka continues only after an UnknownType. Any other anomaly makes it fail to load the whole partition. This package
// always continues (invariant 6) and treats the newest record as authoritative:
//
//   - If a key, type or value cannot be decoded, the previous record for that key still applies. A record from a newer
//     Kafka version sets Group.Unreadable, and an unknown version creates the group if it does not exist.
//   - If a value (types 3-8, 10-17, 19-23) conflicts with the type of the existing group, and that group is not a
//     simple classic group, the value replaces the group, as record type 2 does. The coordinator that wrote the value
//     must have had a group of the new type. A share group value also replaces a simple group.
//   - If a tombstone is for a different group type, nothing changes, because the state that it removes does not exist.
//   - If a group tombstone (3, 11, 17) arrives while members, target assignments or an assignment epoch remain, they
//     are removed with the group. The coordinator removes them first, so their tombstones must have been missed.
//   - If a member tombstone (5, 10, 19) arrives while the member's epoch is not -1, or while the member has a target
//     assignment, the member is removed with both of its assignments.
//   - If a target assignment metadata tombstone (6, 12, 20) arrives while target assignments remain, the assignment
//     epoch becomes -1 and the assignments are kept.
//   - If a current assignment (8) includes a partition that another member owns at the same or a later member epoch,
//     both members own the partition until one of them releases it.
//
// A member that has only a current assignment (Member.Ghost) is not an anomaly, because its metadata may come later in
// a compacted log.
type AnomalyKind uint8

const (
	// UndecodableKey means that the key is null, truncated, or invalid for its type.
	UndecodableKey AnomalyKind = iota
	// UnknownType means that the record type does not exist in Kafka 4.0 to 4.4.
	UnknownType
	// UndecodableValue means that the value is invalid for its type and version.
	UndecodableValue
	// UnknownVersion means that the value version does not exist in Kafka 4.0 to 4.4.
	UnknownVersion
	// TypeConflict means that the existing group has a different type.
	TypeConflict
	// GroupNotEmpty means that a group tombstone arrived while the group still had state.
	GroupNotEmpty
	// MemberNotReleased means that a member tombstone arrived while the member still had an assignment.
	MemberNotReleased
	// TargetNotEmpty means that a target assignment metadata tombstone arrived while target assignments remained.
	TargetNotEmpty
	// PartitionOwned means that a partition was assigned while another member still owned it.
	PartitionOwned

	anomalyKinds = iota
)

var anomalyNames = [anomalyKinds]string{
	"undecodableKey", "unknownType", "undecodableValue", "unknownVersion", "typeConflict",
	"groupNotEmpty", "memberNotReleased", "targetNotEmpty", "partitionOwned",
}

// String returns the name of the anomaly kind in lower camel case.
func (k AnomalyKind) String() string {
	if int(k) < len(anomalyNames) {
		return anomalyNames[k]
	}
	return "anomaly " + strconv.Itoa(int(k))
}

// earlyAccessReason is the reason of the UnknownVersion anomaly for a record that matches record.IsEarlyAccess.
const earlyAccessReason = "the KIP-848 early access records of Kafka 3.7 are not supported"

// NoType is the value of Anomaly.Type when the record's key is too short to contain a record type.
const NoType record.Type = -1

// Anomaly describes a record that Kafka would refuse to replay.
type Anomaly struct {
	Kind      AnomalyKind
	Offset    kafka.Offset
	Timestamp int64       // record timestamp, in Unix milliseconds
	Type      record.Type // NoType if unknown
	Group     string      // empty if the key cannot be decoded
	Reason    string
}

// String returns a one-line description of the anomaly.
func (a *Anomaly) String() string {
	what := "a record without a type"
	if a.Type != NoType {
		what = a.Type.RecordName()
	}
	return fmt.Sprintf("replay %s at offset %d of group %q: %s: %s", what, a.Offset, a.Group, a.Kind, a.Reason)
}

// recentAnomalies is the number of anomalies that a shard retains.
const recentAnomalies = 16

// Anomalies summarizes the anomalies that a shard has seen.
type Anomalies struct {
	Counts [anomalyKinds]int64 // indexed by AnomalyKind
	Recent []Anomaly           // most recent anomalies, oldest first
}

// UnsupportedRecords returns the reason why the group's members are unknown if its records have an unsupported version.
// Otherwise it returns "".
func (g *Group) UnsupportedRecords() string {
	if g.Unreadable.Members {
		return g.Unreadable.Reason
	}
	if a := g.LastAnomaly; a != nil && a.Reason == earlyAccessReason && len(g.Members) == 0 {
		return a.Reason
	}
	return ""
}

// groupAnomalies holds a group's anomaly count and its latest anomaly. It is immutable.
type groupAnomalies struct {
	count int64
	last  Anomaly
}

// Anomalies returns a copy of the shard's anomalies.
func (s *Shard) Anomalies() Anomalies {
	a := s.anomalies
	a.Recent = slices.Clone(a.Recent)
	return a
}

// anomaly records an anomaly for the current record, unless the record already has one. It does nothing during a
// restore, because rows are not in log order and their anomalies have already been counted.
func (s *Shard) anomaly(kind AnomalyKind, group, reason string) {
	// Polled records skip intermediate states, and Kafka never replays them.
	if s.restoring || s.out.Anomaly != nil || kafka.IsPolled(s.cur.Offset) {
		return
	}
	a := Anomaly{
		Kind: kind, Offset: s.cur.Offset, Timestamp: s.cur.Timestamp, Type: s.curType, Group: group, Reason: reason,
	}
	s.anomalies.Counts[kind]++
	if len(s.anomalies.Recent) == recentAnomalies {
		s.anomalies.Recent = slices.Delete(s.anomalies.Recent, 0, 1)
	}
	s.anomalies.Recent = append(s.anomalies.Recent, a)
	s.out.Anomaly = &a
	s.putOwn(RowShard, nil, s.anomalies.append(nil))
	if g := s.groups[group]; g != nil && g.kind != noType {
		s.addGroupAnomaly(g, &a)
	}
}

// addGroupAnomaly attributes an anomaly to a group.
func (s *Shard) addGroupAnomaly(g *group, a *Anomaly) {
	marked := &groupAnomalies{count: 1, last: *a}
	if g.anomalies != nil {
		marked.count += g.anomalies.count
	}
	g.anomalies = marked
	s.putGroup(g)
	s.changed(g)
}

// undecodable records an anomaly for a record that failed to decode. err includes the position within the record.
func (s *Shard) undecodable(kind AnomalyKind, group string, err error) {
	switch {
	case errors.Is(err, record.ErrUnknownType):
		kind = UnknownType
	case errors.Is(err, record.ErrUnknownVersion):
		kind = UnknownVersion
	}
	s.anomaly(kind, group, err.Error())
}

// leftoverReason describes the group state that should have been removed before a tombstone but still exists.
func leftoverReason(m *modernGroup, assignmentEpoch int32) string {
	return fmt.Sprintf("the group still has %s, %s and assignment epoch %d",
		humanize.Count(m.size, "member"), humanize.Count(m.targets, "target assignment"), assignmentEpoch)
}

func epochReason(m *Member) string {
	return fmt.Sprintf("member %.64q is still at member epoch %d", m.ID, m.Epoch)
}

func targetReason(m *Member) string {
	return fmt.Sprintf("member %.64q has a target assignment", m.ID)
}

// rowFormat is the format version of RowShard and RowGroup values. Integers in them are varints.
//
// A RowShard value contains the format, the number of anomaly kinds, the count for each kind, the number of recent
// anomalies, and those anomalies. A RowGroup value contains the format, the group type, the anomaly count, the last
// anomaly if the count is not 0, and the takeovers if there are any.
//
// Later versions must append any new data, including new per-anomaly fields, at the end of the value, where this
// version ignores it.

const rowFormat = 0

func (a *Anomalies) append(b []byte) []byte {
	b = append(b, rowFormat, anomalyKinds)
	for _, n := range a.Counts {
		b = wire.AppendVarlong(b, n)
	}
	b = wire.AppendUvarint(b, uint32(len(a.Recent)))
	for i := range a.Recent {
		b = a.Recent[i].append(b)
	}
	return b
}

func (a *Anomaly) append(b []byte) []byte {
	b = append(b, byte(a.Kind))
	b = wire.AppendVarlong(b, int64(a.Offset))
	b = wire.AppendVarlong(b, a.Timestamp)
	b = wire.AppendInt16(b, int16(a.Type))
	return appendText(appendText(b, a.Group), a.Reason)
}

func appendText(b []byte, s string) []byte {
	return append(wire.AppendCompactLen(b, len(s)), s...)
}

func (a *Anomalies) read(r *wire.Reader) {
	readFormat(r)
	for i := range r.Int8() {
		if n := r.Varlong(); i < anomalyKinds {
			a.Counts[i] = n
		}
	}
	for n := r.Uvarint(); n > 0 && r.Err() == nil; n-- {
		a.Recent = append(a.Recent, readAnomaly(r))
	}
}

func readFormat(r *wire.Reader) {
	if format := r.Int8(); format != rowFormat {
		r.Fail(fmt.Errorf("%w: row format %d", wire.ErrMalformed, format))
	}
}

func readAnomaly(r *wire.Reader) Anomaly {
	return Anomaly{
		Kind: AnomalyKind(r.Int8()), Offset: kafka.Offset(r.Varlong()), Timestamp: r.Varlong(),
		Type: record.Type(r.Int16()), Group: readText(r), Reason: readText(r),
	}
}

func readText(r *wire.Reader) string { return string(r.Raw(max(0, r.CompactLen()))) }
