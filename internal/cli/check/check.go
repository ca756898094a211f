package check

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
)

// Run verifies the files and directories in paths (see logfile.Find), showing progress on out. It returns an error only
// if they cannot be found or read. Problems with their contents go in the report.
func Run(out *display.Output, paths []string, log logfile.Log) (*Report, error) {
	partitions, err := logfile.Find(paths, log)
	if err != nil {
		return nil, err
	}
	progress := logfile.NewProgress(out, partitions...)
	defer progress.Clear()
	report := &Report{}
	for _, p := range partitions {
		l, err := checkPartition(p, progress)
		if err != nil {
			return nil, err
		}
		report.Logs = append(report.Logs, l)
	}
	report.computeResult()
	return report, nil
}

// replayer consumes the batches of a log for as long as the log is intact.
type replayer interface {
	// batch processes the next batch.
	batch(b *recordbatch.Batch, at place)
	// end is called after the last batch.
	end()
}

// place is the location of a record batch in a log file.
type place struct {
	file     *logfile.File
	position int64
}

// finding returns a finding for the batch at p, or for one of its records.
func (p place) finding(kind Kind, offset kafka.Offset, summary string) Finding {
	f := Finding{Kind: kind, File: p.file.Path, Position: &p.position, Summary: summary}
	if offset >= 0 {
		f.Offset = &offset
	}
	return f
}

// partition holds the state that is kept while one partition's log is being checked.
type partition struct {
	*logfile.Partition
	report   *LogReport
	progress *display.Progress
	replayer replayer

	// compacted is true if gaps in the offsets are allowed.
	compacted bool
	// next is the next expected offset, or kafka.UnknownOffset. epoch is the leader epoch of the previous batch.
	next  kafka.Offset
	epoch kafka.Epoch
	// broken is true if earlier records are missing. Replaying the later ones would then
	// prove nothing.
	broken bool
}

func checkPartition(p *logfile.Partition, progress *display.Progress) (*LogReport, error) {
	report := &LogReport{
		Path: p.Dir, Log: p.Log, Result: OK, StartOffset: kafka.UnknownOffset, EndOffset: kafka.UnknownOffset,
		Findings: []Finding{},
	}
	if p.Number != logfile.Unknown {
		report.Partition = &p.Number
	}
	c := &partition{
		Partition: p, report: report, progress: progress, compacted: p.Log != logfile.Metadata,
		next: kafka.UnknownOffset, epoch: kafka.UnknownEpoch,
	}
	var snapshots, segments []*logfile.File
	for _, f := range p.Files {
		report.Bytes += f.Size
		if f.Snapshot {
			snapshots = append(snapshots, f)
		} else {
			segments = append(segments, f)
		}
	}
	report.Snapshots, report.Segments = len(snapshots), len(segments)
	if err := c.begin(snapshots, segments); err != nil {
		return nil, err
	}
	for _, f := range segments {
		if err := c.segment(f); err != nil {
			return nil, err
		}
	}
	c.replayer.end()
	return report, nil
}

// begin selects the replayer for the log.
func (c *partition) begin(snapshots, segments []*logfile.File) (err error) {
	switch c.Log {
	case logfile.Metadata:
		c.replayer, err = newMetadata(c, snapshots, segments)
	case logfile.Offsets:
		c.replayer = newGroups(c)
	default:
		c.replayer = &records{log: c}
	}
	return err
}

// segment checks one log segment. It returns an error only if I/O fails.
func (c *partition) segment(f *logfile.File) error {
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	c.enter(f)
	for {
		at := place{file: f, position: r.Position()}
		b, err := r.Next()
		c.progress.Add(r.Position()-at.position, filepath.Base(f.Path))
		var damage *logdir.CorruptError
		switch {
		case errors.Is(err, io.EOF):
			c.unfinished(r.Unfinished())
			return nil
		case errors.As(err, &damage):
			c.report.add(at.finding(Damage, damage.Offset, damage.Err.Error()))
			c.markGap()
			return nil
		case err != nil:
			return err
		}
		c.frame(&b, at)
		c.report.Batches++
		c.report.Records += int64(b.Count)
		if !c.broken {
			c.replayer.batch(&b, at)
		}
	}
}

// unfinished adds a note if the newest segment ends in a partial batch.
func (c *partition) unfinished(err error) {
	if at, ok := errors.AsType[*logdir.CorruptError](err); ok {
		where := place{file: &logfile.File{Path: at.Path}, position: at.Position}
		c.report.add(where.finding(Note, at.Offset,
			at.Err.Error()+"; this is normal for the active segment while Kafka is writing to it"))
	}
}

// markGap notes that records are missing from the log at the current position. This ends the replay, unless the log is
// compacted and gaps are therefore expected.
func (c *partition) markGap() {
	c.next = kafka.UnknownOffset
	if !c.broken && !c.compacted {
		c.report.note(Unchecked, "", "records after the corruption were not replayed")
	}
	c.broken = c.broken || !c.compacted
}

// enter checks that segment f starts at the offset where the previous segment ended. In a compacted log, f may start at
// a later offset.
func (c *partition) enter(f *logfile.File) {
	switch {
	case f.Base < 0 || c.next < 0 || f.Base == c.next:
	case f.Base < c.next:
		c.report.note(Damage, f.Path,
			"the segment starts at offset %d, which overlaps the previous segment (last offset %d)", f.Base, c.next-1)
	case !c.compacted:
		c.report.note(Damage, f.Path, "offsets %d to %d are missing before this point", c.next, f.Base-1)
		c.markGap()
	}
	if c.next < 0 || c.compacted {
		c.next = max(c.next, f.Base)
	}
}

// frame checks a batch's offsets and leader epoch against the previous batch.
func (c *partition) frame(b *recordbatch.Batch, at place) {
	damage := func(format string, args ...any) {
		c.report.add(at.finding(Damage, b.BaseOffset, fmt.Sprintf(format, args...)))
	}
	switch {
	case c.next < 0:
	case b.BaseOffset < c.next && c.report.StartOffset < 0:
		damage("the batch starts at offset %d, below the base offset in the segment name", b.BaseOffset)
	case b.BaseOffset < c.next:
		damage("offsets go backward from %d to %d", c.next-1, b.BaseOffset)
	case b.BaseOffset > c.next && !c.compacted:
		damage("offsets %d to %d are missing before this point", c.next, b.BaseOffset-1)
		c.markGap()
	}
	if b.LeaderEpoch < c.epoch {
		damage("the leader epoch goes backward from %d to %d", c.epoch, b.LeaderEpoch)
	}
	if span := int64(b.LastOffsetDelta) + 1; !c.compacted && int64(b.Count) != span {
		damage("the batch has %d records for %d offsets, but the metadata log is never compacted", b.Count, span)
	}
	if c.report.StartOffset < 0 {
		c.report.StartOffset = b.BaseOffset
	}
	c.next, c.epoch = b.NextOffset(), max(c.epoch, b.LeaderEpoch)
	c.report.EndOffset = c.next
}
