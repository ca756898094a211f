package groups

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// rowUnreadable stores the latest record of a key if that record is from a newer Kafka version. A release that can decode the
// record applies it in ReplaySkipped, so an upgrade does not have to read the log again.
const rowUnreadable = rowOffsetEvents + 1

// Unreadable describes a group's records from a newer Kafka version that no later record has superseded. It is the zero value if
// there are none.
type Unreadable struct {
	// Reason names the type or version of one of the records.
	Reason string
	// Members and Offsets are set if a record about the group's members, or an offset commit, has an unknown version. The
	// shard's state of that part is then outdated.
	Members, Offsets bool
	// UnknownType is set if a record has an unknown type. Kafka ignores such records, but a newer version may keep any part of
	// the state in them.
	UnknownType bool
}

func (a *Anomaly) isFromNewerKafka() bool {
	return a != nil && (a.Kind == UnknownType && a.Type.IsNewer() || a.Kind == UnknownVersion && a.Reason != earlyAccessReason)
}

// SkippedAt returns the timestamp of the group's last anomaly if that is a record from a newer Kafka version, and otherwise 0.
// The group's history has a gap around that time. g may be nil.
func (g *Group) SkippedAt() int64 {
	if g != nil && g.LastAnomaly.isFromNewerKafka() {
		return g.LastAnomaly.Timestamp
	}
	return 0
}

// UnreadableGroups returns the sorted IDs of the existing groups whose Group.Unreadable is set.
func (s *Shard) UnreadableGroups() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.skipped)), func(id string) bool { return !s.IsUnreadable(id) })
}

// IsUnreadable reports whether a group is one of the UnreadableGroups.
func (s *Shard) IsUnreadable(id string) bool {
	if s.skipped[id] == nil {
		return false
	}
	_, exists := s.NumMembers(id)
	return exists
}

func typeOfKey(key string) record.Type { return record.Type(uint16(key[0])<<8 | uint16(key[1])) }

func (s *Shard) unreadable(id string) (u Unreadable) {
	first := ""
	for key := range s.skipped[id] {
		switch t := typeOfKey(key); {
		case !t.Known():
			u.UnknownType = true
		case t <= record.TypeOffsetCommit:
			u.Offsets = true
		default:
			u.Members = true
		}
		first = min(cmp.Or(first, key), key)
	}
	switch {
	case first == "":
	case typeOfKey(first).Known():
		u.Reason = fmt.Sprintf("%s has the unknown version %d", typeOfKey(first).RecordName(), s.skipped[id][first])
	default:
		u.Reason = fmt.Sprintf("the record type %d is unknown", typeOfKey(first))
	}
	return u
}

// undecodableValue handles a record whose key is known. A value from a newer Kafka version still proves that its group exists.
func (s *Shard) undecodableValue(group string, err error) {
	s.out.Group = group
	// A newer commit version applies to every commit in the cluster, so only a partition's first such commit is an anomaly.
	if _, isRepeat := s.skipped[group][string(s.cur.Key)]; isRepeat && isOffsetKey(s.cur.Key) && errors.Is(err, record.ErrUnknownVersion) {
		s.skipsAgain = true
		return
	}
	if _, exists := s.NumMembers(group); !exists && errors.Is(err, record.ErrUnknownVersion) {
		s.create(s.slot(group), groupTypeOf(max(s.curType, record.TypeGroupMetadata)))
	}
	s.undecodable(UndecodableValue, group, err)
}

// trackUnreadable keeps the current record if it is from a newer Kafka version, and otherwise forgets the record that it
// supersedes. It must be called after the record has been replayed.
func (s *Shard) trackUnreadable() {
	id, key := record.GroupOfKey(s.cur.Key), s.cur.Key
	if len(id) == 0 {
		return
	}
	_, wasSkipped := s.skipped[string(id)][string(key)]
	switch value := s.cur.Value; {
	case s.skipsAgain || s.out.Anomaly.isFromNewerKafka() && value != nil:
		if s.cur.ProducerID != noProducer { // the transaction may yet be aborted, so no release may apply the record
			value = value[:min(2, len(value))]
		}
		if s.putOwn(rowUnreadable, key, value); s.skipsAgain && s.skipped[string(id)][string(key)] == versionOf(value) {
			return
		}
		s.markSkipped(key, value)
	case wasSkipped:
		if delete(s.skipped[string(id)], string(key)); len(s.skipped[string(id)]) == 0 {
			delete(s.skipped, string(id))
		}
		s.drop(rowUnreadable, noProducer, key)
	default:
		return
	}
	if g := s.groups[string(id)]; g != nil && g.kind != noType {
		s.out.Group = g.id
		s.changed(g)
	}
}

func versionOf(value []byte) int16 {
	if len(value) < 2 {
		return 0
	}
	return int16(binary.BigEndian.Uint16(value))
}

func (s *Shard) markSkipped(key, value []byte) {
	id := string(record.GroupOfKey(key))
	if s.skipped[id] == nil {
		s.skipped[id] = make(map[string]int16)
	}
	s.skipped[id][string(key)] = versionOf(value)
}

// restoreUnreadable restores a row of kind rowUnreadable, and keeps it for ReplaySkipped if this release can decode it.
func (s *Shard) restoreUnreadable(row *Row) error {
	if len(record.GroupOfKey(row.Key)) == 0 {
		return errors.New("an unreadable record has no group")
	}
	s.markSkipped(row.Key, row.Value)
	if key, err := s.decoder.Key(row.Key); err == nil {
		if _, _, err := s.decoder.Value(key.Type(), row.Value); err == nil {
			s.readable = append(s.readable, Record{
				Offset: row.Offset, Timestamp: row.Timestamp, ProducerID: noProducer, Key: slices.Clone(row.Key), Value: slices.Clone(row.Value),
			})
		}
	}
	return nil
}

// ReplaySkipped replays the records that an older release had to skip, and that this release can read, and passes each outcome to
// visit. Call it once after Restore. As in a compacted log, each is the latest record of its key.
func (s *Shard) ReplaySkipped(visit func(Outcome)) {
	sorting.Func(s.readable, func(a, b Record) int { return cmp.Compare(a.Offset, b.Offset) })
	for i := range s.readable {
		visit(s.Replay(&s.readable[i]))
	}
	s.readable = nil
}
