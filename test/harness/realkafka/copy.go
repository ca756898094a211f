package realkafka

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// transientExts are the extensions of files that a server is still writing or is about to delete.
var transientExts = []string{".tmp", ".part", ".deleted"}

// CopyDir recursively copies a directory of a server that may be running. Files that disappear during the copy are
// skipped. The copies are world-readable.
func CopyDir(from, to string) error {
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err == nil {
			err = copyEntry(path, filepath.Join(to, path[len(from):]), e)
		}
		if path != from && errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}

func copyEntry(from, to string, e fs.DirEntry) error {
	if e.IsDir() {
		return os.MkdirAll(to, 0o755)
	}
	if slices.Contains(transientExts, filepath.Ext(from)) {
		return nil
	}
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	copied, err := os.OpenFile(to, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(copySparse(copied, source), copied.Close())
}

// copySparse copies a file, and leaves a hole for each block of zeros. Kafka preallocates 20 MB of indexes per partition
// as sparse files, so a plain copy of a small cluster's log directories would take more than a gigabyte.
func copySparse(to *os.File, from io.Reader) error {
	var block, zeros [16 << 10]byte
	for size := int64(0); ; {
		n, err := from.Read(block[:])
		if !bytes.Equal(block[:n], zeros[:n]) {
			if _, err := to.WriteAt(block[:n], size); err != nil {
				return err
			}
		}
		size += int64(n)
		if err == io.EOF {
			return to.Truncate(size)
		}
		if err != nil {
			return err
		}
	}
}
