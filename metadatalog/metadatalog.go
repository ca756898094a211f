// Package metadatalog reads the metadata log of a KRaft cluster (the __cluster_metadata topic) and delivers its
// snapshots and batches to a Sink, in order.
//
// Quorum is an observer of a live controller quorum. Dir follows the on-disk copy of the log of a broker or controller.
// Both deliver only committed batches, whose offsets are below the high watermark. Delivered data is never retracted
// unless the log no longer contains it, in which case they call Sink.Reset. They return an error only when their
// context is done or their Sink fails. Every other quorum or disk failure is reported in Progress.Problem and retried.
//
// For offline use, ReadFile reads one segment or snapshot file, and ReadDir reads a whole directory.
package metadatalog

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// Position is a point between two records in the log.
type Position struct {
	// Offset is the offset of the next record, >= 0.
	Offset kafka.Offset
	// Epoch is the leader epoch of the preceding record. The leader uses it to verify that our log is a prefix of its
	// own. The zero Position is the start of the log.
	Epoch kafka.Epoch
}

// String formats the position for errors and logs.
func (p Position) String() string {
	return fmt.Sprintf("offset %d (epoch %d)", p.Offset, p.Epoch)
}

// SnapshotID identifies a snapshot (Kafka's OffsetAndEpoch). The snapshot covers the log up to but not including
// EndOffset, and Epoch is the leader epoch of the last record that it covers.
type SnapshotID struct {
	EndOffset kafka.Offset
	Epoch     kafka.Epoch
}

// String returns the snapshot's file name without the extension.
func (id SnapshotID) String() string { return fmt.Sprintf("%020d-%010d", id.EndOffset, id.Epoch) }

// Position returns the position at which reading resumes after the snapshot.
func (id SnapshotID) Position() Position { return Position{Offset: id.EndOffset, Epoch: id.Epoch} }

// Bootstrap reports whether id identifies the snapshot that is written when a log directory is formatted. That snapshot
// holds the initial metadata of a new cluster and is not committed state (Kafka's Snapshots.BOOTSTRAP_SNAPSHOT_ID).
func (id SnapshotID) Bootstrap() bool { return id == SnapshotID{} }

// ParseSnapshotID parses a snapshot file name, with or without the ".checkpoint" extension.
func ParseSnapshotID(name string) (SnapshotID, error) {
	offset, epoch, ok := strings.Cut(strings.TrimSuffix(name, ".checkpoint"), "-")
	if ok && len(offset) == 20 && len(epoch) == 10 {
		o, err := strconv.ParseUint(offset, 10, 63)
		e, err2 := strconv.ParseUint(epoch, 10, 31)
		if err == nil && err2 == nil {
			return SnapshotID{EndOffset: kafka.Offset(o), Epoch: kafka.Epoch(e)}, nil
		}
	}
	return SnapshotID{}, fmt.Errorf("parse snapshot name %s: expected a 20-digit end offset, "+
		"a hyphen and a 10-digit epoch",
		strconv.Quote(name))
}

// Batch is a record batch from the log or from a snapshot.
type Batch = recordbatch.Batch

// Sink receives the data that a source reads. The source calls it only from the goroutine that called Run. If any
// method returns an error, Run stops and returns that error, unless Dir can continue from a newer snapshot.
type Sink interface {
	// LoadSnapshot replaces everything delivered so far with the snapshot. The reader is valid only during the call.
	// The sink may stop reading early, but only io.EOF confirms that the snapshot is complete.
	LoadSnapshot(s *SnapshotReader) error

	// Append receives the next batch of the log, which is valid only during the call. Batches are contiguous. They
	// include control batches, which occupy offsets but do not affect an image.
	//
	// Because the start position may lie inside a batch, the first batch of a run may contain records below that
	// position. The sink must skip those records.
	Append(b *Batch) error

	// Reset is called if the log no longer contains the delivered data, with reason explaining why. It is followed by a
	// snapshot, or by the log from offset 0.
	Reset(reason error) error

	// Progress reports the state of the source. It is called after each group of related Append calls, which makes it
	// the right time to publish. It is also called when the problem changes.
	Progress(p Progress) error
}
