// Package storetest provides failing file systems for testing the store and its users.
package storetest

import (
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// Faults injects errors into file system operations. Set the fields before first use. The methods are safe for
// concurrent use.
type Faults struct {
	Kind errorfs.OpReadWrite
	// From is the 1-based index of the first failing operation of the given Kind; 0 disables failures. If Always is
	// set, all later operations fail too.
	From   int
	Always bool
	Err    error
	// OnFailure is called just before the first failure, on the goroutine of the failing operation. It may be nil.
	OnFailure func()

	mu       sync.Mutex
	ops      int
	repaired bool
	failed   string
}

// FS wraps fs so that the faults are injected.
func (f *Faults) FS(fs vfs.FS) vfs.FS { return errorfs.Wrap(fs, f) }

// MaybeError implements errorfs.Injector.
func (f *Faults) MaybeError(op errorfs.Op) error {
	if op.Kind.ReadOrWrite() != f.Kind {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ops++
	if f.repaired || f.From == 0 || f.ops < f.From || f.ops > f.From && !f.Always {
		return nil
	}
	if f.failed == "" {
		f.failed = fmt.Sprintf("operation %d, %v of %s", f.ops, op.Kind, op.Path)
		if f.OnFailure != nil {
			f.OnFailure()
		}
	}
	return f.Err
}

// String implements errorfs.Injector.
func (f *Faults) String() string { return "faults" }

// Repair stops injecting faults.
func (f *Faults) Repair() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.repaired = true
}

// What returns a description of the first operation that failed, or "" if none has failed.
func (f *Faults) What() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failed
}

// Cloneable is a MemFS that may be cloned at any time. A plain MemFS is unsafe to clone, because MemFS.ReuseForWrite
// acquires CrashClone's lock twice, and deadlocks if a clone starts between the two acquisitions.
type Cloneable struct{ *vfs.MemFS }

// ReuseForWrite implements vfs.FS.
func (c Cloneable) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := c.Rename(from, to); err != nil {
		return nil, err
	}
	return c.OpenReadWrite(to, category)
}
