package metadatalog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/kafka"
)

// errSnapshotChanged means that the bytes from the leader do not continue the partial download.
var errSnapshotChanged = errors.New("the snapshot changed during the download")

// download is a snapshot download in progress. The file name contains everything that must match for the download to be
// resumed. That includes the node, because each node writes its own file for a given snapshot ID and the bytes may
// differ:
//
//	ID-nNODE-sSIZE.part
//
// If the disk is full or not writable, the snapshot is buffered in memory instead, because there is no metadata to
// serve without it.
type download struct {
	dir      string
	id       SnapshotID
	node     kafka.NodeID
	file     *os.File // nil until the size is known, or when buffering in memory
	memory   []byte   // the downloaded bytes, when buffering in memory
	position int64    // number of bytes downloaded
	size     int64    // total size in bytes; 0 until known
}

// openDownload resumes the snapshot's partial file in dir, if there is one, and removes all other partial files. It
// creates dir if necessary, with mode 0700 because snapshots contain secrets.
func openDownload(dir string, id SnapshotID, node kafka.NodeID) *download {
	d := &download{dir: dir, id: id, node: node}
	if os.MkdirAll(dir, 0o700) != nil {
		return d // write falls back to memory if necessary
	}
	parts, _ := filepath.Glob(filepath.Join(dir, "*.part")) // the pattern is valid
	for _, path := range parts {
		size, ours := d.parseName(filepath.Base(path))
		if !ours || d.file != nil || !d.resume(path, size) { // any second match has a different size; keep only one
			_ = os.Remove(path) // on failure, the next download tries again
		}
	}
	return d
}

// resume continues from the partial file at path. It returns false if the file is unusable.
func (d *download) resume(path string, size int64) bool {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	position, err := file.Seek(0, 2)
	if err != nil || size <= 0 || position > size {
		file.Close()
		return false
	}
	d.file, d.position, d.size = file, position, size
	return true
}

func (d *download) prefix() string { return fmt.Sprintf("%s-n%d-s", d.id, d.node) }

// parseName extracts the total size from a partial file's name, and reports whether the file belongs to this download.
func (d *download) parseName(name string) (size int64, ours bool) {
	digits, ours := strings.CutPrefix(strings.TrimSuffix(name, ".part"), d.prefix())
	size, err := strconv.ParseInt(digits, 10, 64)
	return size, ours && err == nil
}

// write appends piece to the download. position is the piece's byte position, and must equal the number of bytes
// downloaded so far. size is the total size of the snapshot.
func (d *download) write(position, size int64, piece []byte) error {
	switch {
	case size <= 0 || position != d.position || d.size != 0 && size != d.size,
		int64(len(piece)) > size-position:
		return fmt.Errorf("%w: received %d bytes at position %d of %d, after downloading %d of %d",
			errSnapshotChanged, len(piece), position, size, d.position, d.size)
	case len(piece) == 0 && position < size:
		return fmt.Errorf("%w: received no data at position %d of %d", errEmptyResponse, position, size)
	}
	if d.size == 0 {
		d.size = size
		path := filepath.Join(d.dir, d.prefix()+strconv.FormatInt(size, 10)+".part")
		d.file, _ = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600) // nil on error
	}
	if d.file != nil {
		if _, err := d.file.WriteAt(piece, position); err == nil {
			d.position += int64(len(piece))
			return nil
		}
		if err := d.toMemory(); err != nil {
			return err
		}
	}
	d.memory = append(d.memory, piece...)
	d.position += int64(len(piece))
	return nil
}

// toMemory moves the downloaded bytes into memory and deletes the partial file.
func (d *download) toMemory() error {
	d.memory = make([]byte, d.position)
	_, err := d.file.ReadAt(d.memory, 0)
	path := d.file.Name()
	d.close()
	_ = os.Remove(path) // on failure, the next download tries again
	return err
}

func (d *download) complete() bool { return d.size != 0 && d.position == d.size }

// rewind returns a reader positioned at the start of the snapshot.
func (d *download) rewind() (io.Reader, error) {
	if d.file == nil {
		return bytes.NewReader(d.memory), nil
	}
	_, err := d.file.Seek(0, 0)
	return d.file, err
}

// close closes the partial file but keeps it, so that the download can be resumed.
func (d *download) close() {
	if d.file != nil {
		d.file.Close()
		d.file = nil
	}
}

// drop discards the downloaded bytes and deletes the partial file.
func (d *download) drop() error {
	d.memory, d.position, d.size = nil, 0, 0
	if d.file == nil {
		return nil
	}
	path := d.file.Name()
	d.close()
	return os.Remove(path)
}
