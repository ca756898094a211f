package logdir

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// Segment is a log segment file. Its name, `%020d.log`, is the log end offset at the time it was created.
type Segment struct {
	Base kafka.Offset
	Path string
}

// Snapshot is a metadata snapshot file, `%020d-%010d.checkpoint`, which holds the state up to but not including
// EndOffset. Snapshots contain only committed records.
type Snapshot struct {
	EndOffset kafka.Offset
	Epoch     kafka.Epoch // leader epoch of the record before EndOffset
	Path      string
}

// Listing holds the segments and snapshots in a partition directory. It omits temporary files that Kafka has not yet
// renamed into place, and files renamed for deletion, whose contents may never have been committed.
type Listing struct {
	Segments []Segment // sorted by Base
	// Snapshots is sorted newest first. It omits the snapshot with end offset 0, which `kafka-storage format` writes.
	// That snapshot is the first leader's proposal, not state committed by a quorum
	// (org.apache.kafka.raft.Snapshots.BOOTSTRAP_SNAPSHOT_ID).
	Snapshots []Snapshot
}

// List lists the segments and snapshots in a partition directory.
func List(dir string) (Listing, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return Listing{}, explain(dir, err)
	}
	var l Listing
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if base, ok := ParseSegmentName(entry.Name()); ok {
			l.Segments = append(l.Segments, Segment{base, path})
		} else if end, epoch, ok := ParseSnapshotName(entry.Name()); ok && end > 0 {
			l.Snapshots = append(l.Snapshots, Snapshot{end, epoch, path})
		}
	}
	sorting.Func(l.Segments, func(a, b Segment) int { return cmp.Compare(a.Base, b.Base) })
	sorting.Func(l.Snapshots, func(a, b Snapshot) int {
		return cmp.Or(cmp.Compare(b.EndOffset, a.EndOffset), cmp.Compare(b.Epoch, a.Epoch))
	})
	return l, nil
}

// find returns the index of the segment that contains offset, or would contain it, which is the last segment whose base
// offset is at or below offset. It returns -1 if there is no such segment.
func (l *Listing) find(offset kafka.Offset) int {
	i, exact := slices.BinarySearchFunc(l.Segments, offset, func(s Segment, o kafka.Offset) int {
		return cmp.Compare(s.Base, o)
	})
	if exact {
		return i
	}
	return i - 1
}

// ParseSegmentName parses the file name of a log segment.
func ParseSegmentName(name string) (base kafka.Offset, ok bool) {
	digits, ok := strings.CutSuffix(name, ".log")
	if !ok {
		return 0, false
	}
	return parseOffset(digits)
}

// ParseSnapshotName parses the file name of a completed snapshot. End offset 0 is the bootstrap snapshot.
func ParseSnapshotName(name string) (end kafka.Offset, epoch kafka.Epoch, ok bool) {
	id, ok := strings.CutSuffix(name, ".checkpoint")
	if !ok || len(id) != 31 || id[20] != '-' {
		return 0, 0, false
	}
	end, ok = parseOffset(id[:20])
	if !ok || !allDigits(id[21:]) {
		return 0, 0, false
	}
	n, err := strconv.ParseInt(id[21:], 10, 32)
	return end, kafka.Epoch(n), err == nil
}

func parseOffset(digits string) (kafka.Offset, bool) {
	if len(digits) != 20 || !allDigits(digits) {
		return 0, false
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	return kafka.Offset(n), err == nil
}

func allDigits(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return true
}

// PartitionName returns the name of a partition's directory.
func PartitionName(topic string, partition int32) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

// Partitions returns the directories of a topic's partitions in a broker's log directory, by partition number.
func Partitions(logDir, topic string) (map[int32]string, error) {
	entries, err := os.ReadDir(logDir)
	if err != nil {
		return nil, explain(logDir, err)
	}
	found := make(map[int32]string)
	for _, entry := range entries {
		digits, ok := strings.CutPrefix(entry.Name(), topic+"-")
		if !ok || !allDigits(digits) {
			continue // future and deleted replicas have a suffix
		}
		if n, err := strconv.ParseInt(digits, 10, 32); err == nil && entry.IsDir() {
			found[int32(n)] = filepath.Join(logDir, entry.Name())
		}
	}
	return found, nil
}

// OpenSnapshot opens a snapshot.
func OpenSnapshot(s Snapshot) (*os.File, error) {
	file, err := Open(s.Path)
	if err != nil {
		return nil, fmt.Errorf("snapshot with end offset %d, epoch %d: %w", s.EndOffset, s.Epoch, err)
	}
	return file, nil
}

// Start returns the base offset of a partition's first segment. The actual log start offset may be later, inside that
// segment. The records before it are intact but obsolete.
func Start(dir string) (kafka.Offset, error) {
	l, err := List(dir)
	if err != nil {
		return kafka.UnknownOffset, err
	}
	if len(l.Segments) == 0 {
		return kafka.UnknownOffset, wait(errNoSegments)
	}
	return l.Segments[0].Base, nil
}
