package command

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/logs/unwrap"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file opens the logs that the user names: files, archives, directories and standard input.

// maxDirectoryFiles is the limit of an archive.
const maxDirectoryFiles = 1000

// logVisitor reads one text. savedAt is when it was last written, or the zero time.
type logVisitor func(name string, text io.Reader, savedAt time.Time) error

// readLogFiles returns an error only if a path cannot be opened. It adds whatever else cannot be read to a.unreadLogs.
func (a *openSource) readLogFiles(out *display.Output, stdin io.Reader, paths []string, visit logVisitor) error {
	for i, path := range paths {
		if slices.Contains(paths[:i], path) {
			continue
		}
		info, err := os.Stat(path)
		switch {
		case path == "-":
			a.readLog(out, "standard input", stdin, visit)
		case err == nil && info.IsDir():
			err = a.readLogDirectory(out, path, visit)
		case err == nil:
			err = a.readLogFile(out, path, visit)
		}
		if err != nil && path != "-" {
			return err
		}
	}
	return nil
}

func (a *openSource) readLogDirectory(out *display.Output, dir string, visit logVisitor) error {
	var paths []string
	err := filepath.WalkDir(dir+string(filepath.Separator), func(path string, _ fs.DirEntry, err error) error {
		info, missing := os.Stat(path) // the kubelet's logs are symbolic links
		switch {
		case err != nil || missing != nil:
			a.noteUnread("%s could not be read: %v", path, cmp.Or(err, missing))
		case info.Mode().IsRegular() && len(paths) == maxDirectoryFiles:
			return fmt.Errorf("%s has more than 1,000 files; pass the files that cover the problem", dir)
		case info.Mode().IsRegular():
			paths = append(paths, path)
		}
		return nil
	})
	if err == nil && paths == nil {
		err = fmt.Errorf("%s has no files", dir)
	}
	for i := 0; i < len(paths) && err == nil; i++ {
		if failure := a.readLogFile(out, paths[i], visit); failure != nil {
			a.noteUnread("%s could not be read: %v", paths[i], failure)
		}
	}
	return err
}

func (a *openSource) readLogFile(out *display.Output, path string, visit logVisitor) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	a.readLog(out, path, file, visit)
	return nil
}

func (a *openSource) readLog(out *display.Output, name string, r io.Reader, visit logVisitor) {
	input := &progressReader{name: name, r: r}
	in := unwrap.Input{Name: name, Reader: input}
	var savedAt time.Time
	if file, isFile := r.(*os.File); isFile {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			input.file, savedAt = file, info.ModTime()
			in.At, in.Size = input, info.Size()
		}
	}
	input.progress = out.NewProgress(in.Size)
	defer input.progress.Clear()
	failure := "%s could not be read: %v"
	err := unwrap.Walk(in, func(entry string, text io.Reader) error {
		failure = "only a part of %s could be read: %v"
		err := visit(entry, text, savedAt)
		// One malformed file must not hide the rest of an archive, whose own errors recur.
		if err != nil && entry != name {
			if _, ofArchive := io.Copy(io.Discard, text); ofArchive == nil {
				a.noteUnread(failure, entry, err)
				return nil
			}
		}
		return err
	})
	if err != nil {
		a.noteUnread(failure, name, err)
	}
}

func (a *openSource) noteUnread(format string, args ...any) {
	a.unreadLogs = append(a.unreadLogs, humanize.Escape(fmt.Sprintf(format, args...)))
}

// progressReader shows how much of an input has been read.
type progressReader struct {
	name string
	r    io.Reader
	// file is set if the input is a regular file, whose size is known.
	file     *os.File
	progress *display.Progress
	done     int64
}

func (p *progressReader) Read(b []byte) (int, error) {
	n, err := p.r.Read(b)
	p.advance(n)
	return n, err
}

func (p *progressReader) ReadAt(b []byte, offset int64) (int, error) {
	n, err := p.file.ReadAt(b, offset)
	p.advance(n)
	return n, err
}

func (p *progressReader) advance(n int) {
	p.done += int64(n)
	if p.file != nil {
		p.progress.Add(int64(n), p.name)
	} else if p.progress != nil {
		p.progress.Show(humanize.Size(p.done) + " of " + p.name)
	}
}
