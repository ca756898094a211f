package check

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/cli/imagediff"
	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// metadata replays the metadata log into an image, and compares the image with each snapshot on reaching the snapshot's
// end offset.
type metadata struct {
	log    *partition
	loader *loader.Loader
	at     place // location of the batch being replayed
	// pending are the snapshots that are still to be compared, by end offset.
	pending []*logfile.File
	failed  bool // a record could not be applied, so the image no longer matches the log
}

// newMetadata returns the replayer for the metadata log. It first verifies the snapshots that cannot be compared with
// the log. If the log does not start at offset 0, the replay starts from a snapshot.
func newMetadata(log *partition, snapshots, segments []*logfile.File) (replayer, error) {
	m := &metadata{log: log}
	m.loader = loader.New(image.Empty(),
		loader.Options{Unknown: loader.Skip, OnSkip: m.skipped, Publishers: []loader.Publisher{m}})
	start := kafka.UnknownOffset // base offset of the first segment
	if len(segments) > 0 {
		start = segments[0].Base
	}
	begun := start == 0
	for _, f := range snapshots {
		var err error
		switch {
		case f.EndOffset <= 0: // bootstrap snapshot, or no offset in the file name
			m.verifyAlone(f)
		case begun:
			m.pending = append(m.pending, f)
		case len(segments) == 0:
			err = m.load(m.loader, f)
		case f.EndOffset >= start && start > 0:
			begun = true
			err = m.load(m.loader, f)
		default:
			m.verifyAlone(f)
		}
		if err != nil {
			return nil, err
		}
	}
	if !begun && len(segments) > 0 {
		kind, text := Note, ""
		if log.Whole {
			kind, text = Damage, "; Kafka will not start with this directory"
		}
		log.report.note(kind, "", "the log starts at offset %d and no snapshot covers the earlier offsets, "+
			"so its records were decoded but not replayed%s", max(0, start), text)
		return &records{log: log}, nil
	}
	return m, nil
}

// load reads snapshot f into loader l, and reports any problems with the snapshot as findings.
func (m *metadata) load(l *loader.Loader, f *logfile.File) error {
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	m.at = place{file: f}
	next := kafka.Offset(0)
	err = l.LoadSnapshot(f.EndOffset, f.Epoch, 0, func() (recordbatch.Batch, error) {
		m.at.position = r.Position()
		b, err := r.Next()
		m.log.progress.Add(r.Position()-m.at.position, filepath.Base(f.Path))
		if err == nil {
			m.frame(f, &b, next)
			next = b.NextOffset()
			m.log.report.Batches++
			m.log.report.Records += int64(b.Count)
		}
		return b, err
	})
	var damage *logdir.CorruptError
	switch {
	case err == nil || errors.Is(err, io.EOF):
		return nil
	case errors.As(err, &damage):
		err = damage.Err
	case !isReplay(err):
		return err
	}
	m.log.report.add(m.at.finding(Damage, kafka.UnknownOffset, err.Error()))
	return nil
}

// isReplay reports whether err is due to an invalid record or batch, rather than an I/O error.
func isReplay(err error) bool {
	var refused *loader.ReplayError
	return errors.As(err, &refused) || errors.Is(err, recordbatch.ErrCorrupt) || errors.Is(err, recordbatch.ErrTooLarge)
}

// frame checks a snapshot batch: offsets must be consecutive from 0, and the epoch must match the snapshot's.
func (m *metadata) frame(f *logfile.File, b *recordbatch.Batch, next kafka.Offset) {
	if b.BaseOffset != next {
		m.log.report.add(m.at.finding(Damage, b.BaseOffset,
			fmt.Sprintf("found record %d where record %d was expected", b.BaseOffset, next)))
	}
	if f.Epoch >= 0 && b.LeaderEpoch != f.Epoch {
		m.log.report.add(m.at.finding(Damage, b.BaseOffset,
			fmt.Sprintf("the batch has leader epoch %d, but the snapshot's file name specifies epoch %d", b.LeaderEpoch,
				f.Epoch)))
	}
}

func (m *metadata) skipped(e *loader.ReplayError) {
	m.failed = true
	kind := Damage
	if errors.Is(e, record.ErrUnknownType) || errors.Is(e, record.ErrUnknownVersion) {
		kind = Unchecked // as is everything that depends on the record
	}
	m.log.report.add(m.at.finding(kind, e.Offset, e.Error()))
}

// batch implements replayer.
func (m *metadata) batch(b *recordbatch.Batch, at place) {
	m.at = at
	err := m.loader.Append(b)
	if err == nil {
		return
	}
	m.failed = true
	offset := b.BaseOffset
	if refused, ok := errors.AsType[*loader.ReplayError](err); ok {
		offset = refused.Offset
	}
	m.log.report.add(at.finding(Damage, offset, err.Error()))
}

// OnMetadataUpdate implements loader.Publisher. It compares the new image with any snapshots that end at its offset,
// and reports snapshots that end between two images as unchecked.
func (m *metadata) OnMetadataUpdate(d *delta.Delta, manifest loader.Manifest) {
	before := m.at
	for len(m.pending) > 0 && m.pending[0].EndOffset-1 <= manifest.Provenance.Offset {
		f := m.pending[0]
		m.pending = m.pending[1:]
		if f.EndOffset-1 == manifest.Provenance.Offset {
			m.compare(f, d.Image())
			continue
		}
		m.verifyAlone(f)
		m.log.report.note(Unchecked, f.Path, "the snapshot ends at offset %d, "+
			"in the middle of a batch or transaction, so it was not compared with the log", f.EndOffset-1)
	}
	m.at = before
}

// verifyAlone verifies a snapshot without comparing it with the log. It returns the snapshot's image, or nil if there
// were findings.
func (m *metadata) verifyAlone(f *logfile.File) *image.MetadataImage {
	findings := len(m.log.report.Findings)
	failed := m.failed
	l := loader.New(image.Empty(), loader.Options{Unknown: loader.Skip, OnSkip: m.skipped})
	if err := m.load(l, f); err != nil {
		m.log.report.note(Unchecked, f.Path, "%v", err)
	}
	m.failed = failed
	if len(m.log.report.Findings) > findings {
		return nil
	}
	return l.Image()
}

// compare reports the differences between a snapshot and the image replayed from the log.
func (m *metadata) compare(f *logfile.File, fromLog *image.MetadataImage) {
	snapshot := m.verifyAlone(f)
	switch {
	case snapshot == nil: // already reported
		return
	case m.failed:
		m.log.report.note(Unchecked, f.Path,
			"the snapshot was not compared with the log, because some log records could not be applied")
		return
	case !snapshot.Equal(fromLog):
		fromLog = roundTrip(fromLog)
	}
	var serious []imagediff.Change
	left := 0
	for _, c := range imagediff.Images(fromLog, snapshot) {
		if isBenign(&c, snapshot) {
			left++
			continue
		}
		serious = append(serious, c)
	}
	if left > 0 {
		m.log.report.note(Note, f.Path, "the snapshot and the log differ in %s present in only one of them; "+
			"this is allowed, because Kafka 4.2 and later omit unknown config names", humanize.Count(left, "config"))
	}
	if len(serious) == 0 {
		m.log.report.SnapshotsEqual++
		return
	}
	var first []string
	for _, c := range serious[:min(len(serious), 3)] {
		first = append(first, c.Summary)
	}
	m.log.report.note(Damage, f.Path,
		"the snapshot does not match the log at offset %d; %s (log -> snapshot), starting with: %s",
		f.EndOffset-1, humanize.Count(len(serious), "difference"), strings.Join(first, "; "))
}

// roundTrip returns m after a round trip through a snapshot, which loses whatever an older metadata.version cannot
// represent.
func roundTrip(m *image.MetadataImage) *image.MetadataImage {
	d := delta.New(image.Empty())
	if err := m.Write(func(r record.Message, _ int16) error { return d.Replay(r) }); err != nil {
		return m // let the difference be reported
	}
	return d.Apply(m.Provenance())
}

// isBenign reports whether c, a difference between a snapshot and the replayed log, is a config difference that does
// not indicate corruption. There are two such cases. Kafka 4.2 and later drop unknown configs. Also, the configs of a
// topic that was created and immediately deleted may or may not remain, depending on how the log was read.
func isBenign(c *imagediff.Change, snapshot *image.MetadataImage) bool {
	if c.Part != imagediff.Configs {
		return false
	}
	if c.Action == imagediff.Removed {
		return true
	}
	_, exists := snapshot.Topics().ByName(c.Resource)
	return c.Action == imagediff.Added && !exists
}

// end implements replayer.
func (m *metadata) end() {
	for _, f := range m.pending {
		if !m.log.broken {
			m.log.report.note(Note, f.Path, "the log ends before offset %d, so the snapshot was not compared with it",
				f.EndOffset-1)
		}
		m.verifyAlone(f)
	}
	if m.loader.InTransaction() {
		m.log.report.note(Note, "",
			"a transaction is still open at the end of the log, so its records have not taken effect")
	}
	if n := m.loader.UnknownTags(); n > 0 {
		m.log.report.note(Note, "", "skipped %s", humanize.Count(n, "unknown tagged field"))
	}
	if m.log.broken || m.failed {
		return
	}
	now := m.loader.Image()
	m.log.report.Image = &Image{
		Brokers: now.Cluster().NumBrokers(), Topics: now.Topics().NumTopics(), Partitions: now.Topics().NumPartitions(),
	}
}
