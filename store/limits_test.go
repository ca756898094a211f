package store

import (
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/store/storetest"
)

// disk is a fake disk with a configurable amount of free space.
type disk struct{ free atomic.Int64 }

func (d *disk) options(fs vfs.FS) Options {
	o := memOptions(fs)
	o.MinFree = 10 << 20
	o.FreeBytes = func(string) (int64, error) { return d.free.Load(), nil }
	return o
}

// As the disk fills up, the store stops persisting before Pebble runs out of space, and resumes once enough space is
// free.
func TestDiskFills(t *testing.T) {
	var d disk
	d.free.Store(20 << 20)
	fs := vfs.NewMem()
	w := newWorld(t, 3)
	w.store = open(t, d.options(fs))
	play := func(n int) {
		for range n {
			w.turn()
			w.store.MaybeCommit(w.now)
		}
		w.store.await()
	}
	play(30)
	require.True(t, w.store.Status().Persisting)
	before := w.store.Durable()

	d.free.Store(10<<20 - 1)
	play(30)
	require.Equal(t, "the disk holding dir has 9 MiB free, but 10 MiB must stay free (--store.min-free); kraftside is serving from memory and persisting nothing until the disk has 13 MiB free", w.store.Status().Reason)
	require.ErrorIs(t, w.store.Flush(), ErrStopped)
	durable := w.store.Durable()
	require.Less(t, durable.Partitions[0].Next, before.Partitions[0].Next+30)
	require.NotNil(t, w.store.engine, "Pebble is still running")

	d.free.Store(11 << 20) // above MinFree, but within the margin
	for range 20 {
		w.now = w.now.Add(time.Second)
		w.store.MaybeCommit(w.now)
		w.store.await()
	}
	require.False(t, w.store.Recoverable())
	d.free.Store(20 << 20)
	require.Nil(t, w.recover(t))
	require.Equal(t, durable.Partitions[0].Next, w.partitions[0].at.Next, "the partition resumes from the stored state")
	w.finish(t, fs)
}

// The size limit covers all files. A store that has reached it does not request a rebuild until there is room again.
func TestStoreReachesItsLimit(t *testing.T) {
	o := memOptions(vfs.NewMem())
	s := open(t, o)
	s.o.MaxBytes = 1 << 20 // below the minimum that Options allows
	now, most := start, int64(0)
	fill := func(n int) {
		for i := range n {
			s.Model(fmt.Sprintf("row-%d", i), randomBytes(uint64(i), 4<<10))
			s.MaybeCommit(now.Add(-commitDelay))
			s.MaybeCommit(now)
			s.await()
			most = max(most, idleUsage(t, s.engine.db))
			now = now.Add(time.Second)
		}
	}
	s.GroupsStart(0)
	s.GroupsOffset(0, PartitionOffset{Next: 1})
	fill(30)
	require.True(t, s.Status().Persisting)
	fill(400)
	require.Regexp(t, `^the store in dir uses . MiB, and its limit is 1 MiB \(--store.max-bytes\); kraftside is serving from memory and persisting nothing`, s.Status().Reason)
	require.Greater(t, most, int64(400<<10))
	require.Greater(t, s.Status().Bytes, int64(400<<10))
	require.Less(t, most, s.o.MaxBytes, "the store stopped in time")

	s.o.MaxBytes = 16 << 20
	for !s.Recoverable() {
		s.MaybeCommit(now)
		s.await()
		now = now.Add(time.Second)
	}
	w := newWorld(t, 1)
	w.model["row-1"] = []byte("x")
	_, err := s.Rebuild(w.state())
	require.NoError(t, err)
	require.True(t, s.Status().Persisting)
	model, err := s.LoadModel()
	require.NoError(t, err)
	require.Equal(t, w.model, model)
	require.Equal(t, kafka.Offset(1), s.Durable().Partitions[0].Next)
	require.NoError(t, s.Close())
}

func TestCompactionDoesNotStopPersistence(t *testing.T) {
	o := memOptions(vfs.NewMem())
	o.tune = func(o *pebble.Options) { o.DisableAutomaticCompactions = true } // they could leave nothing to rewrite
	s := open(t, o)
	const rows, size = 8, 1 << 20
	s.o.MaxBytes = 8 * rows * size
	for i := range rows { // each file spans all keys, so the compaction has to rewrite it
		s.Model("a", []byte{byte(i)})
		s.Model(fmt.Sprint("row-", i), randomBytes(uint64(i), size))
		s.Model("z", []byte{byte(i)})
		require.NoError(t, s.Flush())
		require.NoError(t, s.engine.db.Flush())
	}
	data := idleUsage(t, s.engine.db)
	reader, err := s.engine.db.NewIter(nil) // keeps the compaction's input files, as a slow compaction would
	require.NoError(t, err)
	require.NoError(t, s.engine.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))

	s.o.MaxBytes = data * 10 / 6
	s.Model("a", []byte("more"))
	require.NoError(t, s.Flush())
	require.Greater(t, s.Status().Bytes, s.o.MaxBytes-s.slack())
	require.True(t, s.Status().Persisting)
	require.NoError(t, reader.Close())
	require.NoError(t, s.Close())
}

func TestRunningCompactionDoesNotCountAgainstTheLimit(t *testing.T) {
	const rows, size = 8, 1 << 20
	var compacting atomic.Pointer[pebble.DB]
	written, released := make(chan struct{}), make(chan struct{})
	o := memOptions(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		db := compacting.Load()
		if db == nil || op.Kind != errorfs.OpFileSyncData || !strings.HasSuffix(op.Path, ".sst") {
			return nil
		}
		if db.Metrics().Compact.InProgressBytes >= (rows-1)*size && compacting.CompareAndSwap(db, nil) {
			close(written)
			<-released
		}
		return nil
	})))
	o.tune = func(o *pebble.Options) { o.DisableAutomaticCompactions = true }
	s := open(t, o)
	s.o.MaxBytes = 8 * rows * size
	for i := range rows { // each file spans all keys, so the compaction has to rewrite it
		s.Model("a", []byte{byte(i)})
		s.Model(fmt.Sprint("row-", i), randomBytes(uint64(i), size))
		s.Model("z", []byte{byte(i)})
		require.NoError(t, s.Flush())
		require.NoError(t, s.engine.db.Flush())
	}
	s.o.MaxBytes = idleUsage(t, s.engine.db) * 10 / 6
	db, compacted := s.engine.db, make(chan error)
	compacting.Store(db)
	go func() { compacted <- db.Compact(t.Context(), []byte{0}, []byte{0xff}, false) }()
	select {
	case <-written:
	case err := <-compacted:
		require.FailNow(t, "the compaction was not paused", "%v", err)
	}

	counted, onDisk := s.measure(db), s.used.Load()
	close(released)
	require.NoError(t, <-compacted)
	require.Greater(t, onDisk, s.o.MaxBytes-s.slack())
	require.Less(t, counted, s.o.MaxBytes-s.slack())
	require.NoError(t, s.Close())
}

// idleUsage returns the disk usage once Pebble has finished rewriting files and has deleted the old ones. Until then, it
// includes several copies of the same data, and their number depends on goroutine scheduling. Status is no substitute,
// because it reports the store's last measurement, which may date from a compaction.
func idleUsage(t *testing.T, db *pebble.DB) int64 {
	var m *pebble.Metrics
	require.Eventually(t, func() bool {
		m = db.Metrics()
		return m.Flush.NumInProgress+m.Compact.NumInProgress+m.Table.ZombieCount+m.Table.ObsoleteCount == 0
	}, time.Minute, time.Millisecond, "Pebble is still compacting")
	return int64(m.DiskSpaceUsage())
}

// If the old and new metadata images may not both fit on the disk, Rebuild deletes the old image first.
func TestRebuildWithLowDiskSpace(t *testing.T) {
	fs := vfs.NewMem()
	w := newWorld(t, 5)
	w.store = open(t, memOptions(fs))
	for range 60 {
		w.turn()
		w.store.MaybeCommit(w.now)
	}
	for i := range 400 { // filler that is not in the new state
		w.store.Model(fmt.Sprintf("ballast-%d", i), randomBytes(uint64(i), 4<<10))
		require.NoError(t, w.store.Flush())
	}
	w.store.MaybeCommit(w.now)
	require.NoError(t, w.store.engine.do(func(db *pebble.DB) error { w.store.measure(db); return nil }))
	w.store.stop(&limitError{reason: "as if"})
	w.store.o.MaxBytes = w.store.Status().Bytes * 3 / 2
	w.store.resume.ready = true
	w.recover(t)
	w.store.o.MaxBytes = defaultMaxBytes
	w.finish(t, fs)
}

func randomBytes(seed uint64, n int) []byte {
	b := make([]byte, n)
	x := seed + 1
	for i := range b {
		x ^= x << 13
		x ^= x >> 7
		x ^= x << 17
		b[i] = byte(x)
	}
	return b
}

// A disk that is read-only or full does not prevent startup. Once the disk is writable, the store resumes with its
// previous contents.
func TestDiskCannotBeWrittenAtTheStart(t *testing.T) {
	for _, why := range []syscall.Errno{syscall.EROFS, syscall.ENOSPC} {
		fs := vfs.NewMem()
		w := newWorld(t, 3)
		w.store = open(t, memOptions(fs))
		for range 30 {
			w.turn()
			w.store.MaybeCommit(w.now)
		}
		require.NoError(t, w.store.Close())

		f := &storetest.Faults{Kind: errorfs.OpIsWrite, From: 1, Always: true, Err: why}
		w.store = open(t, memOptions(f.FS(fs)))
		require.False(t, w.store.Status().Persisting)
		require.Contains(t, w.store.Status().Reason, why.Error()+"; kraftside is serving from memory and persisting nothing until ")
		f.Repair()
		require.Nil(t, w.recover(t))
		w.finish(t, fs)
	}
}

// If the directory is deleted while in use, the store stops writing to the unlinked files and is re-created.
func TestDirectoryIsDeleted(t *testing.T) {
	fs := vfs.NewMem()
	w := newWorld(t, 3)
	w.store = open(t, memOptions(fs))
	play := func(n int) {
		for range n {
			w.turn()
			w.store.MaybeCommit(w.now)
		}
		w.store.await()
	}
	play(30)
	require.NoError(t, fs.RemoveAll("dir"))
	play(30)
	require.Contains(t, w.store.Status().Reason, errDeleted.Error())
	for range 20 {
		w.now = w.now.Add(time.Second)
		w.store.MaybeCommit(w.now)
		w.store.await()
	}
	require.True(t, w.store.Recoverable())
	w.recover(t)
	require.True(t, w.store.Status().Persisting)
	w.finish(t, fs)
}
