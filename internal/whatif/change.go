package whatif

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kraftside/kraftside/kafka"
)

var (
	// ErrInvalid means that a change cannot be made: a field is missing or invalid, or the cluster is already in the
	// requested state.
	ErrInvalid = errors.New("invalid change")
	// ErrNotFound means that a change refers to a topic, partition or broker that does not exist.
	ErrNotFound = errors.New("not found")
	// ErrTooLarge means that a plan is too large to predict as a whole. Its parts can be predicted separately.
	ErrTooLarge = errors.New("the plan is too large; split it into smaller plans")
)

// Kind is the type of a planned change.
type Kind string

// These are the supported kinds of change. The comment on each kind lists the Change fields that it uses.
const (
	Reassign         Kind = "reassign"         // Plan
	AddPartitions    Kind = "addPartitions"    // Topic, Partitions
	CreateTopic      Kind = "createTopic"      // Topic, Partitions
	DeleteTopic      Kind = "deleteTopic"      // Topic
	Rack             Kind = "rack"             // Broker, Rack
	RestartBroker    Kind = "restartBroker"    // Broker
	UnregisterBroker Kind = "unregisterBroker" // Broker
	MoveCoordinator  Kind = "moveCoordinator"  // Partition, Broker
	Upgrade          Kind = "upgrade"          // From
	Downgrade        Kind = "downgrade"        // To
	FailRack         Kind = "failRack"         // Rack
	SetConfig        Kind = "setConfig"        // Topic or Broker, Name, Value
	ResetOffsets     Kind = "resetOffsets"     // Group, To, Topic, Partition
	ElectLeaders     Kind = "electLeaders"
)

var kinds = []string{
	string(Reassign), string(AddPartitions), string(CreateTopic), string(DeleteTopic), string(Rack),
	string(RestartBroker), string(UnregisterBroker), string(MoveCoordinator), string(Upgrade), string(Downgrade),
	string(FailRack), string(SetConfig), string(ResetOffsets), string(ElectLeaders),
}

// Change is one planned change. Fields that do not apply to its kind are omitted.
type Change struct {
	// Kind is the type of change, and determines which other fields are required:
	//   - reassign: [Change.Plan], and optionally [Change.Throttle].
	//   - addPartitions, createTopic: [Change.Topic] and [Change.Partitions].
	//   - deleteTopic: [Change.Topic].
	//   - rack: [Change.Broker] and [Change.Rack].
	//   - restartBroker, unregisterBroker: [Change.Broker].
	//   - moveCoordinator: [Change.Partition] and [Change.Broker].
	//   - upgrade: [Change.From]. It must be the only change in its plan.
	//   - downgrade: [Change.To]. It must be the only change in its plan.
	//   - failRack: [Change.Rack]. Its brokers stop, and stay down.
	//   - setConfig: [Change.Name] and [Change.Value], with [Change.Topic], [Change.Broker], or neither for the default of all brokers.
	//   - resetOffsets: [Change.Group] and [Change.To], and optionally [Change.Topic] and [Change.Partition].
	//   - electLeaders: no field. Every partition gets its preferred leader.
	Kind Kind `json:"kind"`
	// Topic is the topic name.
	Topic string `json:"topic,omitempty"`
	// Partitions is the topic's desired total partition count.
	Partitions int32 `json:"partitions,omitempty"`
	// Broker is the broker ID.
	Broker *kafka.NodeID `json:"broker,omitempty"`
	// Rack is the rack that fails, or the broker's new rack. An empty string removes a broker's rack.
	Rack *string `json:"rack,omitempty"`
	// Partition is a partition of __consumer_offsets, or of the topic whose offsets are reset.
	Partition *int32 `json:"partition,omitempty"`
	// From is the Kafka release being upgraded from: 3.3 to 4.4. An upgrade from 3.x is to 4.x.
	From string `json:"from,omitempty"`
	// To is the Kafka release being downgraded to: 4.0. For an offset reset, it is earliest, latest, an offset, a shift such as +10 or
	// -10, or an RFC 3339 time.
	To string `json:"to,omitempty"`
	// Group is the group ID.
	Group string `json:"group,omitempty"`
	// Name is the name of a setting.
	Name string `json:"name,omitempty"`
	// Value is the setting's new value. Without it, the setting returns to its default.
	Value *string `json:"value,omitempty"`
	// Plan is a reassignment in the JSON format of kafka-reassign-partitions. The HTTP API also accepts the text of
	// such a file as a string.
	Plan json.RawMessage `json:"plan,omitempty"`
	// Throttle is the replication throttle that a reassignment will set, in bytes per second. It affects only the predicted duration.
	Throttle int64 `json:"throttle,omitempty"`
}

// ChangeError identifies the change that makes a plan invalid.
type ChangeError struct {
	Index int // zero-based
	Kind  Kind
	Err   error // wraps ErrInvalid or ErrNotFound
}

func (e *ChangeError) Error() string {
	return fmt.Sprintf("change %d (%.40q): %v", e.Index+1, string(e.Kind), e.Err)
}

// Unwrap returns the underlying error.
func (e *ChangeError) Unwrap() error { return e.Err }

// problem is an error that wraps a sentinel without including the sentinel's text in its message.
type problem struct {
	message string
	is      error
}

func (p *problem) Error() string { return p.message }

func (p *problem) Unwrap() error { return p.is }

func invalid(format string, args ...any) error {
	return &problem{fmt.Sprintf(format, args...), ErrInvalid}
}

func notFound(format string, args ...any) error {
	return &problem{fmt.Sprintf(format, args...), ErrNotFound}
}
