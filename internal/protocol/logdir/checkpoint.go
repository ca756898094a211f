package logdir

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// These are the names of Kafka's checkpoint files.
const (
	leaderEpochFile   = "leader-epoch-checkpoint"       // in a partition's directory
	highWatermarkFile = "replication-offset-checkpoint" // in the log directory
	logStartFile      = "log-start-offset-checkpoint"   // in the log directory
	cleanerFile       = "cleaner-offset-checkpoint"     // in the log directory
)

// maxCheckpoint is the maximum size of a checkpoint file, in bytes. It is enough for a million partitions on one
// broker.
const maxCheckpoint = 64 << 20

// EpochStart is the offset at which the leader of an epoch appended its first record.
type EpochStart struct {
	Epoch kafka.Epoch
	Start kafka.Offset
}

// EpochStarts reads a partition's leader-epoch-checkpoint and returns the entries in offset order.
func EpochStarts(dir string) ([]EpochStart, error) {
	var starts []EpochStart
	err := readCheckpoint(filepath.Join(dir, leaderEpochFile), 2, func(fields []string) error {
		epoch, err := strconv.ParseInt(fields[0], 10, 32)
		if err != nil {
			return err
		}
		offset, err := strconv.ParseInt(fields[1], 10, 64)
		starts = append(starts, EpochStart{kafka.Epoch(epoch), kafka.Offset(offset)})
		return err
	})
	sorting.Func(starts, func(a, b EpochStart) int { return cmp.Compare(a.Start, b.Start) })
	return starts, err
}

// EpochAt returns the leader epoch of the record at offset, or UnknownEpoch if offset precedes all entries.
func EpochAt(starts []EpochStart, offset kafka.Offset) kafka.Epoch {
	epoch := kafka.UnknownEpoch
	for _, s := range starts {
		if s.Start > offset {
			break
		}
		epoch = s.Epoch
	}
	return epoch
}

// HighWatermarks reads the high watermarks of a topic's partitions from the replication-offset-checkpoint in a broker's
// log directory. The broker writes that file every replica.high.watermark.checkpoint.interval.ms (5 s). A checkpointed
// high watermark was at or below the local log end offset when it was written.
func HighWatermarks(logDir, topic string) (map[int32]kafka.Offset, error) {
	return readTopicOffsets(filepath.Join(logDir, highWatermarkFile), topic)
}

// CleanedOffsets reads the offsets up to which the log cleaner has compacted a topic's partitions.
func CleanedOffsets(logDir, topic string) (map[int32]kafka.Offset, error) {
	return readTopicOffsets(filepath.Join(logDir, cleanerFile), topic)
}

// EachCleanedOffset is like CleanedOffsets, but calls take for every partition of every topic.
func EachCleanedOffset(logDir string, take func(topic string, partition int32, offset kafka.Offset)) error {
	return readOffsets(filepath.Join(logDir, cleanerFile), take)
}

// EachHighWatermark is like HighWatermarks, but calls take for every partition of every topic.
func EachHighWatermark(logDir string, take func(topic string, partition int32, offset kafka.Offset)) error {
	return readOffsets(filepath.Join(logDir, highWatermarkFile), take)
}

// HighWatermarksAt returns when the broker last wrote the high watermark checkpoint.
func HighWatermarksAt(logDir string) (time.Time, error) {
	path := filepath.Join(logDir, highWatermarkFile)
	info, err := os.Stat(path)
	if err != nil {
		return time.Time{}, explain(path, err)
	}
	return info.ModTime(), nil
}

// EachLogStart calls take for every entry in the log start offset checkpoint. That file covers logs that start inside
// their first segment, as after DeleteRecords, and logs that use tiered storage. The broker writes it every
// log.flush.start.offset.checkpoint.interval.ms (1 min).
func EachLogStart(logDir string, take func(topic string, partition int32, offset kafka.Offset)) error {
	return readOffsets(filepath.Join(logDir, logStartFile), take)
}

// readTopicOffsets returns one topic's entries of an offset checkpoint.
func readTopicOffsets(path, topic string) (map[int32]kafka.Offset, error) {
	offsets := make(map[int32]kafka.Offset)
	err := readOffsets(path, func(of string, partition int32, offset kafka.Offset) {
		if of == topic {
			offsets[partition] = offset
		}
	})
	return offsets, err
}

// readOffsets reads a file in Kafka's OffsetCheckpointFile format.
func readOffsets(path string, take func(topic string, partition int32, offset kafka.Offset)) error {
	return readCheckpoint(path, 3, func(fields []string) error {
		partition, err := strconv.ParseInt(fields[1], 10, 32)
		if err != nil {
			return err
		}
		offset, err := strconv.ParseInt(fields[2], 10, 64)
		if err == nil {
			take(fields[0], int32(partition), kafka.Offset(offset))
		}
		return err
	})
}

// readCheckpoint reads a file in Kafka's CheckpointFile format: a line with the version (0), a line with the entry
// count, and then one line per entry with the given number of fields. Kafka replaces the file by renaming, so it is
// always complete. A starting broker creates an empty file, which counts as having no entries
// (CheckpointReadBuffer.read).
func readCheckpoint(path string, fields int, entry func([]string) error) error {
	content, err := readSmall(path, maxCheckpoint)
	if err != nil {
		return err
	}
	if len(content) == 0 {
		return nil
	}
	lines := bufio.NewScanner(bytes.NewReader(content))
	malformed := func(line int, why string) error {
		return fmt.Errorf("read %s: line %d: %w: %s", path, line, ErrFormat, why)
	}
	if !lines.Scan() || lines.Text() != "0" {
		return malformed(1, fmt.Sprintf("unsupported version %.20q, expected 0", lines.Text()))
	}
	lines.Scan()
	count, err := strconv.Atoi(lines.Text())
	if err != nil || count < 0 {
		return malformed(2, fmt.Sprintf("expected an entry count, found %.20q", lines.Text()))
	}
	line := 2
	for lines.Scan() {
		line++
		got := strings.Fields(lines.Text())
		if len(got) != fields {
			return malformed(line, fmt.Sprintf("%d fields instead of %d", len(got), fields))
		}
		if err := entry(got); err != nil {
			return malformed(line, err.Error())
		}
	}
	if lines.Err() != nil {
		return malformed(line+1, lines.Err().Error())
	}
	// Kafka never leaves a partial file, but a copy of the directory may contain one.
	if line-2 != count {
		return malformed(line, fmt.Sprintf("%d entries instead of %d", line-2, count))
	}
	return nil
}

// readSmall reads a whole file, and fails if the file is larger than limit bytes.
func readSmall(path string, limit int64) ([]byte, error) {
	file, err := Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	// Read one extra byte to detect a file that is too large.
	content, err := io.ReadAll(io.LimitReader(file, limit+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if int64(len(content)) > limit {
		return nil, fmt.Errorf("read %s: %w: the file is larger than %d bytes", path, ErrFormat, limit)
	}
	return content, nil
}
