// Package dump prints the records of Kafka's internal logs and metadata snapshots, either as text or as JSON that
// matches Kafka's DumpLogSegments field for field.
//
// By default it hides secrets: SCRAM keys, sensitive config values, and the raw bytes of records that might contain
// them. It uses as much memory as a recordbatch.Reader, regardless of file size.
package dump

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// Options selects what to print.
type Options struct {
	// Log identifies the log for files whose path does not, and selects one log from a log directory.
	Log logfile.Log
	// ShowSecrets disables redaction.
	ShowSecrets bool
	// From and To are the first and last offsets to print. To is kafka.UnknownOffset for no limit. Snapshots have no
	// log offsets, so they are skipped if either limit is set.
	From, To kafka.Offset
}

// Run prints the records of the files and directories in paths (see logfile.Find). For a corrupt file, it prints the
// readable part and continues with the next file, then returns an error with the code cli.Corrupt. Notes go to out.Err.
func Run(out *display.Output, paths []string, o Options) error {
	partitions, err := logfile.Find(paths, o.Log)
	if err != nil {
		return err
	}
	d := &dumper{Options: o, out: out, w: bufio.NewWriterSize(out.Out, 1<<16), form: newForm(out)}
	if !out.Terminal { // on a terminal, the scrolling records already show progress
		d.progress = logfile.NewProgress(out, partitions...)
	}
	err = d.all(partitions)
	d.progress.Clear()
	if flushed := d.w.Flush(); err == nil {
		err = flushed
	}
	if err != nil {
		return err
	}
	return d.finish()
}

// form is an output format for records.
type form interface {
	appendEntry(b []byte, f *source, e *entry) []byte
}

func newForm(out *display.Output) form {
	switch out.Format {
	case display.JSONFormat:
		return jsonForm{}
	case display.YAMLFormat:
		return &yamlForm{}
	}
	return textForm{display.NewText(out)}
}

// source is the file being printed.
type source struct {
	partition *logfile.Partition
	file      *logfile.File
	several   bool // other partitions of the log are printed too
}

type dumper struct {
	Options
	out      *display.Output
	w        *bufio.Writer
	form     form
	progress *display.Progress
	batches  recordbatch.Decoder
	line     []byte
	files    int

	damage  []error
	failed  tally // corrupt records
	unknown tally // records that are too new
}

// tally counts the records of one kind and remembers the location of the first.
type tally struct {
	count int64
	first string // location of the first record
}

func (t *tally) add(f *source, e *entry) {
	if t.count++; t.count == 1 {
		t.first = fmt.Sprintf("%s of %s", place(f.file, e), f.file.Path)
	}
}

func place(f *logfile.File, e *entry) string {
	if f.Snapshot {
		return fmt.Sprintf("record %d", e.offset)
	}
	return fmt.Sprintf("offset %d", e.offset)
}

func (d *dumper) all(partitions []*logfile.Partition) error {
	logs := make(map[logfile.Log]int)
	for _, p := range partitions {
		logs[p.Log]++
	}
	for _, p := range partitions {
		if err := d.partition(p, logs[p.Log] > 1); err != nil {
			return err
		}
	}
	return nil
}

// partition prints the files of a partition. several is true if other partitions of the log are printed too. Corruption
// errors are collected in d rather than returned.
func (d *dumper) partition(p *logfile.Partition, several bool) error {
	dec := &decoder{log: p.Log, secrets: wire.Secrets(d.ShowSecrets)}
	for i, f := range p.Files {
		if d.skips(p.Files, i) {
			d.progress.Add(f.Size, filepath.Base(f.Path))
			continue
		}
		err := d.file(&source{p, f, several}, dec)
		var damage *logdir.CorruptError
		// A corrupt file does not prevent the others from being printed.
		switch {
		case errors.As(err, &damage):
			d.damage = append(d.damage, fmt.Errorf("%w; the records before it were printed", damage))
		case err != nil:
			return err
		}
	}
	return nil
}

// skips reports whether files[i] can be skipped because it lies entirely outside the offset range From to To. It
// decides from the base offsets of that file and the next file. A snapshot is skipped whenever a range is set.
func (d *dumper) skips(files []*logfile.File, i int) bool {
	f := files[i]
	if f.Snapshot {
		return d.From > 0 || d.To >= 0
	}
	if d.To >= 0 && f.Base > d.To {
		return true
	}
	// A segment ends where the next one begins.
	return f.Base >= 0 && i+1 < len(files) && files[i+1].Base <= d.From
}

func (d *dumper) file(s *source, dec *decoder) error {
	r, err := s.file.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	if err := d.heading(s); err != nil {
		return err
	}
	for at := int64(0); ; at = r.Position() {
		b, err := r.Next()
		d.progress.Add(r.Position()-at, filepath.Base(s.file.Path))
		if err == io.EOF {
			d.note(r.Unfinished())
			return nil
		}
		if err != nil {
			return err
		}
		if !s.file.Snapshot && b.LastOffset() < d.From {
			continue
		}
		if !s.file.Snapshot && d.To >= 0 && b.BaseOffset > d.To {
			return nil
		}
		if err := d.batch(s, dec, &b, at); err != nil {
			return err
		}
	}
}

// batch prints the records of the batch at the given byte position.
func (d *dumper) batch(s *source, dec *decoder, b *recordbatch.Batch, position int64) error {
	damage := func(err error) error {
		return &logdir.CorruptError{Path: s.file.Path, Position: position, Offset: b.BaseOffset, Err: err}
	}
	if err := d.batches.Start(b); err != nil {
		return damage(err)
	}
	var r recordbatch.Record
	var e entry
	for d.batches.Next(&r) {
		// A batch can begin before From, or end after To.
		if !s.file.Snapshot && (r.Offset < d.From || d.To >= 0 && r.Offset > d.To) {
			continue
		}
		dec.decode(&b.Header, &r, &e)
		switch {
		case e.err != nil && e.unknown():
			d.unknown.add(s, &e)
		case e.err != nil:
			d.failed.add(s, &e)
		}
		d.line = d.form.appendEntry(d.line[:0], s, &e)
		if _, err := d.w.Write(d.line); err != nil {
			return err
		}
	}
	if err := d.batches.Err(); err != nil {
		return damage(err)
	}
	return nil
}

// heading prints a heading for the file, in text output only.
func (d *dumper) heading(s *source) error {
	t, ok := d.form.(textForm)
	if !ok {
		return nil
	}
	t.Reset()
	if d.files++; d.files > 1 {
		t.Printf("\n")
	}
	t.Printf("%s   %s\n", t.Bold(humanize.Escape(s.file.Path)), describe(s))
	_, err := d.w.Write(t.Bytes())
	return err
}

func describe(s *source) string {
	f := s.file
	switch {
	case f.Bootstrap():
		return "bootstrap metadata, written when the storage was formatted"
	case f.Snapshot && f.EndOffset >= 0:
		return fmt.Sprintf("snapshot of the %s log up to offset %d, epoch %d", s.partition.Log, f.EndOffset-1, f.Epoch)
	case f.Snapshot:
		return fmt.Sprintf("snapshot of the %s log", s.partition.Log)
	}
	return fmt.Sprintf("segment of the %s log", s.partition.Log)
}

// note prints a note about a partial batch at the end of the newest segment, if err is not nil.
func (d *dumper) note(err error) {
	if err != nil {
		d.progress.Clear()
		fmt.Fprintf(d.out.Err,
			"kraftside: note: %s; this is normal for the active segment while Kafka is writing to it\n",
			humanize.Escape(err.Error()))
	}
}

// finish prints the final notes, and returns an error if there was any corruption.
func (d *dumper) finish() error {
	if d.unknown.count > 0 {
		fmt.Fprintf(d.out.Err, "kraftside: note: %s a type or version unknown to Kafka 4.0 to 4.4, starting at %s; "+
			"try a newer kraftside version\n",
			humanize.Plural(d.unknown.count, "record has", "records have"), humanize.Escape(d.unknown.first))
	}
	if d.failed.count > 0 {
		d.damage = append(d.damage, fmt.Errorf(
			"%s could not be decoded, starting at %s; all other records were printed",
			humanize.Count(d.failed.count, "record"), d.failed.first))
	}
	if len(d.damage) == 0 {
		return nil
	}
	return &cli.Error{Code: cli.Corrupt, Err: errors.Join(d.damage...)}
}
