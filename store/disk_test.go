package store

import (
	"fmt"
	"iter"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/store/storetest"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// Whichever disk operation fails, once or permanently, the process keeps running, the failure is reported, the
// in-memory state is intact, and the files hold a state that the store had at some MaybeCommit call. When the disk
// recovers, so does the store.
func TestDiskFailsAnywhere(t *testing.T) {
	for _, kind := range []errorfs.OpReadWrite{errorfs.OpIsWrite, errorfs.OpIsRead} {
		for name, f := range map[string]*storetest.Faults{
			"once": {Kind: kind, Err: syscall.EIO}, "from then on": {Kind: kind, Err: syscall.ENOSPC, Always: true},
		} {
			t.Run(fmt.Sprint(kind, " ", name), func(t *testing.T) {
				f.From = 1
				for ; failAt(t, f); f.From += sampling.Pick(1, 5) {
				}
				t.Logf("%d operations", f.From)
			})
		}
	}
}

// failAt runs a sequence of store operations in which one disk operation fails. It returns false if the sequence ends
// before reaching that operation.
func failAt(t *testing.T, template *storetest.Faults) bool {
	f := &storetest.Faults{Kind: template.Kind, From: template.From, Always: template.Always, Err: template.Err}
	fs := vfs.NewMem()
	w := newWorld(t, 7)
	s, warning, err := Open("dir", memOptions(f.FS(fs)))
	if err != nil { // even locking failed
		require.ErrorIs(t, err, f.Err, f.What())
		return true
	}
	require.Nil(t, warning, "%s: %v", f.What(), warning)
	w.store = s
	saved := []*world{w.save()}
	stopped := false
	for range 30 {
		w.turn()
		saved = append(saved, w.save())
		s.MaybeCommit(w.now)
		if status := s.Status(); !status.Persisting && !stopped {
			stopped = true
			require.NotEmpty(t, f.What(), status.Reason)
			require.Contains(t, status.Reason, f.Err.Error(), f.What())
		}
	}
	_ = s.Flush()
	durable := int(s.Durable().Partitions[0].Next)
	if f.What() != "" && template.From%2 == 0 { // half of the runs recover; the others close the store
		f.Repair()
		w.finish(t, fs)
		return true
	}
	err = s.Close()
	if f.What() == "" {
		require.NoError(t, err)
		return false
	}
	s = open(t, memOptions(fs))
	loaded := reload(t, s)
	require.GreaterOrEqual(t, loaded.slice, durable, f.What())
	requirePrefix(t, saved, loaded, f.What())
	require.NoError(t, s.Close())
	return true
}

// recover waits until a stopped store is recoverable and rebuilds it. It returns the Warning from the rebuild, if any.
func (w *world) recover(t *testing.T) *Warning {
	if w.store.Status().Persisting {
		return nil
	}
	warning, err := w.rebuild(t)
	for range 10 {
		if err != nil {
			warning, err = w.rebuild(t)
		}
	}
	require.NoError(t, err)
	require.True(t, w.store.Status().Persisting)
	require.Empty(t, w.store.Status().Reason)
	w.goBack(t)
	return warning
}

// rebuild waits until a rebuild attempt is due, and then calls Store.Rebuild.
func (w *world) rebuild(t *testing.T) (*Warning, error) {
	deadline := w.now.Add(time.Hour)
	for !w.store.Recoverable() {
		require.True(t, w.now.Before(deadline), "%s", w.store.Status().Reason)
		w.turn() // these effects are dropped
		w.now = w.now.Add(time.Second)
		w.store.MaybeCommit(w.now)
		w.store.await()
	}
	return w.store.Rebuild(w.state())
}

// goBack reloads the world's partitions from the store.
func (w *world) goBack(t *testing.T) {
	for number, p := range w.partitions {
		p.rows = map[string]groups.Row{}
		at, known, err := w.store.LoadGroups(number, func(rows iter.Seq[groups.Row]) error {
			for row := range rows {
				row.Key, row.Value = append([]byte{}, row.Key...), append([]byte{}, row.Value...)
				p.rows[fmt.Sprint(row.Kind, row.ProducerID, string(row.Key))] = row
			}
			return nil
		})
		require.NoError(t, err)
		if p.at = at; !known {
			w.start(number)
		}
	}
}

// finish applies a few more batches of events, closes the store, and checks its contents. It loops because a background
// failure may surface late.
func (w *world) finish(t *testing.T, fs vfs.FS) {
	for stopped := true; stopped; stopped = w.store.Flush() != nil {
		w.recover(t)
		for range 10 {
			w.turn()
			w.store.MaybeCommit(w.now)
		}
	}
	_ = w.store.Close()
	s := open(t, memOptions(fs))
	requireSame(t, w, reload(t, s), "after all")
	require.NoError(t, s.Close())
}
