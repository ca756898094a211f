package store

import (
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
)

// hang simulates a disk that stops responding.
type hang struct {
	mu   sync.Mutex
	gate chan struct{} // writes block on gate unless it is nil
}

func (h *hang) MaybeError(op errorfs.Op) error {
	h.mu.Lock()
	gate := h.gate
	h.mu.Unlock()
	if gate != nil && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
		<-gate
	}
	return nil
}

func (h *hang) String() string { return "hang" }

// shortDiskTimeout is the disk timeout for these tests. It exceeds the time that a healthy disk stalls on a busy
// machine. The tests use real time, because simulated time does not advance while Pebble's goroutines wait for mutexes.
const shortDiskTimeout = time.Second

func (h *hang) set(gate chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.gate = gate
}

// A hung disk blocks the writer only briefly. The files are not touched again until the hung operation has finished.
func TestDiskHangs(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	var h hang
	o := memOptions(errorfs.Wrap(fs, &h))
	o.diskTimeout = shortDiskTimeout
	w := newWorld(t, 6)
	w.store = open(t, o)
	for range 10 {
		w.turn()
	}
	require.NoError(t, w.store.Flush())

	gate := make(chan struct{})
	h.set(gate)
	await.True(t, "the disk is given up", func() bool {
		w.turn()
		w.now = w.now.Add(commitDelay)
		w.store.MaybeCommit(w.now)
		return !w.store.Status().Persisting
	})
	require.Contains(t, w.store.Status().Reason, "disk failure: operation timed out")
	for range 100 {
		w.now = w.now.Add(time.Second)
		w.store.MaybeCommit(w.now)
	}
	require.False(t, w.store.Recoverable())
	_, err := w.store.Rebuild(w.state())
	require.ErrorIs(t, err, ErrDisk)

	h.set(nil)
	close(gate)
	w.finish(t, fs)
}

// A hung disk does not block Close for long, but the directory stays locked.
func TestDiskHangsAtTheEnd(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	var h hang
	o := memOptions(errorfs.Wrap(fs, &h))
	o.diskTimeout = shortDiskTimeout
	w := newWorld(t, 6)
	w.store = open(t, o)
	w.turn()
	gate := make(chan struct{})
	h.set(gate)
	require.ErrorIs(t, w.store.Close(), ErrDisk)
	_, _, err := Open("dir", memOptions(fs))
	require.ErrorIs(t, err, ErrLocked)
	close(gate)
}
