package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Format is the version of the store's on-disk format, which covers both the rows and Pebble's files. A binary reads
// stores up to its own Format, and upgrades older stores one migration at a time. The first version is 1.
const Format = 1

// directory is a store's directory:
//
//	LOCK          held by the process that has the store open
//	db            the database; mode 0700, because the image contains secrets
//	db/FORMAT     the format version, in decimal, followed by a newline
//	db.set-aside  the last database that was mismatched or corrupt
//
// The database is in a subdirectory so that it can be renamed. The configured directory may be a mount point, or its
// parent may not be writable.
type directory struct {
	fs   vfs.FS
	path string
	lock io.Closer
}

func (d *directory) db() string       { return d.fs.PathJoin(d.path, "db") }
func (d *directory) setAside() string { return d.db() + ".set-aside" }

// claim creates the store's directory if necessary, and locks it. It may be called repeatedly, because the lock file
// may have been deleted, or a disk that was unwritable may have recovered.
func (d *directory) claim() error {
	name := d.fs.PathJoin(d.path, "LOCK")
	if _, err := d.fs.Stat(name); d.lock != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := makeDirectory(d.fs, d.path); err != nil {
		return fmt.Errorf("create the store directory: %w", err)
	}
	d.protect(d.path)
	if err := d.unlock(); err != nil { // release the deleted file; a process cannot lock twice
		return err
	}
	lock, err := d.fs.Lock(name)
	switch {
	case isHeld(err):
		return fmt.Errorf("store in %s is %w", d.path, ErrLocked)
	case err != nil:
		return fmt.Errorf("lock the store directory: %w", err)
	}
	d.lock = lock
	return nil
}

// isHeld reports whether err means that the lock is already held. The operating system returns one of two errnos if
// another process holds it. Pebble returns a plain error if this process holds it.
func isHeld(err error) bool {
	var (
		number syscall.Errno
		path   *fs.PathError // the lock file cannot be created
	)
	switch {
	case err == nil || errors.As(err, &path):
		return false
	case errors.As(err, &number):
		return number == syscall.EAGAIN || number == syscall.EACCES
	}
	return true
}

// makeDirectory durably creates a directory and any missing parents.
func makeDirectory(fsys vfs.FS, path string) error {
	var above []string
	for at := path; ; at = fsys.PathDir(at) {
		if _, err := fsys.Stat(at); err == nil || at == fsys.PathDir(at) {
			break
		}
		above = append(above, fsys.PathDir(at))
	}
	if err := fsys.MkdirAll(path, 0o700); err != nil {
		return refusedBy(fsys, above, err)
	}
	// A new directory is durable only after its parent has been synced.
	for _, parent := range above {
		if err := syncDirectory(fsys, parent); err != nil {
			return err
		}
	}
	return nil
}

// refusedBy annotates a permission error with the process's UID and the mode of the nearest existing parent directory.
// That directory is the last element of the above argument.
func refusedBy(fsys vfs.FS, above []string, err error) error {
	if !errors.Is(err, fs.ErrPermission) || len(above) == 0 {
		return err
	}
	at := above[len(above)-1]
	info, statErr := fsys.Stat(at)
	if statErr != nil {
		return err
	}
	return fmt.Errorf("%w: %s has mode %04o and is not writable by kraftside, which runs as UID %d",
		err, at, info.Mode().Perm(), os.Getuid())
}

// protect restricts a directory to its owner. Errors are ignored, because another user may own the directory, as with a
// mounted volume. Secrets are kept in a subdirectory that this process owns.
func (d *directory) protect(path string) {
	if d.fs == vfs.Default {
		_ = os.Chmod(path, 0o700)
	}
}

// prepare ensures that the database directory exists and is marked with the newest known format. The database's rows
// may still need to be migrated. Any error other than a mismatch or corruption is a disk error.
func (d *directory) prepare(newest int) error {
	if err := d.claim(); err != nil {
		return diskError("access the store", err)
	}
	format, err := d.readFormat()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return d.create(newest)
	case err != nil:
		return err
	case format > newest:
		return &MismatchError{Dir: d.path, Format: format}
	case format < newest:
		// Update FORMAT before the rows, so that an older binary cannot open a half-migrated store.
		if err := d.writeFormat(newest); err != nil {
			return diskError("upgrade the store format", err)
		}
	}
	d.protect(d.db())
	return nil
}

func (d *directory) readFormat() (int, error) {
	f, err := d.fs.Open(d.fs.PathJoin(d.db(), "FORMAT"))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, 64))
	if err != nil {
		return 0, diskError("read FORMAT", err)
	}
	format, err := strconv.Atoi(strings.TrimSuffix(string(text), "\n"))
	if err != nil || format < 1 {
		return 0, damaged("the FORMAT file contains %.20q", text)
	}
	return format, nil
}

// errDeleted means that the directory was deleted while it was in use.
var errDeleted = errors.New("the store was deleted and will be re-created")

// checkExists returns an error if the database directory has been deleted. Its open files would otherwise keep
// accepting writes until the process exits.
func (d *directory) checkExists() error {
	if _, err := d.fs.Stat(d.fs.PathJoin(d.db(), "FORMAT")); errors.Is(err, fs.ErrNotExist) {
		return diskError("stat "+d.db(), errDeleted)
	}
	return nil
}

func (d *directory) unlock() (err error) {
	if d.lock != nil {
		err = d.lock.Close()
		d.lock = nil
	}
	return err
}

// create creates the database directory and its FORMAT file. It fails if the directory already holds other files.
// FORMAT is synced before Pebble creates any file, so Pebble's files never exist without it.
func (d *directory) create(format int) error {
	list, err := d.fs.List(d.db())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return diskError("list the store", err)
	}
	for _, name := range list {
		if name != formatTemp {
			return damaged("found %.40q but no FORMAT file", name)
		}
	}
	if err := d.writeFormat(format); err != nil {
		return diskError("create the store", err)
	}
	return nil
}

const formatTemp = "FORMAT.new"

func (d *directory) writeFormat(format int) error {
	if err := d.fs.MkdirAll(d.db(), 0o700); err != nil {
		return err
	}
	// Write a temporary file and rename it, so that a crash never leaves a partial number.
	temp := d.fs.PathJoin(d.db(), formatTemp)
	if err := writeSynced(d.fs, temp, strconv.Itoa(format)+"\n"); err != nil {
		return err
	}
	if err := d.fs.Rename(temp, d.fs.PathJoin(d.db(), "FORMAT")); err != nil {
		return err
	}
	return errors.Join(syncDirectory(d.fs, d.db()), syncDirectory(d.fs, d.path))
}

func writeSynced(fsys vfs.FS, name, text string) error {
	f, err := fsys.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write([]byte(text))
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

func syncDirectory(fsys vfs.FS, name string) error {
	f, err := fsys.OpenDir(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// moveAside renames the database, deleting any that was set aside earlier. It reports whether the rename happened.
func (d *directory) moveAside() (moved bool, err error) {
	if err := d.fs.RemoveAll(d.setAside()); err != nil {
		return false, diskError("remove "+d.setAside(), err)
	}
	if err := d.fs.Rename(d.db(), d.setAside()); err != nil {
		return false, diskError("set the store aside", err)
	}
	if err := syncDirectory(d.fs, d.path); err != nil {
		return true, diskError("set the store aside", err)
	}
	return true, nil
}
