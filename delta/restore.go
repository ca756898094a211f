package delta

import (
	"fmt"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// Restore rebuilds a metadata image from its stored rows. The caller must supply the log directories, then the
// non-topic metadata (see Part), then the topics, each followed by its partition chunks in ascending order. Invalid
// rows cause image.ErrBadRows, and a Restore is unusable after any error. A Restore is not safe for concurrent use.
type Restore struct {
	delta   *Delta
	records record.Decoder
	topic   image.TopicRef
	started bool // whether topic is valid
}

// NewRestore returns a Restore that starts from the empty image.
func NewRestore() *Restore { return &Restore{delta: NewSnapshot(image.Empty())} }

// Directories loads the brokers' log directories, in the form that image.TopicsImage.Directories returns.
func (r *Restore) Directories(all []image.BrokerDirectories) error {
	return r.delta.builder.Topics().LoadDirectories(all)
}

// Part loads one encoded non-topic metadata record, from image.MetadataImage.WriteParts or a PartEdit. It does not
// retain frame.
func (r *Restore) Part(frame []byte) error {
	m, _, err := r.records.Decode(frame)
	if err != nil {
		return fmt.Errorf("%w: %w", image.ErrBadRows, err)
	}
	if _, ok := image.PartOf(m); !ok {
		return fmt.Errorf("%w: %s", image.ErrBadRows, m.Type().RecordName())
	}
	if err := r.delta.Replay(m); err != nil {
		return fmt.Errorf("%w: %s: %w", image.ErrBadRows, m.Type().RecordName(), err)
	}
	return nil
}

// Topic adds a topic and its first chunk of partition rows, as yielded by image.Topic.Rows. It retains neither name nor
// rows.
func (r *Restore) Topic(id kafka.TopicID, name, rows string) error {
	topics := r.delta.builder.Topics()
	_, idUsed := topics.FindID(id)
	_, nameUsed := topics.FindName(name)
	if name == "" || idUsed || nameUsed {
		return fmt.Errorf("%w: topic %.300q is a duplicate or has an empty name", image.ErrBadRows, name)
	}
	ref, err := topics.Add(id, name)
	if err != nil {
		return fmt.Errorf("%w: %w", image.ErrBadRows, err)
	}
	r.topic, r.started = ref, true
	return topics.LoadRows(ref, 0, rows)
}

// Chunk loads a further chunk of partition rows for the most recently added topic.
func (r *Restore) Chunk(key uint32, rows string) error {
	if !r.started || key == 0 {
		return fmt.Errorf("%w: chunk %d is not preceded by a topic row", image.ErrBadRows, key)
	}
	return r.delta.builder.Topics().LoadRows(r.topic, key, rows)
}

// Apply builds and returns the image. It must be called at most once.
func (r *Restore) Apply(p image.Provenance) *image.MetadataImage { return r.delta.Apply(p) }
