package record

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// StreamsSubscription holds the leading fields of the ConsumerProtocolSubscription.UserData that a Kafka Streams thread
// sends (SubscriptionInfoData).
type StreamsSubscription struct {
	// Version is the protocol version that the thread uses, and LatestVersion is the highest that it supports. They
	// differ during an application upgrade.
	Version, LatestVersion int32
	ProcessID              [16]byte
}

// StreamsAssignment holds fields of the ConsumerProtocolAssignment.UserData that a Kafka Streams thread receives
// (AssignmentInfo, versions 7-11).
type StreamsAssignment struct {
	// Active holds the task of each assigned partition, in the order of the sorted partitions.
	Active  []StreamsTask
	Standby []StreamsTask // includes warm-up tasks, which are indistinguishable
	// NextRebalance is when the thread is scheduled to rejoin, in Unix milliseconds. It is 0 for immediately, and
	// NoRebalance for never.
	NextRebalance int64
}

// StreamsTask identifies a Kafka Streams task.
type StreamsTask struct{ Subtopology, Partition int32 }

// NoRebalance is the value of NextRebalance for a Kafka Streams thread that has no scheduled rebalance.
const NoRebalance = 1<<63 - 1

// These are versions of the Kafka Streams assignment protocol. Kafka Streams has used version 7 since Kafka 2.6, and
// version 11 since 3.3. Version 10 added named topologies.
const (
	lowestStreamsVersion  = 7
	namedTopologyVersion  = 10
	highestStreamsVersion = 11
)

// ParseStreamsSubscription decodes the user data in a Kafka Streams thread's subscription.
func ParseStreamsSubscription(b []byte) (*StreamsSubscription, error) {
	r := wire.NewReader(b)
	s := &StreamsSubscription{Version: streamsVersion(&r), LatestVersion: r.Int32()}
	copy(s.ProcessID[:], r.Raw(len(s.ProcessID)))
	if err := r.Err(); err != nil {
		return nil, fmt.Errorf("decode Kafka Streams subscription: %w", err)
	}
	return s, nil
}

// ParseStreamsAssignment decodes the user data in a Kafka Streams thread's assignment. It skips the partition ownership
// data that is used for interactive queries.
func ParseStreamsAssignment(b []byte) (*StreamsAssignment, error) {
	r, a := wire.NewReader(b), new(StreamsAssignment)
	version := streamsVersion(&r)
	r.Int32() // highest commonly supported version
	for n := r.Count(8); n > 0 && r.OK(); n-- {
		a.Active = append(a.Active, streamsTask(&r, version))
	}
	for n := r.Count(12); n > 0 && r.OK(); n-- {
		a.Standby = append(a.Standby, streamsTask(&r, version))
		for partitions := r.Count(6); partitions > 0 && r.OK(); partitions-- {
			r.Raw(int(r.Uint16())) // topic name
			r.Int32()
		}
	}
	const last = 4 + 8 // error code and next rebalance time
	r.Raw(max(0, r.Len()-last))
	r.Int32()
	a.NextRebalance = r.Int64()
	if err := r.Err(); err != nil {
		return nil, fmt.Errorf("decode Kafka Streams assignment: %w", err)
	}
	return a, nil
}

func streamsVersion(r *wire.Reader) int32 {
	version := r.Int32()
	if version < lowestStreamsVersion || version > highestStreamsVersion {
		r.Fail(fmt.Errorf("version %d: %w", version, ErrUnknownVersion))
	}
	return version
}

func streamsTask(r *wire.Reader, version int32) StreamsTask {
	t := StreamsTask{r.Int32(), r.Int32()}
	if version >= namedTopologyVersion {
		const char = 2
		r.Raw(char * r.Count(char))
	}
	return t
}
