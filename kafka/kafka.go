// Package kafka defines distinct Go types for Kafka's basic concepts, so that an offset cannot be passed where an epoch
// is expected. It contains nothing else.
package kafka

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strconv"
)

// Offset is the position of a record in a log. Valid offsets are >= 0;
// UnknownOffset (-1) means "none" or "not known yet", as in Kafka.
type Offset int64

// UnknownOffset represents an offset that does not exist or is unknown.
const UnknownOffset Offset = -1

// Epoch is a leader epoch of a log. Valid epochs are >= 0.
type Epoch int32

// UnknownEpoch represents an unknown epoch.
const UnknownEpoch Epoch = -1

// NodeID is the node.id of a broker or a controller. Valid IDs are >= 0.
type NodeID int32

// NoNode means "no broker". It is the leader of a leaderless partition, and the replica ID of a client that is not a
// replica.
const NoNode NodeID = -1

// UUID is Kafka's 128-bit ID (org.apache.kafka.common.Uuid), stored big-endian with the most significant half first.
type UUID [16]byte

// TopicID identifies a topic until it is deleted. A topic that is re-created with the same name gets a new ID.
type TopicID = UUID

// MetadataTopic is the name of the KRaft metadata log.
const MetadataTopic = "__cluster_metadata"

// OffsetsTopic is the name of the group coordinator's internal topic.
const OffsetsTopic = "__consumer_offsets"

// TransactionsTopic holds the state of transactions. Kafka creates it for the first transactional producer.
const TransactionsTopic = "__transaction_state"

// ShareStateTopic holds the delivery state of share groups. Kafka creates it for the first share group.
const ShareStateTopic = "__share_group_state"

// RemoteLogTopic lists the segments that are in tiered storage.
const RemoteLogTopic = "__remote_log_metadata"

// IsStateTopic reports whether the brokers keep their own state in a topic. They locate that state by the topic's partition count,
// and replay all of it when a partition's leader changes.
func IsStateTopic(name string) bool {
	return name == OffsetsTopic || name == TransactionsTopic || name == ShareStateTopic || name == RemoteLogTopic
}

// MetadataTopicID is the fixed topic ID of the KRaft metadata log (Uuid.METADATA_TOPIC_ID).
var MetadataTopicID = UUID{15: 1}

// These are the reserved log directory IDs (org.apache.kafka.common.DirectoryId).
var (
	// DirUnassigned means that the broker has not yet reported which directory holds the replica.
	DirUnassigned = UUID{15: 1}
	// DirLost means that the replica's directory is offline or missing.
	DirLost = UUID{15: 2}
	// DirMigrating means that the replica's directory was never recorded.
	DirMigrating = UUID{}
)

// NewUUID builds a UUID from Java's most and least significant bits.
func NewUUID(msb, lsb uint64) (u UUID) {
	binary.BigEndian.PutUint64(u[:8], msb)
	binary.BigEndian.PutUint64(u[8:], lsb)
	return u
}

// Halves returns the most and least significant bits, as Java represents them.
func (u UUID) Halves() (msb, lsb uint64) {
	return binary.BigEndian.Uint64(u[:8]), binary.BigEndian.Uint64(u[8:])
}

// IsZero reports whether u is Uuid.ZERO_UUID.
func (u UUID) IsZero() bool { return u == UUID{} }

// String returns the unpadded URL-safe base64 form (22 characters) that Kafka's tools print.
func (u UUID) String() string { return base64.RawURLEncoding.EncodeToString(u[:]) }

// AppendText implements encoding.TextAppender.
func (u UUID) AppendText(b []byte) ([]byte, error) {
	return base64.RawURLEncoding.AppendEncode(b, u[:]), nil
}

// MarshalText implements encoding.TextMarshaler, so that a UUID is encoded as a JSON string.
func (u UUID) MarshalText() ([]byte, error) { return u.AppendText(nil) }

// UnmarshalText implements encoding.TextUnmarshaler.
func (u *UUID) UnmarshalText(text []byte) error {
	parsed, err := ParseUUID(string(text))
	if err != nil {
		return err
	}
	*u = parsed
	return nil
}

// ParseUUID parses the form that String returns.
func ParseUUID(s string) (u UUID, err error) {
	raw, err := base64.RawURLEncoding.DecodeString(s)
	// The decoder ignores newlines, so check the input length to reject them.
	if err != nil || len(raw) != len(u) || len(s) != base64.RawURLEncoding.EncodedLen(len(u)) {
		return u, fmt.Errorf("parse uuid %s: expected 22 characters of URL-safe base64", strconv.Quote(s))
	}
	copy(u[:], raw)
	return u, nil
}
