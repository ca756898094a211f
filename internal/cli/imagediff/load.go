package imagediff

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// State is a metadata image and its source.
type State struct {
	// Path is the file or directory, as the user specified it.
	Path  string
	Image *image.MetadataImage
	// Voters is the quorum's voter set, which is not part of the image.
	Voters metadatalog.VoterSet
	// Committed is true if a snapshot covers all replayed records, which proves that they were committed. Otherwise, a
	// later leader may have truncated the last ones.
	Committed bool
	// InTransaction is true if a transaction was open at the offset. Image is then the state before the transaction.
	InTransaction bool
}

// Load returns the state that argument specifies. The argument is a snapshot FILE, a metadata log DIR (the state at the
// end of the log), or DIR@OFFSET (the state after the record at OFFSET). Load shows progress on out. Its errors carry
// exit codes from package cli.
func Load(out *display.Output, argument string) (*State, error) {
	path, offset, err := parse(argument)
	if err != nil {
		return nil, err
	}
	found, err := logfile.Find([]string{path}, logfile.Metadata)
	if err != nil {
		return nil, err
	}
	p, first := found[0], found[0].Files[0]
	progress := logfile.NewProgress(out, p)
	defer progress.Clear()
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case p.Log != logfile.Metadata:
		return nil, cli.Errorf(cli.BadUsage,
			"%s is not part of the metadata log; specify a snapshot, or a directory such as __cluster_metadata-0", path)
	case info.IsDir():
		return loadDir(path, p, offset, progress)
	case !first.Snapshot:
		return nil, cli.Errorf(cli.BadUsage, "%s is a single segment, which does not hold a complete state; "+
			"specify its directory, optionally with @OFFSET for an earlier state", path)
	case offset != kafka.UnknownOffset:
		return nil, cli.Errorf(cli.BadUsage,
			"%s is a snapshot, which has a fixed offset; remove @%d, or specify its directory", path, offset)
	}
	l := newReplay()
	if err := l.loadSnapshot(first, progress); err != nil {
		return nil, err
	}
	return &State{Path: path, Image: l.Image(), Voters: l.voters, Committed: !first.Bootstrap()}, nil
}

// parse splits argument into a path and an offset, unless the whole argument is an existing path.
func parse(argument string) (path string, offset kafka.Offset, err error) {
	if _, err := os.Stat(argument); err == nil {
		return argument, kafka.UnknownOffset, nil
	}
	at := strings.LastIndexByte(argument, '@')
	if at < 0 {
		return argument, kafka.UnknownOffset, nil // reading it will report that it does not exist
	}
	n, err := strconv.ParseUint(argument[at+1:], 10, 63)
	if err != nil {
		return "", 0, cli.Errorf(cli.BadUsage, "%s: invalid offset %s; expected DIR@OFFSET", argument,
			humanize.Name(argument[at+1:]))
	}
	return argument[:at], kafka.Offset(n), nil
}

// replay builds a metadata image from log batches, and tracks the quorum's voter set.
type replay struct {
	*loader.Loader
	voters metadatalog.VoterSet
}

func newReplay() *replay {
	return &replay{loader.New(image.Empty(), loader.Options{}), metadatalog.NoVoters()}
}

// follow applies a batch's control records to the voter set. Records from newer Kafka versions are ignored.
func (l *replay) follow(b *recordbatch.Batch) {
	if voters, err := l.voters.After(b); err == nil {
		l.voters = voters
	}
}

func (l *replay) loadSnapshot(f *logfile.File, progress *display.Progress) error {
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	// The first batch holds the snapshot's timestamp.
	first, err := r.Next()
	if err != nil {
		return withExitCode(err)
	}
	l.follow(&first)
	pending := true
	next := func() (recordbatch.Batch, error) {
		if pending {
			pending = false
			return first, nil
		}
		b, err := r.Next()
		progress.Add(int64(b.Size), filepath.Base(f.Path))
		return b, err
	}
	err = l.LoadSnapshot(f.EndOffset, f.Epoch, r.LogTime(), next)
	var damage *logdir.CorruptError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &damage): // already includes the file name
		return withExitCode(damage)
	}
	return withExitCode(fmt.Errorf("%s: %w", f.Path, err))
}

// loadDir replays a directory up to offset, or to its end. It loads the newest snapshot that does not go past the
// offset, then the segments.
func loadDir(path string, p *logfile.Partition, offset kafka.Offset, progress *display.Progress) (*State, error) {
	last := offset
	if last == kafka.UnknownOffset {
		last = math.MaxInt64
	}
	l := newReplay()
	// Snapshots contain only committed records, so the log is committed up to the end of the newest one. Nothing else
	// in the directory shows what is committed.
	var newest kafka.Offset // end offset of the newest snapshot
	var from *logfile.File
	for _, f := range p.Files {
		if f.Snapshot && !f.Bootstrap() {
			newest = f.EndOffset
			if f.EndOffset-1 <= last {
				from = f
			}
		}
	}
	start, epoch := kafka.Offset(0), kafka.UnknownEpoch
	if from != nil {
		if err := l.loadSnapshot(from, progress); err != nil {
			return nil, err
		}
		start, epoch = from.EndOffset, from.Epoch
	}
	f := logdir.Follow(p.Dir, start, epoch, logdir.Options{Static: true})
	defer f.Close()
	end, err := l.read(f, p.Dir, last, progress)
	if err == nil && offset != kafka.UnknownOffset && end <= offset {
		err = cli.Errorf(cli.NotFound, "%s has no offset %d: the log ends at offset %d", path, offset, end-1)
	}
	if err != nil {
		return nil, err
	}
	m := l.Image()
	return &State{Path: path, Image: m, Voters: l.voters, Committed: m.Provenance().Offset < newest,
		InTransaction: l.InTransaction()}, nil
}

// read replays the log up to and including offset last, and returns the offset after the last batch read.
func (l *replay) read(
	f *logdir.Follower, dir string, last kafka.Offset, progress *display.Progress,
) (end kafka.Offset, err error) {
	end = f.Offset()
	for end <= last {
		b, err := f.Next(math.MaxInt64)
		if errors.Is(err, logdir.ErrWait) {
			return end, nil
		}
		if err != nil {
			return end, withExitCode(err)
		}
		progress.Add(int64(b.Size), filepath.Base(dir))
		end = b.NextOffset()
		if end > last+1 && last < math.MaxInt64 {
			if b, err = cut(&b, last); err != nil {
				return end, withExitCode(err)
			}
		}
		if err := l.Append(&b); err != nil {
			return end, withExitCode(fmt.Errorf("%s: %w", dir, err))
		}
		l.follow(&b)
	}
	return end, nil
}

// cut returns a copy of b truncated after the offset last, which must be within b.
func cut(b *recordbatch.Batch, last kafka.Offset) (recordbatch.Batch, error) {
	var d recordbatch.Decoder
	if err := d.Start(b); err != nil {
		return recordbatch.Batch{}, err
	}
	var kept []recordbatch.Record
	for r := (recordbatch.Record{}); d.Next(&r) && r.Offset <= last; {
		kept = append(kept, r)
	}
	if err := d.Err(); err != nil {
		return recordbatch.Batch{}, err
	}
	h := b.Header
	h.Attributes &= recordbatch.Control
	h.LastOffsetDelta = int32(last - b.BaseOffset)
	if len(kept) > 0 {
		h.MaxTimestamp = kept[len(kept)-1].Timestamp
	}
	bytes, err := recordbatch.Append(nil, h, kept)
	if err != nil {
		return recordbatch.Batch{}, err
	}
	part, _, err := recordbatch.Split(bytes)
	return part, err
}

// withExitCode attaches an exit code to a read or replay error.
func withExitCode(err error) error {
	var passed *logdir.LogStartError
	var unreadable *logdir.PermissionError
	switch {
	case errors.As(err, &passed):
		return cli.Errorf(cli.NotFound, "%w; specify an offset covered by a snapshot and the segments that follow it",
			err)
	case errors.Is(err, record.ErrUnknownType), errors.Is(err, record.ErrUnknownVersion):
		return cli.Errorf(cli.Failed, "%w; a newer kraftside version may support it", err)
	case errors.As(err, &unreadable), errors.As(err, new(*os.PathError)):
		return err
	}
	return cli.Errorf(cli.Corrupt, "%w", err)
}
