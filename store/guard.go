package store

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// guard is the file system that Pebble runs on. It hides disk failures, which Pebble cannot handle. After a failed
// write, Pebble exits the process or panics on a goroutine where the panic cannot be recovered. After a failed read
// during Open, it closes resources that its other goroutines still use, and they panic. Instead, the goroutine that
// hits a failure is blocked permanently inside the call, and every other goroutine is blocked at its next operation.
// The failed channel notifies callers that are waiting for Pebble.
//
// Once idle returns true, the stopped Pebble instance can no longer modify anything, and a new instance may open the
// same files. The old goroutines and a few MiB of memory are leaked. This is acceptable because failures are rare and
// restart attempts back off (see Store.Recoverable).
//
// guard implements every method explicitly rather than embedding vfs.FS, so that a method added by a new Pebble version
// cannot bypass it.
type guard struct {
	fs      vfs.FS
	running sync.RWMutex // read-locked by every operation
	beat    atomic.Int64 // when an operation last completed, by the system clock
	once    sync.Once
	failed  chan struct{}
	cause   error // valid once failed is closed
}

func newGuard(fs vfs.FS) *guard { return &guard{fs: fs, failed: make(chan struct{})} }

// alive records that the disk is responding.
func (g *guard) alive() { g.beat.Store(time.Now().UnixNano()) }

// sinceProgress returns the time since an operation last completed.
func (g *guard) sinceProgress() time.Duration { return time.Since(time.Unix(0, g.beat.Load())) }

// fail stops Pebble. Only the first cause is kept.
func (g *guard) fail(cause error) {
	g.once.Do(func() {
		g.cause = cause
		close(g.failed)
	})
}

// err returns the cause of the failure, or nil.
func (g *guard) err() error {
	select {
	case <-g.failed:
		return g.cause
	default:
		return nil
	}
}

// idle reports whether the guard has failed and has no disk operations in progress. Once it returns true, it always
// does.
func (g *guard) idle() bool {
	if !g.running.TryLock() {
		return false
	}
	g.running.Unlock()
	return true
}

// waitIdle waits until idle is true. It returns false on timeout.
func (g *guard) waitIdle(timeout time.Duration) bool {
	// sync.RWMutex has no timed lock, so wait for it on a goroutine.
	free := make(chan struct{})
	go func() {
		g.running.Lock()
		defer g.running.Unlock()
		close(free)
	}()
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-free:
		return true
	case <-timer.C:
		return false
	}
}

// blockForever parks the calling goroutine without running its deferred calls, which belong to Pebble and assume a
// working database.
func blockForever() { select {} }

func (g *guard) enter() {
	g.running.RLock()
	g.stopIfFailed()
}

func (g *guard) leave() {
	g.alive()
	g.stopIfFailed()
	g.running.RUnlock()
}

func (g *guard) stopIfFailed() {
	if g.err() != nil {
		g.running.RUnlock()
		blockForever()
	}
}

// change runs an operation that modifies the disk. If the operation fails, change never returns.
func (g *guard) change(what, name string, op func() error) {
	g.enter()
	if err := op(); err != nil {
		g.fail(diskError(what+" "+name, err))
	}
	g.leave()
}

// read runs a read-only operation. If the disk fails, read never returns. Other errors, such as a missing file or EOF,
// are returned to Pebble.
func (g *guard) read(what, name string, op func() error) error {
	g.enter()
	err := op()
	if err != nil && isDisk(err) {
		g.fail(diskError(what+" "+name, err))
	}
	g.leave()
	return err
}

// try runs an operation whose errors can safely be returned to Pebble.
func (g *guard) try(op func() error) error {
	g.enter()
	err := op()
	g.leave()
	return err
}

// open opens a file for writing.
func (g *guard) open(what, name string, open func() (vfs.File, error)) (vfs.File, error) {
	f := &guardFile{guard: g, name: name, writable: true}
	g.change(what, name, func() (err error) {
		f.file, err = open()
		return err
	})
	return f, nil
}

// Create implements vfs.FS.
//
// Pebble identifies its current manifest with an empty marker file, and syncs both directory entries together. A crash
// could persist only the marker's entry, so the directory is synced before a marker is created.
func (g *guard) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if strings.HasPrefix(g.PathBase(name), "marker.") {
		g.change("sync the directory of", name, func() error { return syncDirectory(g.fs, g.PathDir(name)) })
	}
	return g.open("create", name, func() (vfs.File, error) { return g.fs.Create(name, c) })
}

// OpenReadWrite implements vfs.FS.
func (g *guard) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return g.open("open", name, func() (vfs.File, error) { return g.fs.OpenReadWrite(name, c, opts...) })
}

// ReuseForWrite implements vfs.FS.
func (g *guard) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return g.open("reuse", from, func() (vfs.File, error) { return g.fs.ReuseForWrite(from, to, c) })
}

// OpenDir implements vfs.FS. Pebble opens directories in order to sync them.
func (g *guard) OpenDir(name string) (vfs.File, error) {
	return g.open("open", name, func() (vfs.File, error) { return g.fs.OpenDir(name) })
}

// Open implements vfs.FS.
func (g *guard) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f := &guardFile{guard: g, name: name}
	err := g.read("open", name, func() (err error) {
		f.file, err = g.fs.Open(name, opts...)
		return err
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Link implements vfs.FS.
func (g *guard) Link(from, to string) error {
	g.change("link", from, func() error { return g.fs.Link(from, to) })
	return nil
}

// Remove implements vfs.FS. A not-exist error is returned to Pebble.
func (g *guard) Remove(name string) (err error) {
	g.change("remove", name, func() error {
		err = g.fs.Remove(name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	return err
}

// RemoveAll implements vfs.FS.
func (g *guard) RemoveAll(name string) error {
	g.change("remove", name, func() error { return g.fs.RemoveAll(name) })
	return nil
}

// Rename implements vfs.FS.
func (g *guard) Rename(from, to string) error {
	g.change("rename", from, func() error { return g.fs.Rename(from, to) })
	return nil
}

// MkdirAll implements vfs.FS.
func (g *guard) MkdirAll(name string, perm os.FileMode) error {
	g.change("create directory", name, func() error { return g.fs.MkdirAll(name, perm) })
	return nil
}

// List implements vfs.FS.
func (g *guard) List(name string) (list []string, err error) {
	err = g.read("list", name, func() error {
		list, err = g.fs.List(name)
		return err
	})
	return list, err
}

// Stat implements vfs.FS.
func (g *guard) Stat(name string) (info vfs.FileInfo, err error) {
	err = g.read("stat", name, func() error {
		info, err = g.fs.Stat(name)
		return err
	})
	return info, err
}

// GetDiskUsage implements vfs.FS.
func (g *guard) GetDiskUsage(name string) (usage vfs.DiskUsage, err error) {
	err = g.read("get disk usage of", name, func() error {
		usage, err = g.fs.GetDiskUsage(name)
		return err
	})
	return usage, err
}

// PathBase implements vfs.FS.
func (g *guard) PathBase(path string) string { return g.fs.PathBase(path) }

// PathJoin implements vfs.FS.
func (g *guard) PathJoin(elem ...string) string { return g.fs.PathJoin(elem...) }

// PathDir implements vfs.FS.
func (g *guard) PathDir(path string) string { return g.fs.PathDir(path) }

// Unwrap implements vfs.FS. It returns nil so that callers cannot bypass the guard.
func (g *guard) Unwrap() vfs.FS { return nil }

// Lock implements vfs.FS as a no-op. The store has already locked the parent directory, and keeps that lock while one
// Pebble instance replaces another.
func (g *guard) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// guardFile is a file opened through a guard.
type guardFile struct {
	file     vfs.File
	guard    *guard
	name     string
	writable bool
}

// Write implements vfs.File.
func (f *guardFile) Write(p []byte) (n int, err error) {
	f.guard.change("write", f.name, func() error {
		n, err = f.file.Write(p)
		return err
	})
	return n, nil
}

// WriteAt implements vfs.File.
func (f *guardFile) WriteAt(p []byte, at int64) (n int, err error) {
	f.guard.change("write", f.name, func() error {
		n, err = f.file.WriteAt(p, at)
		return err
	})
	return n, nil
}

// Sync implements vfs.File.
func (f *guardFile) Sync() error {
	f.guard.change("sync", f.name, f.file.Sync)
	return nil
}

// SyncData implements vfs.File.
func (f *guardFile) SyncData() error {
	f.guard.change("sync", f.name, f.file.SyncData)
	return nil
}

// SyncTo implements vfs.File.
func (f *guardFile) SyncTo(length int64) (full bool, err error) {
	f.guard.change("sync", f.name, func() error {
		full, err = f.file.SyncTo(length)
		return err
	})
	return full, nil
}

// Close implements vfs.File.
func (f *guardFile) Close() error {
	if !f.writable {
		return f.guard.try(f.file.Close)
	}
	f.guard.change("close", f.name, f.file.Close)
	return nil
}

// Fd implements vfs.File.
func (f *guardFile) Fd() uintptr { return f.file.Fd() }

// Stat implements vfs.File.
func (f *guardFile) Stat() (info vfs.FileInfo, err error) {
	err = f.guard.read("stat", f.name, func() error {
		info, err = f.file.Stat()
		return err
	})
	return info, err
}

// Prefetch implements vfs.File. It is only a hint, so errors do not matter.
func (f *guardFile) Prefetch(at, length int64) error {
	return f.guard.try(func() error { return f.file.Prefetch(at, length) })
}

// Preallocate implements vfs.File. Not every file system supports it.
func (f *guardFile) Preallocate(at, length int64) error {
	return f.guard.try(func() error { return f.file.Preallocate(at, length) })
}

// Read implements vfs.File.
func (f *guardFile) Read(p []byte) (n int, err error) {
	err = f.guard.read("read", f.name, func() error {
		n, err = f.file.Read(p)
		return err
	})
	return n, err
}

// ReadAt implements vfs.File.
func (f *guardFile) ReadAt(p []byte, at int64) (n int, err error) {
	err = f.guard.read("read", f.name, func() error {
		n, err = f.file.ReadAt(p, at)
		return err
	})
	return n, err
}
