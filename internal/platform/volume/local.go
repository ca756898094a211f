package volume

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// maxFiles limits one listing. A segment has at least three files, and Linux lets a process map 65,530 by default, of which a
	// segment needs two.
	maxFiles = 500_000
	// listBatch is how many directory entries are held in memory at a time.
	listBatch = 512
)

// Local reads the real file system.
type Local struct{}

// Space implements Reader.
func (Local) Space(logDir string) Space {
	space, err := statSpace(logDir)
	if err == nil {
		// statfs is answered from memory even if the disk has failed, whereas a file system that has shut down refuses this read.
		var meta logdir.Meta
		meta, err = logdir.ReadMeta(logDir)
		space.DirectoryID = meta.DirectoryID
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		space.Fault = Missing
	case errors.Is(err, fs.ErrPermission):
		space.Fault = Denied
	case err != nil && !errors.Is(err, logdir.ErrFormat) && !errors.Is(err, errors.ErrUnsupported):
		space.Fault = IOError
	}
	return space
}

// Contents implements Reader.
func (Local) Contents(logDir string) Contents { return list(logDir, maxFiles) }

type partitionKey struct {
	topic string
	index int32
}

// listing is one scan of a log directory.
type listing struct {
	Contents
	filesLeft int
}

func list(logDir string, limit int) Contents {
	cleaned := make(map[partitionKey]kafka.Offset)
	// Without the checkpoint, the cleaner also treats every segment as dirty.
	_ = logdir.EachCleanedOffset(logDir, func(topic string, index int32, offset kafka.Offset) {
		cleaned[partitionKey{topic, index}] = offset
	})
	l := listing{filesLeft: limit}
	l.eachEntry(logDir, func(entry fs.DirEntry) {
		key, suffix, isPartition := parseDirName(entry.Name())
		if !isPartition || entry.Type().IsRegular() {
			return
		}
		p := l.partition(filepath.Join(logDir, entry.Name()), cleaned[key])
		p.Topic = key.topic
		p.Index = key.index
		p.IsFuture = suffix == "future"
		switch suffix {
		case "delete":
			l.Deleted += p.Bytes
		case "stray":
			l.Stray += p.Bytes
		default:
			l.Partitions = append(l.Partitions, p)
		}
	})
	return l.Contents
}

// partition measures a partition directory that the cleaner has compacted up to an offset.
func (l *listing) partition(dir string, cleanedTo kafka.Offset) (p Partition) {
	activeBase := kafka.UnknownOffset
	var activeDirty int64
	l.eachEntry(dir, func(entry fs.DirEntry) {
		info, err := entry.Info()
		if err != nil {
			l.noteError(err)
			return
		}
		size := allocated(info)
		if strings.HasSuffix(entry.Name(), ".deleted") {
			l.Deleted += size
			return
		}
		p.Bytes += size
		p.Files++
		base, isSegment := logdir.ParseSegmentName(entry.Name())
		if !isSegment || base < cleanedTo {
			return
		}
		p.Dirty += size
		if base > activeBase {
			activeBase = base
			activeDirty = size
		}
	})
	p.Dirty -= activeDirty
	return p
}

func (l *listing) eachEntry(path string, visit func(fs.DirEntry)) {
	dir, err := os.Open(path + string(filepath.Separator)) // the separator keeps a named pipe from blocking the call
	if err != nil {
		l.noteError(err)
		return
	}
	defer dir.Close()
	for {
		entries, err := dir.ReadDir(listBatch)
		for _, entry := range entries {
			if l.filesLeft == 0 {
				l.IsPartial = true
				return
			}
			l.filesLeft--
			visit(entry)
		}
		if err != nil {
			l.noteError(err)
			return
		}
	}
}

// noteError marks the listing as partial, unless the directory has ended or Kafka has deleted the file in the meantime.
func (l *listing) noteError(err error) {
	if !errors.Is(err, io.EOF) && !errors.Is(err, fs.ErrNotExist) {
		l.IsPartial = true
	}
}

// parseDirName parses TOPIC-INDEX, or TOPIC-INDEX.ID-SUFFIX with the suffix delete, future or stray (LocalLog.parseTopicPartitionName).
func parseDirName(name string) (key partitionKey, suffix string, ok bool) {
	rest, last := cutLast(name, '-')
	if last == "delete" || last == "future" || last == "stray" {
		suffix = last
		rest, _ = cutLast(rest, '.')
		rest, last = cutLast(rest, '-')
	}
	index, err := strconv.ParseUint(last, 10, 31)
	return partitionKey{rest, int32(index)}, suffix, err == nil && rest != ""
}

// cutLast splits s around the last separator. Without a separator, before is empty.
func cutLast(s string, separator byte) (before, after string) {
	at := strings.LastIndexByte(s, separator)
	return s[:max(at, 0)], s[at+1:]
}
