// Package loader is the only writer of the metadata image. It turns committed batches and snapshots into deltas, honors
// KIP-866 transactions, and passes each new image to its publishers in a fixed order
// (org.apache.kafka.image.loader.MetadataLoader and MetadataBatchLoader).
//
// An open metadata transaction (KIP-866) holds back the image, and with it the restart position. The first batch after a restart
// may therefore start before the image's offset, and the loader skips the records that it already has. A migration from ZooKeeper
// creates every topic in one transaction. Like a snapshot, that restarts the history (delta.Delta.RestartsHistory).
package loader

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// ErrTransaction means that a transaction record is misplaced: an end or abort without a begin, a nested begin, or any
// transaction record in a snapshot.
var ErrTransaction = errors.New("misplaced transaction record")

// ReplayError identifies a record that could not be decoded or applied.
type ReplayError struct {
	Offset kafka.Offset // for a snapshot, relative to the start of the snapshot
	Epoch  kafka.Epoch
	Index  int    // index of the record in its batch
	Type   string // record type name, or "record" if unknown
	// Version is the record version, or -1 if unknown.
	Version  int16
	Snapshot bool
	// Foreign is true if the record type is specific to Confluent Server.
	Foreign bool
	Err     error
}

func (e *ReplayError) Error() string {
	where := "at offset"
	if e.Snapshot {
		where = "in the snapshot at record"
	}
	return fmt.Sprintf("replay %s %s %d (epoch %d, version %d): %v", e.Type, where, e.Offset, e.Epoch, e.Version, e.Err)
}

// Unwrap returns the underlying error.
func (e *ReplayError) Unwrap() error { return e.Err }

// Manifest describes the origin of a delta.
type Manifest struct {
	Provenance image.Provenance
	Snapshot   bool
	Records    int // number of data records, excluding aborted transactions
}

// Publisher is notified of every new image, in log order, on the loader's goroutine. It may retain the delta and its
// images.
type Publisher interface {
	OnMetadataUpdate(d *delta.Delta, m Manifest)
}

// UnknownPolicy determines how the loader handles a record that cannot be decoded or applied.
type UnknownPolicy int

const (
	// Stop stops tailing at the last good image. It only skips record types that are specific to Confluent Server.
	Stop UnknownPolicy = iota
	// Skip skips every such record, as a broker does, which can make the image permanently wrong.
	Skip
	// SkipUnknownTypes skips records whose type this version does not know, and otherwise behaves like Stop. An unknown
	// version of a known type still stops the tail, because that record changes state that the image has.
	SkipUnknownTypes
)

// Loader maintains the latest image. Append and LoadSnapshot must be called from a single goroutine. Image may be
// called from any goroutine.
type Loader struct {
	image      atomic.Pointer[image.MetadataImage]
	policy     UnknownPolicy
	publishers []Publisher
	onSkip     func(*ReplayError)

	detector detector
	batches  recordbatch.Decoder
	records  record.Decoder
	open     *delta.Delta // records that have not been published yet
	inTxn    bool         // whether open is inside a transaction
	replayed int          // number of data records in open

	unknownTags int // number of unknown tags seen in snapshots

	// confluent is set once the log finalizes image.ConfluentVersionFeature. Confluent Server may write record types
	// that Apache Kafka does not have.
	confluent bool
}

// Options configure a Loader.
type Options struct {
	Unknown UnknownPolicy
	// OnSkip, if not nil, is called for each skipped record.
	OnSkip func(*ReplayError)
	// Publishers are called in this order.
	Publishers []Publisher
}

// New returns a loader that continues from base, which may be image.Empty().
func New(base *image.MetadataImage, o Options) *Loader {
	l := &Loader{policy: o.Unknown, publishers: o.Publishers, onSkip: o.OnSkip}
	l.records.BorrowStrings() // a delta does not retain records
	l.confluent = base.Features().Level(image.ConfluentVersionFeature) > 0
	l.image.Store(base)
	return l
}

// Image returns the latest published image.
func (l *Loader) Image() *image.MetadataImage { return l.image.Load() }

// InTransaction reports whether a transaction is open. Its records are not published until it ends.
func (l *Loader) InTransaction() bool { return l.inTxn }

// Append replays a committed batch and publishes the resulting image, unless a transaction remains open. It skips
// records that the image already contains, so a source may resume at the batch that contains the next offset.
//
// An error is either a *ReplayError or an error from package recordbatch. After an error, the last good image remains
// published and any open transaction is discarded, so the source must resume after the image's offset.
func (l *Loader) Append(b *recordbatch.Batch) error {
	at := image.Provenance{Offset: b.LastOffset(), Epoch: b.LeaderEpoch, AppendTime: b.MaxTimestamp}
	if at.Offset <= l.Image().Provenance().Offset {
		return nil
	}
	if !b.IsControl() {
		if err := l.replayBatch(b); err != nil {
			l.discard()
			return err
		}
	}
	if !l.inTxn {
		l.publish(at)
	}
	return nil
}

func (l *Loader) replayBatch(b *recordbatch.Batch) error {
	if err := l.batches.Start(b); err != nil {
		return err
	}
	applied := l.Image().Provenance().Offset
	var r recordbatch.Record
	for i := 0; l.batches.Next(&r); i++ {
		if r.Offset <= applied {
			continue // after a restart, the first batch may overlap the image
		}
		d := decode(&l.records, r.Value, b, r.Offset, i)
		err := d.err
		if err == nil {
			err = l.replay(d.message, b, r.Offset)
		}
		if err != nil {
			if err := l.skipOrFail(d.replayError(err)); err != nil {
				return err
			}
		}
	}
	return l.batches.Err()
}

// replay applies one record, or handles it as a transaction marker.
func (l *Loader) replay(m record.Message, b *recordbatch.Batch, offset kafka.Offset) error {
	switch m.(type) {
	case *record.BeginTransactionRecord:
		return l.begin(b, offset)
	case *record.EndTransactionRecord, *record.AbortTransactionRecord:
		if !l.inTxn {
			return fmt.Errorf("%w: %s outside a transaction", ErrTransaction, m.Type().RecordName())
		}
		if _, aborted := m.(*record.AbortTransactionRecord); aborted {
			l.discard() // begin already published everything before the transaction
		}
		l.inTxn = false
		return nil
	}
	if err := l.delta().ReplayAt(offset, m); err != nil {
		return err
	}
	l.noteReplayed(m)
	return nil
}

// noteReplayed counts a replayed record and detects whether Confluent Server writes the log.
func (l *Loader) noteReplayed(m record.Message) {
	l.replayed++
	if f, ok := m.(*record.FeatureLevelRecord); ok && f.Name == image.ConfluentVersionFeature {
		l.confluent = true
	}
}

// begin opens a transaction. It first publishes the preceding records, which must not wait for the transaction to end.
func (l *Loader) begin(b *recordbatch.Batch, offset kafka.Offset) error {
	if l.inTxn {
		return fmt.Errorf("%w: a transaction begins inside another transaction", ErrTransaction)
	}
	if l.replayed > 0 {
		l.publish(image.Provenance{Offset: offset - 1, Epoch: b.LeaderEpoch, AppendTime: b.MaxTimestamp})
	}
	l.inTxn = true
	return nil
}

// decoded is a record and its position, or the error from decoding it.
type decoded struct {
	message record.Message
	version int16
	offset  kafka.Offset
	epoch   kafka.Epoch
	index   int // index in the batch
	err     error
}

func decode(with *record.Decoder, frame []byte, b *recordbatch.Batch, offset kafka.Offset, index int) decoded {
	d := decoded{offset: offset, epoch: b.LeaderEpoch, index: index}
	d.message, d.version, d.err = with.Decode(frame)
	return d
}

// replayError wraps err with the record's type and position.
func (d *decoded) replayError(err error) *ReplayError {
	e := &ReplayError{Offset: d.offset, Epoch: d.epoch, Index: d.index, Type: "record", Version: -1, Err: err}
	if d.message != nil {
		e.Type, e.Version = d.message.Type().RecordName(), d.version
	}
	return e
}

// skipOrFail returns e unless the loader's policy allows the record to be skipped, in which case it reports the skipped
// record and returns nil. A misplaced transaction record is never skipped, because it would be unclear whether the
// following records belong to a transaction. Confluent Server's proprietary record types are always skipped: no
// kraftside version will support them, so the loader would otherwise stop permanently.
func (l *Loader) skipOrFail(e *ReplayError) error {
	unknownType := errors.Is(e, record.ErrUnknownType)
	e.Foreign = l.confluent && unknownType
	skip := e.Foreign || l.policy == Skip || l.policy == SkipUnknownTypes && unknownType
	if !skip || errors.Is(e, ErrTransaction) {
		return e
	}
	if l.onSkip != nil {
		l.onSkip(e)
	}
	return nil
}

func (l *Loader) delta() *delta.Delta {
	if l.open == nil {
		l.open = delta.New(l.Image())
	}
	return l.open
}

// Apply publishes the image that results from records that are not from the log, such as the difference between two
// polls. If snapshot is set, the records replace the image. After an error, the image is unchanged.
func (l *Loader) Apply(records []record.Message, snapshot bool, at image.Provenance) error {
	l.discard()
	if snapshot {
		l.open = delta.NewSnapshot(l.Image())
	}
	for _, m := range records {
		if err := l.delta().Replay(m); err != nil {
			l.discard()
			return fmt.Errorf("apply a %s: %w", m.Type().RecordName(), err)
		}
		l.noteReplayed(m)
	}
	l.publish(at)
	return nil
}

// Reset publishes the empty image. Call it when the log that the image was built from no longer exists.
func (l *Loader) Reset() {
	l.discard()
	l.open = delta.NewSnapshot(l.Image())
	l.open.ForgetProducerID()
	l.publish(image.Empty().Provenance())
}

// discard drops all unpublished records.
func (l *Loader) discard() { l.open, l.inTxn, l.replayed = nil, false, 0 }

// publish builds the new image and notifies the publishers.
func (l *Loader) publish(at image.Provenance) {
	d, records := l.delta(), l.replayed
	l.image.Store(d.Apply(at))
	l.detector.publish(l.Image())
	l.discard()
	m := Manifest{Provenance: at, Snapshot: d.IsSnapshot(), Records: records}
	for _, p := range l.publishers {
		p.OnMetadataUpdate(d, m)
	}
}

// UnknownTags returns the number of unrecognized tagged fields seen so far. They are omitted from the image.
func (l *Loader) UnknownTags() int { return l.records.UnknownTags() + l.unknownTags }
