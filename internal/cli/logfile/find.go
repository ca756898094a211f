// Package logfile resolves command-line paths to the files of Kafka's internal logs, identifies each file, and reads
// its batches.
//
// A log is identified by its directory name or, failing that, by its contents. Corruption is reported as a
// *logdir.CorruptError with a position. A truncated batch at the end of the newest segment is not corruption, because
// Kafka may still be writing it: see Reader.Unfinished.
package logfile

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// Log identifies one of Kafka's internal logs. Its value appears in output.
type Log string

// These are the Kafka internal logs that kraftside can read.
const (
	Metadata     Log = "metadata"     // __cluster_metadata
	Offsets      Log = "offsets"      // __consumer_offsets
	Transactions Log = "transactions" // __transaction_state
	Shares       Log = "share"        // __share_group_state
)

var topics = []struct {
	name string
	log  Log
}{
	{kafka.MetadataTopic, Metadata},
	{kafka.OffsetsTopic, Offsets},
	{"__transaction_state", Transactions},
	{"__share_group_state", Shares},
}

// Logs returns the names of the supported internal logs.
func Logs() []string {
	var names []string
	for _, t := range topics {
		names = append(names, string(t.log))
	}
	return names
}

// ParseLog parses a log name. The empty string means unspecified.
func ParseLog(s string) (Log, error) {
	s = strings.ToLower(s)
	if s != "" && !slices.Contains(Logs(), s) {
		return "", cli.Errorf(cli.BadUsage, "unknown log %s; expected %s%s", humanize.Name(s), humanize.Or(Logs()),
			cli.DidYouMean(s, Logs()))
	}
	return Log(s), nil
}

// Unknown is the partition number used for a directory whose name does not contain a partition number.
const Unknown int32 = -1

// Partition is a partition directory and the files selected from it.
type Partition struct {
	Dir    string
	Log    Log
	Number int32 // or Unknown
	// Files holds the snapshots sorted by end offset, followed by the segments sorted by base offset.
	Files []*File
	// Whole is true if the whole directory was selected, so that Files is complete.
	Whole bool
}

// NewProgress returns a progress indicator sized for reading all files of the partitions.
func NewProgress(out *display.Output, partitions ...*Partition) *display.Progress {
	total := int64(0)
	for _, p := range partitions {
		for _, f := range p.Files {
			total += f.Size
		}
	}
	return out.NewProgress(total)
}

// Name returns the partition's name as TOPIC-N, or its directory path if the partition is unknown.
func (p *Partition) Name() string {
	if p.Number == Unknown {
		return p.Dir
	}
	return filepath.Base(absolute(p.Dir))
}

// File is a segment or a snapshot.
type File struct {
	Path     string
	Snapshot bool
	// Base is parsed from a segment's file name, and EndOffset and Epoch from a snapshot's. Each is -1 if the name does
	// not contain it.
	Base      kafka.Offset
	EndOffset kafka.Offset
	Epoch     kafka.Epoch
	// Newest is true if the directory has no later segment.
	Newest bool
	Size   int64
}

// Bootstrap reports whether the file is the snapshot written when the directory was formatted. It holds the records
// that the first leader proposes, which are not committed.
func (f *File) Bootstrap() bool { return f.Snapshot && f.EndOffset == 0 }

// Find resolves paths to partitions and files. Each path is a file, a partition directory, any other directory of
// segments or snapshots, or a log directory. If log is not empty, every path is assumed to belong to that log unless
// its name identifies another log, and only that log's partitions are taken from a log directory.
func Find(paths []string, log Log) ([]*Partition, error) {
	var s search
	for _, path := range paths {
		if err := s.add(path, log); err != nil {
			return nil, err
		}
	}
	for _, p := range s.found {
		slices.SortStableFunc(p.Files, compareFiles)
		p.Files = slices.CompactFunc(p.Files, func(a, b *File) bool { return a.Path == b.Path })
	}
	return s.found, nil
}

func compareFiles(a, b *File) int {
	if a.Snapshot != b.Snapshot {
		if a.Snapshot {
			return -1
		}
		return 1
	}
	return cmp.Or(cmp.Compare(a.EndOffset, b.EndOffset), cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Base, b.Base))
}

type search struct{ found []*Partition }

// partition returns the partition for dir, adding it if it is new.
func (s *search) partition(dir string, log Log, number int32) *Partition {
	for _, p := range s.found {
		if p.Dir == dir && p.Log == log {
			return p
		}
	}
	p := &Partition{Dir: dir, Log: log, Number: number}
	s.found = append(s.found, p)
	return p
}

func (s *search) add(path string, log Log) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return cli.Errorf(cli.NotFound, "open %s: no such file or directory", path)
	case err != nil:
		return err
	case info.IsDir():
		return s.addDir(filepath.Clean(path), log)
	}
	return s.addFile(filepath.Clean(path), info.Size(), log)
}

func (s *search) addDir(dir string, log Log) error {
	files, err := list(dir)
	if err != nil {
		return err
	}
	if named, number, ok := parseDirName(dir); ok {
		if len(files) == 0 {
			return cli.Errorf(cli.NotFound, "read %s: no segments or snapshots found", dir)
		}
		s.addAll(s.partition(dir, named, number), files)
		return nil
	}
	if len(files) == 0 {
		return s.addPartitions(dir, log)
	}
	if log == "" {
		if log, err = detectLog(files); err != nil {
			return err
		}
	}
	s.addAll(s.partition(dir, log, Unknown), files)
	return nil
}

func (s *search) addAll(p *Partition, files []*File) {
	p.Files, p.Whole = append(p.Files, files...), true
}

// addPartitions adds the internal topics' partitions from a log directory.
func (s *search) addPartitions(dir string, log Log) error {
	before := len(s.found)
	for _, t := range topics {
		if log != "" && log != t.log {
			continue
		}
		dirs, err := logdir.Partitions(dir, t.name)
		if err != nil {
			return err
		}
		for _, number := range sortedKeys(dirs) {
			files, err := list(dirs[number])
			if err != nil {
				return err
			}
			if len(files) > 0 {
				s.addAll(s.partition(dirs[number], t.log, number), files)
			}
		}
	}
	if len(s.found) == before {
		if meta, err := logdir.ReadMeta(dir); log == Metadata && err == nil && meta.FromZooKeeper {
			return cli.Errorf(cli.NotFound, "read %s: %w; --offsets-dir alone is enough to read the groups",
				dir, logdir.ErrZooKeeper)
		}
		return cli.Errorf(cli.NotFound, "read %s: found no segments, snapshots or partitions of %s; "+
			"specify a directory from Kafka's log.dirs, or one of its subdirectories",
			dir, wanted(log))
	}
	return nil
}

func wanted(log Log) string {
	var names []string
	for _, t := range topics {
		if log == "" || log == t.log {
			names = append(names, t.name)
		}
	}
	return humanize.Or(names)
}

func sortedKeys(m map[int32]string) []int32 {
	keys := make([]int32, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

func (s *search) addFile(path string, size int64, log Log) error {
	f := newFile(path, size)
	f.Newest = newest(f)
	dir := filepath.Dir(path)
	named, number, ok := parseDirName(dir)
	switch {
	case ok:
		log = named
	case f.Snapshot:
		log = Metadata
	case log == "":
		var err error
		if log, err = detectLog([]*File{f}); err != nil {
			return err
		}
	}
	p := s.partition(dir, log, number)
	p.Files = append(p.Files, f)
	return nil
}

// parseDirName parses the name of a partition directory.
func parseDirName(dir string) (Log, int32, bool) {
	base := filepath.Base(absolute(dir))
	for _, t := range topics {
		if digits, ok := strings.CutPrefix(base, t.name+"-"); ok {
			n, err := strconv.ParseInt(digits, 10, 32)
			return t.log, int32(n), err == nil && n >= 0
		}
	}
	return "", Unknown, false
}

// absolute resolves dir, so that "." and ".." have a usable base name. On failure it returns dir unchanged.
func absolute(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		return abs
	}
	return dir
}

// newFile returns a File that is classified by its name. A file whose name contains ".checkpoint" is a snapshot, and
// any other file is a segment, so that renamed copies and files that Kafka has marked for deletion can be read.
func newFile(path string, size int64) *File {
	f := &File{Path: path, Base: kafka.UnknownOffset, EndOffset: kafka.UnknownOffset, Epoch: kafka.UnknownEpoch,
		Size: size, Newest: true}
	name := strings.TrimSuffix(filepath.Base(path), ".deleted")
	f.Snapshot = strings.Contains(name, ".checkpoint")
	if base, ok := logdir.ParseSegmentName(name); ok {
		f.Base = base
	}
	if end, epoch, ok := logdir.ParseSnapshotName(name); ok {
		f.EndOffset, f.Epoch = end, epoch
	}
	return f
}

// newest reports whether f is the last segment in its directory. It returns true if that cannot be determined.
func newest(f *File) bool {
	l, err := logdir.List(filepath.Dir(f.Path))
	if err != nil || len(l.Segments) == 0 {
		return true
	}
	return f.Base < 0 || f.Base >= l.Segments[len(l.Segments)-1].Base
}

// list returns the segments and snapshots in dir, including the bootstrap snapshot.
func list(dir string) (files []*File, err error) {
	l, err := logdir.List(dir)
	if err != nil {
		return nil, err
	}
	paths := []string{filepath.Join(dir, "00000000000000000000-0000000000.checkpoint")}
	for _, s := range l.Snapshots {
		paths = append(paths, s.Path)
	}
	for _, s := range l.Segments {
		paths = append(paths, s.Path)
	}
	for i, path := range paths {
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue // no bootstrap snapshot, or Kafka just deleted the file
		}
		if err != nil {
			return nil, err
		}
		f := newFile(path, info.Size())
		f.Newest = i == len(paths)-1
		files = append(files, f)
	}
	return files, nil
}
