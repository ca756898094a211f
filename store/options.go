package store

import (
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// OnMismatch selects what Open does with a store that belongs to another cluster or has a newer format.
type OnMismatch string

const (
	// SetAside renames the database and starts with an empty one.
	SetAside OnMismatch = "set-aside"
	// Fail makes Open return an error.
	Fail OnMismatch = "fail"
)

// Options configures a Store. Zero values select the defaults.
type Options struct {
	// ClusterID is the cluster whose logs are read. It may be empty if it is not known yet, in which case a store of
	// any cluster is accepted; see SetClusterID.
	ClusterID string
	// OnMismatch defaults to SetAside.
	OnMismatch OnMismatch
	// MaxBytes limits the size of the files, including overwritten and deleted rows that Pebble has not compacted yet. Persistence
	// stops at seven eighths of the limit. A compaction writes new files before it deletes the old ones, and that second copy
	// does not count, so it can exceed the limit until it finishes. A database that was set aside does not count either. The
	// default is 512 MiB, and the minimum is 32 MiB.
	MaxBytes int64
	// MinFree is the disk space, in bytes, that must remain free. It also gives Pebble room to rewrite files. The
	// default is 64 MiB.
	MinFree int64
	// Now is the time at which the store is opened. A new store records it as its creation time.
	Now time.Time
	// InMemory makes a store without an FS keep its files in memory. They are lost when the store is closed.
	InMemory bool
	// FS is the file system. If nil, the operating system's is used.
	FS vfs.FS
	// FreeBytes returns the free space on the disk that holds dir. If nil, FS is queried.
	FreeBytes func(dir string) (int64, error)

	// Tests use these fields to reduce sizes and timeouts.
	tune        func(*pebble.Options)
	ahead       int           // size of the batches in which an image is written ahead
	diskTimeout time.Duration // how long a disk operation may take
	// migrations defaults to the package's migrations. Tests override it.
	migrations []migration
}

const (
	defaultMaxBytes = 512 << 20
	minMaxBytes     = 32 << 20 // enough for a few Pebble WALs and some data
	defaultMinFree  = 64 << 20
)

// Validate checks the options. Errors refer to options by their flag names.
func (o *Options) Validate() error {
	switch o.OnMismatch {
	case "", SetAside, Fail:
	default:
		return fmt.Errorf("invalid store.on-mismatch %q: expected %s or %s", o.OnMismatch, SetAside, Fail)
	}
	if o.MaxBytes != 0 && o.MaxBytes < minMaxBytes {
		return fmt.Errorf("store.max-bytes is %d, but must be at least %d", o.MaxBytes, minMaxBytes)
	}
	if o.MinFree < 0 {
		return fmt.Errorf("store.min-free is %d, but must not be negative", o.MinFree)
	}
	return nil
}

func (o Options) withDefaults() Options {
	if o.OnMismatch == "" {
		o.OnMismatch = SetAside
	}
	if o.MaxBytes == 0 {
		o.MaxBytes = defaultMaxBytes
	}
	if o.MinFree == 0 {
		o.MinFree = defaultMinFree
	}
	if o.ahead == 0 {
		o.ahead = aheadBytes
	}
	if o.diskTimeout == 0 {
		o.diskTimeout = diskTimeout
	}
	if o.migrations == nil {
		o.migrations = migrations
	}
	if o.FS == nil {
		o.FS = vfs.Default
		if o.InMemory {
			o.FS = vfs.NewMem()
		}
	}
	if o.FreeBytes == nil {
		fs := o.FS
		o.FreeBytes = func(dir string) (int64, error) {
			usage, err := fs.GetDiskUsage(dir)
			return int64(min(usage.AvailBytes, 1<<62)), err
		}
	}
	return o
}
