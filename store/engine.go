package store

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// These sizes configure Pebble and bound an idle sidecar's memory use: one active memtable, one being flushed, and the
// block cache. The store is read only once, at startup. With smaller memtables, compactions fall behind when thousands
// of groups rebalance together.
const (
	memTableBytes   = 2 << 20
	blockCacheBytes = 2*memTableBytes + 1<<20 // Pebble reserves the memtables from the cache
	blockBytes      = 32 << 10
	openFiles       = 64
	manifestBytes   = 1 << 20 // rotation threshold; Pebble's default is 128 MiB
)

// pebbleFormat is the Pebble file format version, which is part of the store's Format. Pinning it keeps the files
// readable by other Pebble versions.
const pebbleFormat = pebble.FormatTableFormatV6

// engine wraps a Pebble database, which may fail at any time, and the goroutine that calls into it. It runs one call at
// a time.
type engine struct {
	db      *pebble.DB
	guard   *guard
	calls   chan func(*pebble.DB) error
	results chan error
}

// openEngine opens or creates the database in dir. On error, it also returns the failed engine.
func openEngine(o *Options, dir string, cache *pebble.Cache) (*engine, error) {
	e := &engine{
		guard:   newGuard(o.FS),
		calls:   make(chan func(*pebble.DB) error, 1),
		results: make(chan error, 1),
	}
	options := e.options(cache, o.MaxBytes)
	if o.tune != nil {
		o.tune(options)
	}
	go e.run()
	err := e.do(func(*pebble.DB) (err error) {
		e.db, err = pebble.Open(dir, options)
		return err
	})
	if err != nil {
		e.abandon(err)
		return e, fmt.Errorf("open %s: %w", dir, err)
	}
	return e, nil
}

func (e *engine) options(cache *pebble.Cache, maxBytes int64) *pebble.Options {
	o := &pebble.Options{
		Cache:               cache,
		FS:                  e.guard,
		FormatMajorVersion:  pebbleFormat,
		MemTableSize:        memTableBytes,
		MaxOpenFiles:        openFiles,
		MaxManifestFileSize: manifestBytes,
		Logger:              fatal{e.guard},
		EventListener: &pebble.EventListener{
			BackgroundError: func(err error) { e.guard.fail(fmt.Errorf("background operation: %w", err)) },
			DataCorruption:  func(info pebble.DataCorruptionInfo) { e.guard.fail(damaged("%s: %v", info.Path, info.Details)) },
		},
	}
	// Writes are spread across the key space, so a compaction rewrites most of the store, and there are no reads in the
	// meantime that would benefit. Compaction is therefore delayed until flushed files could use up the size limit's
	// slack. Pebble starts compacting at half of this threshold.
	o.L0CompactionThreshold = int(min(max(maxBytes/4/memTableBytes, 4), 64))
	o.L0StopWritesThreshold = 3 * o.L0CompactionThreshold
	o.Experimental.TombstoneDenseCompactionThreshold = -1 // these compactions only speed up reads
	o.Levels[0].BlockSize = blockBytes                    // inherited by the lower levels
	o.Experimental.FileCacheShards = 1
	// The default scheduler wakes up ten times per second to check whether the compaction concurrency has increased,
	// and would do so for the life of the process after Pebble fails. The concurrency here is always one, so a waiting
	// compaction is started when the running one ends. Despite its name, the constructor returns the same scheduler
	// without the periodic check.
	o.Experimental.CompactionScheduler = pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest()
	return o
}

// fatal is the logger given to Pebble, which calls Fatalf when it cannot continue.
type fatal struct{ guard *guard }

// Infof implements pebble.Logger.
func (fatal) Infof(string, ...any) {}

// Errorf implements pebble.Logger. Significant errors arrive through the event listener.
func (fatal) Errorf(string, ...any) {}

// Fatalf implements pebble.Logger. Pebble expects it never to return.
func (f fatal) Fatalf(format string, args ...any) {
	f.guard.fail(fmt.Errorf("fatal: "+format, args...))
	blockForever()
}

// run executes calls on the engine's goroutine.
func (e *engine) run() {
	for call := range e.calls {
		e.results <- e.try(call)
	}
}

// try runs a call and converts a panic to an error. Pebble panics if it cannot write the WAL.
func (e *engine) try(call func(*pebble.DB) error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
			e.guard.fail(err)
		}
	}()
	return call(e.db)
}

// start starts running call on the engine's goroutine. The previous call must have finished.
func (e *engine) start(call func(*pebble.DB) error) {
	e.guard.alive()
	e.calls <- call
}

// poll returns the result of the in-flight call, with done set to false if the call is still running. If no disk
// operation has completed for the given timeout, the disk is considered failed.
func (e *engine) poll(timeout time.Duration) (err error, done bool) {
	select {
	case err := <-e.results:
		return err, true
	default:
	}
	if e.guard.sinceProgress() > timeout {
		e.guard.fail(errDiskTimeout)
	}
	err = e.guard.err()
	return err, err != nil
}

// wait is like poll, but blocks until there is a result.
func (e *engine) wait(timeout time.Duration) error {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	for {
		select {
		case err := <-e.results:
			return err
		case <-e.guard.failed:
			return e.guard.err()
		case <-timer.C:
			// A large call may take a long time. It fails only if disk operations stop completing.
			if left := timeout - e.guard.sinceProgress(); left > 0 {
				timer.Reset(left)
				continue
			}
			e.guard.fail(errDiskTimeout)
		}
	}
}

var errDiskTimeout = fmt.Errorf("%w: operation timed out", ErrDisk)

// do runs a call on the engine's goroutine and waits for it without a timeout. The call must treat variables that it
// shares with the caller as write-only. The caller may read them only after success, because a failed call may still be
// running.
func (e *engine) do(call func(*pebble.DB) error) error {
	e.start(call)
	return e.wait(noTimeout)
}

const noTimeout = time.Duration(math.MaxInt64)

// abandon prevents the engine from starting any further disk operation.
func (e *engine) abandon(cause error) {
	e.guard.fail(cause)
	close(e.calls)
}

// close shuts the database down cleanly.
func (e *engine) close() error {
	err := e.do((*pebble.DB).Close)
	e.abandon(errors.New("closed"))
	return err
}
