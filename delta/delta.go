// Package delta applies metadata records to an image to produce the next image, following Kafka's replay rules (the
// *Delta classes in org.apache.kafka.image), and describes what changed. It starts no goroutines, reads no clock, and
// does no logging or I/O.
package delta

import (
	"errors"
	"fmt"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

var (
	// ErrUnknownTopic means that a record refers to a topic ID or name that is neither in the base image nor created by
	// an earlier record.
	ErrUnknownTopic = errors.New("unknown topic")
	// ErrUnknownPartition means that a record changes a partition that does
	// not exist.
	ErrUnknownPartition = errors.New("unknown partition")
	// ErrUnknownBroker means that a record changes a broker that is not
	// registered.
	ErrUnknownBroker = errors.New("broker is not registered")
	// ErrConflict means that a record is inconsistent with the image or with itself. Examples are a mismatched broker
	// epoch, a topic name that is already in use, directory and replica lists of different lengths, and an invalid
	// code.
	ErrConflict = errors.New("record conflicts with the metadata image")
	// ErrUnknownRecord means that the record type does not belong in a metadata log.
	ErrUnknownRecord = errors.New("not a metadata record")
)

// Delta holds the changes from one image to the next. Replay adds records and Apply builds the new image, after which
// the delta is read-only. The base image is never modified. A Delta is not safe for concurrent use before Apply, but
// may be read concurrently afterwards.
type Delta struct {
	base, next *image.MetadataImage
	snapshot   bool
	migrated   bool          // the delta copies the metadata from ZooKeeper
	builder    image.Builder // valid until Apply

	first       [1]image.TopicRef // initial backing array of touched; enough for most deltas
	touched     []image.TopicRef
	firstSource [1]source // initial backing array of sources
	sources     []source
	at          kafka.Offset // offset of the record being replayed
	deleted     []TopicIdentity
	newTopics   bool
	brokers     []kafka.NodeID
	parts       []PartEdit
}

// TopicIdentity is the ID and name of a topic, which may no longer exist.
type TopicIdentity struct {
	ID   kafka.TopicID
	Name string
}

// New returns a delta for replaying log records on top of base.
func New(base *image.MetadataImage) *Delta {
	return &Delta{base: base, builder: image.NewBuilder(base)}
}

// NewSnapshot returns a delta for replaying a snapshot. The snapshot replaces the whole image, so anything missing from
// the snapshot is deleted (MetadataDelta.finishSnapshot). As in Kafka, the only exception is the next producer ID,
// which is retained if the snapshot has no ProducerIdsRecord.
func NewSnapshot(base *image.MetadataImage) *Delta {
	d := &Delta{base: base, snapshot: true, builder: image.NewBuilder(image.Empty())}
	d.builder.SetNextProducerID(base.NextProducerID())
	return d
}

// ForgetProducerID makes a snapshot delta discard the base image's next producer ID, which NewSnapshot otherwise
// retains.
func (d *Delta) ForgetProducerID() { d.builder.SetNextProducerID(-1) }

// Replay adds a record whose offset is unknown.
func (d *Delta) Replay(m record.Message) error { return d.ReplayAt(kafka.UnknownOffset, m) }

// ReplayAt adds the record at the given log offset. It does not retain m. On error, the delta is unchanged.
func (d *Delta) ReplayAt(offset kafka.Offset, m record.Message) error {
	d.at = offset
	switch r := m.(type) {
	case *record.PartitionRecord:
		return d.replayPartition(r)
	case *record.PartitionChangeRecord:
		return d.replayPartitionChange(r)
	case *record.TopicRecord:
		return d.replayTopic(r)
	case *record.RemoveTopicRecord:
		return d.replayRemoveTopic(r)
	case *record.ClearElrRecord:
		return d.replayClearElr(r)
	}
	if handled, err := d.replayCluster(m); handled {
		if err != nil {
			return err
		}
		return d.editPart(m)
	}
	if err := d.replayRest(m); err != nil {
		return err
	}
	return d.editPart(m)
}

// Apply builds and returns the new image. It must be called at most once.
func (d *Delta) Apply(p image.Provenance) *image.MetadataImage {
	d.next = d.builder.Build(p)
	d.builder = image.Builder{}
	d.finishTopics()
	return d.next
}

// Base returns the image that the delta started from.
func (d *Delta) Base() *image.MetadataImage { return d.base }

// Image returns the image that Apply built.
func (d *Delta) Image() *image.MetadataImage { return d.next }

// IsSnapshot reports whether the delta replays a snapshot, which replaces the whole image.
func (d *Delta) IsSnapshot() bool { return d.snapshot }

// RestartsHistory reports whether the delta brings in state without the changes that led to it. That is true of a
// snapshot, and of the metadata that a migration copies from ZooKeeper.
func (d *Delta) RestartsHistory() bool { return d.snapshot || d.migrated }

func conflict(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrConflict, fmt.Sprintf(format, args...))
}
