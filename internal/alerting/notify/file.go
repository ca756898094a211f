package notify

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// headroom is the number of spaces after the JSON in a state file, which reserve disk space for a few dozen further alerts.
const headroom = 64 << 10

// replaceFile replaces a JSON file atomically. It needs no free disk space unless the content has grown by more than headroom, because
// it overwrites a spare file in place, and then keeps the replaced file as the next spare. A full disk is a likely time for an alert.
func replaceFile(path string, content []byte) error {
	spare, replaced := path+".new", path+".old"
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := overwrite(spare, content); err != nil {
		return err
	}
	_ = os.Remove(replaced) // it exists only after a crash
	isKept := os.Link(path, replaced) == nil
	if err := os.Rename(spare, path); err != nil {
		return err
	}
	// The content is stored, and the spare only matters once the disk is full.
	if !isKept || os.Rename(replaced, spare) != nil {
		_ = overwrite(spare, content)
	}
	return syncDir(filepath.Dir(path))
}

// overwrite writes content over the blocks that a file already has, followed by as much headroom as fits.
func overwrite(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	written, err := f.Write(slices.Concat(content, bytes.Repeat([]byte(" "), headroom)))
	if written >= len(content) {
		err = errors.Join(f.Truncate(int64(written)), f.Sync())
	}
	return errors.Join(err, f.Close())
}

// syncDir makes the renames durable. Otherwise, the next write might overwrite the file that a power failure brings back.
func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	_ = dir.Sync() // not all platforms support it
	return dir.Close()
}
