// Package simcluster plays a recorded Kafka cluster over the wire protocol, on the clock of its caller.
//
// A recording holds state, not a conversation: for each broker, what it said about each topic, partition, group and
// transaction, whenever that changed. Any request is answered from that state, so kraftside can change what it requests,
// and when, without a new recording. test/harness/recorder creates recordings.
package simcluster

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A recording is a zip archive with these files, and with TOPIC-PARTITION.log for each partition of the metadata log,
// __consumer_offsets, __share_group_state and the status topics of Kafka Connect.
const (
	FactsFile    = "facts.jsonl"   // one Fact per line, oldest first within each Subject
	MessagesFile = "messages.json" // Messages by PartitionName
	ManifestFile = "manifest.json" // defined by the recorder's caller
	// ServerLogPrefix starts the names of the brokers' application logs. Older recordings have none.
	ServerLogPrefix = "server-"
)

// ClientLogsOf returns the path of the archive with the logs and thread dumps of a recording's applications. Most recordings have none.
func ClientLogsOf(recording string) string {
	return filepath.Join(filepath.Dir(recording), "applications", filepath.Base(recording))
}

// Subject is one element of a broker's responses to one kind of request.
type Subject struct {
	API    kmsg.Key `json:"api"`
	Broker int32    `json:"broker"`
	// Name is a topic, a PartitionName, a group ID, a transactional ID or a ResourceName. It is empty for the remainder
	// of a response. A broker is down while its Metadata response has no remainder.
	Name string `json:"name"`
}

// Fact is the state of a Subject from one time until its next Fact.
type Fact struct {
	Subject
	At int64 `json:"at"` // Unix milliseconds
	// Value is the kmsg element, or Offsets for ListOffsets. It is absent once the broker no longer reports the subject.
	Value json.RawMessage `json:"value,omitempty"`
}

// Offsets holds a partition's log start offset, last stable offset and high watermark, according to its leader.
type Offsets struct{ Start, Stable, End int64 }

// These values of Subject.API stand for readings that are no response to one request. Older recordings have none, and also lack
// DescribeLogDirs, DescribeQuorum, and the controllers' Leadership, whose API is Fetch.
const (
	// Listeners has a Listener for each address that a broker or a controller has ever advertised. The name is the address.
	Listeners kmsg.Key = -1 - iota
	// AppliedOffset is the last metadata offset that a broker has applied, as an int64.
	AppliedOffset
	// LogEnds has the log end offsets of a broker's own replicas, as a map from the partition number. The name is the topic.
	LogEnds
	// Volumes has a Volume for each of a broker's log directories, also while the broker is down. The name is the path.
	Volumes
)

// Reaction is what a client observes when it connects to a listener and sends an ApiVersions request.
type Reaction string

// These are the reactions.
const (
	Refuses  Reaction = "refuses"
	Drops    Reaction = "drops"  // the dial times out, as it does once the accept queue of a frozen broker is full
	Closes   Reaction = "closes" // it accepts the connection, and closes it without a response
	IsSilent Reaction = "silent" // it accepts the connection, and does not respond
	Responds Reaction = "responds"
)

// Hangs reports whether the client waits until its timeout.
func (r Reaction) Hangs() bool { return r == IsSilent || r == Drops }

// Listener is the state of one advertised address.
type Listener struct {
	Reaction Reaction
	// NotBefore and NotAfter are the validity of the certificate that was last presented. They are zero without TLS.
	NotBefore, NotAfter time.Time `json:",omitzero"`
}

// Leadership is one controller's view of the quorum. Leader is -1 if it knows of none.
type Leadership struct{ Leader, Epoch int32 }

// Volume is the result of statfs for a log directory, with the sizes of its subdirectories.
type Volume struct {
	DirectoryID string
	// Total, Free and Usable are bytes. Free includes the blocks that are reserved for root.
	Total, Free, Usable int64
	Inodes, FreeInodes  int64
	// Directories holds the allocated bytes and the number of files of each subdirectory, by name.
	Directories map[string][2]int64
}

// Messages holds the offsets and timestamps of a partition's records, including control records. Each number is the
// difference from the previous one, which compresses well.
type Messages struct {
	Offsets, Timestamps []int64
	// Batches is nil in recordings that predate it.
	Batches *Batches `json:",omitempty"`
	// Corrupt holds the absolute base offsets of the batches that a scenario corrupted on the leader's disk.
	Corrupt []int64 `json:",omitempty"`
}

// Batches holds the headers of a partition's record batches, one element per batch in each list. Offsets holds the
// differences between consecutive base offsets. The other lists hold the fields of recordbatch.Header unchanged.
type Batches struct{ Offsets, Counts, Sizes, Attributes, ProducerIDs []int64 }

// PartitionName identifies a partition, and tells a re-created topic from its predecessor.
func PartitionName(topic [16]byte, partition int32) string {
	return hex.EncodeToString(topic[:]) + "/" + strconv.Itoa(int(partition))
}

// ResourceName identifies a resource of DescribeConfigs.
func ResourceName(kind kmsg.ConfigResourceType, name string) string {
	return fmt.Sprintf("%d/%s", kind, name)
}

// IsStatusTopic reports whether a topic has the name that the tests give to a Kafka Connect status topic.
func IsStatusTopic(topic string) bool { return strings.HasSuffix(topic, "-status") }
