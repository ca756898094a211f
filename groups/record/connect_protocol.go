package record

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// ConnectSubscription is the metadata that a Kafka Connect worker sends when it joins, as stored in the members of a
// GroupMetadata record (ConnectProtocol and IncrementalCooperativeConnectProtocol, versions 0-2).
type ConnectSubscription struct {
	URL string
	// ConfigOffset is the offset up to which the worker has read the connector config topic.
	ConfigOffset int64
	Owned        ConnectAssignment // current assignment; version 1 and later
}

// ConnectAssignment is the assignment that the group leader sends to a Kafka Connect worker (versions 0-2). Since
// version 1 it is incremental: it lists the tasks to add and to revoke, but not the tasks that the worker keeps.
type ConnectAssignment struct {
	ConfigOffset int64
	// Assigned and Revoked list the tasks of each connector, with the connector as the topic and the tasks as
	// partitions. ConnectorTask denotes the connector itself.
	Assigned, Revoked []ProtocolTopicPartitions
	// Delay is the time in milliseconds until the workers rejoin to take over a departed worker's tasks. It is the
	// remainder of scheduled.rebalance.max.delay.ms.
	Delay int32
}

// ConnectorTask is the task number that denotes the connector itself.
const ConnectorTask = -1

const highestConnectVersion = 2

// ParseConnectSubscription decodes a worker's MemberMetadata.Subscription. For an unknown version, the error wraps
// ErrUnknownVersion.
func ParseConnectSubscription(b []byte) (*ConnectSubscription, error) {
	r, s := wire.NewReader(b), new(ConnectSubscription)
	version := connectVersion(&r)
	s.URL, s.ConfigOffset = r.String(""), r.Int64()
	if version > 0 {
		if owned := r.NullableBytes(nil); len(owned) > 0 {
			a, err := ParseConnectAssignment(owned)
			if err != nil {
				return nil, err
			}
			s.Owned = *a
		}
	}
	if err := r.Err(); err != nil {
		return nil, fmt.Errorf("decode Kafka Connect worker subscription: %w", err)
	}
	return s, nil
}

// ParseConnectAssignment decodes a worker's MemberMetadata.Assignment. For an unknown version, the error wraps
// ErrUnknownVersion.
func ParseConnectAssignment(b []byte) (*ConnectAssignment, error) {
	r, a := wire.NewReader(b), new(ConnectAssignment)
	version := connectVersion(&r)
	r.Int16()    // error code
	r.String("") // leader
	r.String("") // leader URL
	a.ConfigOffset = r.Int64()
	a.Assigned = connectTasks(&r)
	if version > 0 {
		a.Revoked, a.Delay = connectTasks(&r), r.Int32()
	}
	if err := r.Err(); err != nil {
		return nil, fmt.Errorf("decode Kafka Connect worker assignment: %w", err)
	}
	return a, nil
}

func connectVersion(r *wire.Reader) int16 {
	version := r.Int16()
	if version < 0 || version > highestConnectVersion {
		r.Fail(fmt.Errorf("version %d: %w", version, ErrUnknownVersion))
	}
	return version
}

func connectTasks(r *wire.Reader) (list []ProtocolTopicPartitions) {
	for n := r.ArrayLen(6); n > 0 && r.OK(); n-- {
		list = append(list, ProtocolTopicPartitions{Topic: r.String(""), Partitions: r.Int32s(nil, r.Count(4))})
	}
	return list
}
