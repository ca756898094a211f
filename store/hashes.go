package store

import (
	"bytes"
	"encoding/binary"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// This file exists only for compatibility with external callers. kraftside recomputes the verdicts on stored hashes at
// startup. It has never read these rows, and no longer writes them.

// HashRecord is the recorded state of a group's MetadataHash.
//
// Deprecated: kraftside no longer stores hash records. The verdict on a group is in pipeline.Group.
type HashRecord struct {
	Type groups.Type
	// Epoch is the group epoch in the record that holds Stored.
	Epoch            int32
	Scheme           topichash.Scheme
	Stored, Computed int64
	// MetadataOffset is the offset of the image from which Computed was derived.
	MetadataOffset kafka.Offset
	Verdict        topichash.Verdict
	// Since is the value from topichash.Answer, in Unix milliseconds.
	Since int64
}

// Hash stores the state of a group's MetadataHash.
//
// Deprecated: kraftside no longer stores hash records. See HashRecord.
func (s *Store) Hash(group string, h HashRecord) {
	if s.halt == nil {
		s.set(hashKey(group), h.append(nil))
	}
}

// ForgetHash deletes the record that Hash stored.
//
// Deprecated: kraftside no longer stores hash records. See HashRecord.
func (s *Store) ForgetHash(group string) {
	if s.halt == nil {
		s.set(hashKey(group), nil)
	}
}

// LoadHashes returns the records that Hash stored, by group.
//
// Deprecated: kraftside no longer stores hash records. Any records that an earlier version left in the store have not
// been updated since that version last ran. See HashRecord.
func (s *Store) LoadHashes() (map[string]HashRecord, error) {
	hashes := map[string]HashRecord{}
	from, to := family(hashFamily)
	return hashes, s.load("hashes", func(e *engine) error {
		return e.scan(from, to, func(key, value []byte) (err error) {
			hashes[string(key[1:])], err = readHashRecord(value)
			return err
		})
	})
}

func hashKey(group string) []byte { return append([]byte{hashFamily}, group...) }

func (h *HashRecord) append(b []byte) []byte {
	b = append(b, byte(h.Type), byte(h.Scheme))
	b = binary.AppendVarint(b, int64(h.Epoch))
	b = binary.BigEndian.AppendUint64(b, uint64(h.Stored))
	b = binary.BigEndian.AppendUint64(b, uint64(h.Computed))
	b = binary.AppendVarint(b, int64(h.MetadataOffset))
	b = binary.AppendVarint(b, h.Since)
	return append(b, h.Verdict...)
}

func readHashRecord(value []byte) (h HashRecord, err error) {
	r := rowReader{rest: value}
	h.Type, h.Scheme, h.Epoch = groups.Type(r.byte()), topichash.Scheme(r.byte()), r.int32()
	h.Stored, h.Computed = int64(r.fixed64()), int64(r.fixed64())
	h.MetadataOffset, h.Since = kafka.Offset(r.int64()), r.int64()
	verdict, _, _ := bytes.Cut(r.rest, []byte{0})
	h.Verdict = topichash.Verdict(verdict)
	return h, r.end("group hash")
}
