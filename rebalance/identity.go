package rebalance

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/kraftside/kraftside/kafka"
)

// ID identifies a rebalance. A rebalance has the same ID on every instance and on every read of the log. Trace and span
// IDs are derived from the ID alone (invariant 9), follow W3C Trace Context, and are never zero.
type ID struct {
	ClusterID string        // empty while unknown
	TopicID   kafka.TopicID // ID of __consumer_offsets; zero if the input files do not provide it
	Partition int32
	// Offset is the offset of the record that bumped the epoch.
	Offset kafka.Offset
}

func (id ID) String() string {
	return fmt.Sprintf("%s/%s/%d/%d", id.ClusterID, id.TopicID, id.Partition, id.Offset)
}

// TraceID returns the ID of the rebalance's trace.
func (id ID) TraceID() [16]byte { return id.trace("rebalance") }

// CompletionTraceID returns the ID of the second trace that is sent for a rebalance that was exported before it
// completed. A second trace is needed because an exported span cannot be changed.
func (id ID) CompletionTraceID() [16]byte { return id.trace("completion") }

func (id ID) trace(role string) (t [16]byte) {
	sum := id.digest("trace", role)
	copy(t[:], sum[:])
	if t == [16]byte{} {
		t[len(t)-1] = 1
	}
	return t
}

// SpanID returns the ID of a span in the rebalance's main trace or completion trace. role names the span, and must be
// unique among the spans of the rebalance.
func (id ID) SpanID(role string) (s [8]byte) {
	sum := id.digest("span", role)
	copy(s[:], sum[:])
	if s == [8]byte{} {
		s[len(s)-1] = 1
	}
	return s
}

// digest returns the SHA-256 of the ID, kind and role. Strings are length-prefixed to keep the encoding unambiguous.
func (id ID) digest(kind, role string) [sha256.Size]byte {
	b := make([]byte, 0, 128)
	for _, text := range []string{kind, id.ClusterID, role} {
		b = binary.BigEndian.AppendUint32(b, uint32(len(text)))
		b = append(b, text...)
	}
	b = append(b, id.TopicID[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(id.Partition))
	b = binary.BigEndian.AppendUint64(b, uint64(id.Offset))
	return sha256.Sum256(b)
}
