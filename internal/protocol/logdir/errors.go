package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kraftside/kraftside/kafka"
)

// ErrWait means that there is nothing more to read for now. It may be wrapped together with the reason that the log
// appears to end before the committed offset: a partial batch, or apparent corruption that could still be a write in
// progress.
var ErrWait = errors.New("no more data is available yet")

// ErrFormat means that a checkpoint or properties file is not in Kafka's format.
var ErrFormat = errors.New("unexpected file format")

// LogStartError means that the log no longer contains the next offset, because its older segments were deleted. A
// metadata log reader must load a snapshot, and a __consumer_offsets reader must reload the partition.
type LogStartError struct {
	Dir   string
	Next  kafka.Offset // offset that was to be read next
	Start kafka.Offset // first offset still available
}

func (e *LogStartError) Error() string {
	return fmt.Sprintf("log %s starts at offset %d, which is past the next offset to read, %d", e.Dir, e.Start, e.Next)
}

// DivergedError means that the log in the directory no longer matches what was read earlier. Either the log ends before
// the next offset, even though that offset is committed, or the last batch read has changed. The reader must discard
// everything it has read from the log.
type DivergedError struct {
	Dir    string
	Next   kafka.Offset
	Reason string
}

func (e *DivergedError) Error() string {
	return fmt.Sprintf("log %s has diverged from what was read up to offset %d: %s; "+
		"it must be read again from the start", e.Dir, e.Next, e.Reason)
}

// CorruptError reports the position at which a log or snapshot is unreadable.
type CorruptError struct {
	Path     string
	Position int64        // byte position of the first bad byte, or of its batch
	Offset   kafka.Offset // offset expected at that position
	Err      error
}

func (e *CorruptError) Error() string {
	return fmt.Sprintf("read %s at byte %d, offset %d: %v", e.Path, e.Position, e.Offset, e.Err)
}

// Unwrap returns the cause.
func (e *CorruptError) Unwrap() error { return e.Err }

// PermissionError means that this process may not read a file or directory. Kafka makes snapshots readable only by its
// own user.
type PermissionError struct {
	Path  string
	Owner int // UID of the owner, or -1 if unknown
	Mode  fs.FileMode
}

func (e *PermissionError) Error() string {
	if e.Owner < 0 {
		return fmt.Sprintf("open %s: permission denied; run kraftside as the same user as Kafka", e.Path)
	}
	return fmt.Sprintf("open %s: permission denied: it is owned by UID %d with mode %04o; "+
		"run kraftside as that UID instead of %d",
		e.Path, e.Owner, e.Mode.Perm(), os.Getuid())
}

// Unwrap returns fs.ErrPermission.
func (e *PermissionError) Unwrap() error { return fs.ErrPermission }

// explain converts a permission error to a *PermissionError. If a parent directory cannot be entered, the error names
// that directory.
func explain(path string, err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	for at := path; ; at = filepath.Dir(at) {
		if info, err := os.Stat(at); err == nil {
			return &PermissionError{Path: at, Owner: owner(info), Mode: info.Mode()}
		}
		if at == filepath.Dir(at) {
			return &PermissionError{Path: path, Owner: -1}
		}
	}
}

// Open opens a file for reading. If permission is denied, the error is a *PermissionError.
func Open(path string) (*os.File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, explain(path, err)
	}
	return file, nil
}
