package logtail

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/platform/pause"
)

const (
	// A file is read every pollInterval, up to maxRead bytes.
	pollInterval = 500 * time.Millisecond
	maxRead      = 8 << 20
	// maxBacklog is how many bytes a reader may be behind, also at startup. It skips anything older.
	maxBacklog = 32 << 20
)

// FollowFile reads a file until ctx ends. It survives the file's rotation, truncation and absence.
func (t *Tail) FollowFile(ctx context.Context, path string) {
	in := t.newInput(path)
	f := &follower{input: in, lines: brokerlog.Lines{Parser: &in.Parser}, buffer: make([]byte, 64<<10)}
	defer f.close()
	for in.report(f.poll()); pause.For(ctx, pollInterval) == nil; {
		in.report(f.poll())
	}
}

type follower struct {
	*input
	lines    brokerlog.Lines
	buffer   []byte
	file     *os.File // nil until it has been opened
	position int64
}

func (f *follower) close() {
	if f.file != nil {
		_ = f.file.Close() // it was only read
		f.file = nil
	}
}

// poll finishes the open file before it turns to the one that now has the name.
func (f *follower) poll() error {
	named, err := os.Stat(f.name)
	if err == nil && !named.Mode().IsRegular() { // reading a pipe would take lines from its reader, or hold up the broker
		return fmt.Errorf("%s is not a regular file", f.name)
	}
	if f.file != nil {
		open, failure := f.read()
		if failure != nil {
			f.close()
			return failure
		}
		if err == nil && os.SameFile(open, named) || f.position < open.Size() {
			return nil
		}
		f.lines.Flush()
		if f.close(); errors.Is(err, fs.ErrNotExist) {
			return nil // a rotation is in progress
		}
	}
	if err != nil {
		return err
	}
	if f.file, err = os.Open(f.name); err != nil {
		return err
	}
	f.position = 0
	_, err = f.read()
	return err
}

func (f *follower) read() (fs.FileInfo, error) {
	info, err := f.file.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() < f.position { // logrotate's copytruncate
		f.lines.Flush()
		f.position = 0
	}
	if f.position == 0 && !f.isLive {
		f.findZone(info)
	}
	if f.position < info.Size()-maxBacklog {
		f.position = info.Size() - maxBacklog
		f.lines.Discard()
	}
	n, err := io.CopyBuffer(&f.lines, io.NewSectionReader(f.file, f.position, min(info.Size()-f.position, maxRead)), f.buffer)
	if f.position += n; n == 0 { // no stack trace is on its way
		f.lines.EndEntry()
	}
	f.isLive = f.position == info.Size()
	return info, err
}

// findZone compares the time of a file's last line with the time at which it was written.
func (f *follower) findZone(info fs.FileInfo) {
	from := max(0, info.Size()-int64(len(f.buffer)))
	n, _ := f.file.ReadAt(f.buffer[:info.Size()-from], from) // read reports errors
	local, isLocal := brokerlog.LastLocalTime(f.buffer[:n])
	if offset, found := logline.Offset(local, info.ModTime().UnixMilli()); isLocal && found {
		f.offset, f.hasOffset = offset, true
	}
}
