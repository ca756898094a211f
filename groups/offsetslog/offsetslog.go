// Package offsetslog reads the group coordinator's log (the __consumer_offsets topic) and delivers each partition to a
// Sink, in order. It has three sources:
//
//   - Kafka fetches from the partition leaders.
//   - Dir reads the local broker's replicas from disk.
//   - ReadFiles reads segments and partition directories offline.
//
// A live source delivers everything below a partition's high watermark, including open and aborted transactions. The
// sink decides which offsets take effect when it receives the transaction marker. If a partition's log no longer
// continues from the delivered position, the source restarts the partition and gives the sink the reason.
//
// A live source returns an error only when its context is done or its Sink fails. Every other failure is reported as a
// Problem and retried with backoff.
//
// A partition may be compacted while it is being read. This is harmless as long as the reader never falls behind by
// more than the topic's delete.retention.ms, which is how long Kafka retains tombstones. A reader that was disconnected
// for longer starts over.
package offsetslog

import (
	"time"

	"github.com/kraftside/kraftside/kafka"
)

// Position is the point in a partition's log up to which the sink has applied records.
type Position struct {
	// Offset is the next offset to read, or kafka.UnknownOffset if there is no position to resume from.
	Offset kafka.Offset
	// Epoch is the leader epoch of the preceding record, if known. It is used to detect log truncation.
	Epoch kafka.Epoch
	// TopicID is the topic's ID, or zero if unknown.
	TopicID kafka.TopicID
	// Age is the time since the position was last known to be the end of the partition.
	Age time.Duration
}

// Reason explains why a source starts reading a partition at a given position. Its string values must not change.
type Reason string

// These are the reasons for starting to read a partition. With Resumed, the source continues from the sink's position.
// With any other reason, the source rereads the partition from the start, and the sink must discard its state for that
// partition.
const (
	Resumed Reason = "resumed"
	// Fresh means that there was no position to resume from.
	Fresh Reason = "fresh"
	// LogStartPassed means that the log start offset has moved past the position.
	LogStartPassed Reason = "log-start-passed"
	// Diverged means that the log at the position differs from the log that was read, as after an unclean leader
	// election.
	Diverged Reason = "diverged"
	// AwayTooLong means that tombstones may have been compacted away before they were read.
	AwayTooLong Reason = "away-too-long"
	// Recreated means that the topic was deleted and re-created.
	Recreated Reason = "recreated"
)

// Start describes where and why a source begins reading a partition.
type Start struct {
	Partition int32
	TopicID   kafka.TopicID // zero if unknown
	Offset    kafka.Offset  // start offset; the first record may be later
	Reason    Reason
}

// StartsOver reports whether the sink must discard its state for the partition.
func (s *Start) StartsOver() bool { return s.Reason != Resumed }

// Assignment is the set of __consumer_offsets partitions that a source reads.
type Assignment struct {
	// Known is true once the set has been determined. The set may be empty, because a cluster that has never had a
	// group has no __consumer_offsets topic.
	Known      bool
	Partitions []int32 // in ascending order
	// Problem describes why the source cannot determine the set, or is nil.
	Problem *Problem
	// Polled is set if the source polls the coordinators instead of reading the topic. Partitions then lists all
	// partitions, whose count is an assumption if the topic is not visible.
	Polled bool
}

// Sink receives the data that a source reads. The source calls it only from the goroutine that called Run. Calls for
// different partitions are interleaved, and the calls for one partition follow this pattern:
//
//	Resume (Start Append* ...)* Stop
//
// Progress may be called at any point. If any method returns an error, Run stops and returns that error.
type Sink interface {
	// Assigned reports the followed partitions, or why they are unknown. It is called whenever either changes.
	Assigned(a Assignment) error
	// Resume is called when the source starts following a partition. It returns the position up to which the sink has
	// applied the partition.
	Resume(partition int32) Position
	// Start reports where reading of a partition begins. It may be called more than once.
	Start(s Start) error
	// Append receives the next batch, which is valid only during the call. The first batch after Start may contain
	// entries below the start offset, which the sink must skip.
	Append(b *Batch) error
	// Progress reports the state of a partition. It is called after each group of related Append calls.
	Progress(p Progress) error
	// Stop is called when the partition is no longer followed.
	Stop(partition int32) error
}
