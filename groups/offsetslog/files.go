package offsetslog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// NoPartition is the partition number reported for a segment file that is not in a partition directory.
const NoPartition int32 = -1

// ReadFiles delivers the contents of paths to sink. Each path is a segment file, a partition directory
// (__consumer_offsets-N), or a directory of partition directories, and must have no writer. The files do not indicate
// how much of them is committed. Each partition is started with reason Fresh, read to its end, and followed by a
// Progress call.
//
// ReadFiles returns all read errors joined together. Each includes its position, and everything before that position
// has been delivered. A partition that was copied during a write may end in the middle of a batch, which returns
// recordbatch.ErrPartial. A sink error or a canceled ctx stops ReadFiles immediately.
func ReadFiles(ctx context.Context, paths []string, sink Sink) error {
	var unread error
	var logs []offlineLog
	for _, path := range paths {
		found, err := findLogs(path)
		if err != nil {
			unread = errors.Join(unread, err)
		}
		logs = append(logs, found...)
	}
	sorting.StableFunc(logs, func(a, b offlineLog) int { return int(a.partition) - int(b.partition) })
	f := files{sink: sink, budget: newBudget(-1)}
	a := Assignment{Known: unread == nil}
	for _, l := range logs {
		a.Partitions = append(a.Partitions, l.partition)
	}
	if err := sink.Assigned(a); err != nil {
		return err
	}
	for _, l := range logs {
		readErr, err := f.read(ctx, l)
		if err != nil {
			return err
		}
		unread = errors.Join(unread, readErr)
	}
	return unread
}

// offlineLog is a log that ReadFiles reads: a partition directory or a single segment file.
type offlineLog struct {
	partition int32
	path      string
	segment   bool
}

// dir returns the partition directory.
func (l offlineLog) dir() string {
	if l.segment {
		return filepath.Dir(l.path)
	}
	return l.path
}

// findLogs returns the logs at path.
func findLogs(path string) ([]offlineLog, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []offlineLog{{partitionOf(filepath.Dir(path)), path, true}}, nil
	}
	if id := partitionOf(path); id != NoPartition {
		return []offlineLog{{id, path, false}}, nil
	}
	dirs, err := logdir.Partitions(path, kafka.OffsetsTopic)
	if err != nil {
		return nil, err
	}
	if len(dirs) == 0 {
		return nil, fmt.Errorf("%s contains no partition of %s: %w", path, kafka.OffsetsTopic, fs.ErrNotExist)
	}
	var logs []offlineLog
	for id, dir := range dirs {
		logs = append(logs, offlineLog{id, dir, false})
	}
	return logs, nil
}

// partitionOf parses the partition number from a directory name, or returns NoPartition.
func partitionOf(dir string) int32 {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	digits, ok := strings.CutPrefix(filepath.Base(dir), kafka.OffsetsTopic+"-")
	n, err := strconv.ParseUint(digits, 10, 31)
	if !ok || err != nil {
		return NoPartition
	}
	return int32(n)
}

// files is the reader that ReadFiles uses to read logs from disk, one log at a time.
type files struct{ reader }

// read reads one log to its end. readErr is an error from reading the log, and err is an error from the sink or the
// context.
func (f *files) read(ctx context.Context, l offlineLog) (readErr, err error) {
	next, done, err := l.open()
	if err != nil {
		return err, nil
	}
	defer done()
	p := partition{id: l.partition, topic: topicID(l.dir()), reason: Fresh, epoch: kafka.UnknownEpoch}
	p.at = Progress{Partition: l.partition, Leader: kafka.NoNode, LeaderEpoch: kafka.UnknownEpoch}
	for {
		b, readErr := next()
		if !p.started {
			p.next = b.BaseOffset
			if err := f.begin(&p, kafka.UnknownOffset); err != nil {
				return nil, err
			}
		}
		if readErr == io.EOF {
			readErr = nil
		} else if readErr == nil {
			if err := errors.Join(f.deliver(&p, &b), ctx.Err()); err != nil {
				return nil, err
			}
			continue
		}
		return readErr, f.settle(&p, kafka.UnknownOffset)
	}
}

// open returns a function that reads successive batches until io.EOF, and a function that closes the log.
func (l offlineLog) open() (next func() (recordbatch.Batch, error), done func(), err error) {
	if l.segment {
		return openSegment(l.path)
	}
	f := logdir.Follow(l.path, kafka.UnknownOffset, kafka.UnknownEpoch, logdir.Options{Compacted: true, Static: true})
	return func() (recordbatch.Batch, error) {
		b, err := f.Next(math.MaxInt64)
		if errors.Is(err, logdir.ErrWait) && !errors.Is(err, recordbatch.ErrPartial) {
			err = io.EOF
		}
		return b, err
	}, f.Close, nil
}

func openSegment(path string) (next func() (recordbatch.Batch, error), done func(), err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, err
	}
	r := recordbatch.NewReader(file, 0)
	return func() (recordbatch.Batch, error) {
		b, err := r.Next()
		if err != nil && err != io.EOF {
			err = fmt.Errorf("read %s: %w", path, err)
		}
		return b, err
	}, func() { file.Close() }, nil
}
