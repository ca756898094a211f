package store

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/store/storetest"
)

// Consumer offset commits stay buffered in memory until they are released, and are not written by unrelated store
// commits.
func TestOffsetsAreHeldBack(t *testing.T) {
	offset := func(key byte, value []byte) []groups.Effect {
		return []groups.Effect{{Kind: groups.RowRecord, Key: []byte{0, 1, key}, Value: value}}
	}
	for name, release := range map[string]func(w *world){
		"time":            func(w *world) { w.now = w.now.Add(holdSeconds * time.Second) },
		"a group changes": func(w *world) { w.store.Group(0, []groups.Effect{{Kind: groups.RowGroup}}) },
		"too many":        func(w *world) { w.store.Group(0, offset(2, make([]byte, holdBytes))) },
		"a flush":         func(w *world) { require.NoError(w.t, w.store.Flush()) },
	} {
		t.Run(name, func(t *testing.T) {
			w, fs := newWorld(t, 1), vfs.NewCrashableMem()
			w.store = open(t, memOptions(storetest.Cloneable{MemFS: fs}))
			crash := func(next kafka.Offset) map[string]groups.Row {
				w.modelRow()
				w.store.MaybeCommit(w.now)
				w.store.MaybeCommit(w.now.Add(commitDelay))
				w.store.await()
				require.Equal(t, next, w.store.Durable().Partitions[0].Next)
				left := open(t, memOptions(fs.CrashClone(vfs.CrashCloneCfg{})))
				defer func() { require.NoError(t, left.Close()) }()
				require.Equal(t, w.store.Durable(), left.Durable())
				return reload(t, left).partitions[0].rows
			}
			w.start(0)
			crash(0)
			for _, value := range []string{"first", "old", "new"} {
				w.store.Group(0, offset(1, []byte(value)))
			}
			w.offset(0, 3)
			require.Empty(t, crash(0))
			release(w)
			require.Equal(t, "new", string(crash(3)["1 -1\x00\x01\x01"].Value))
			require.NoError(t, w.store.Close())
		})
	}
}

// Whatever the order and length of the writes, the last row of each key holds its last value.
func TestHeldRowsMatchAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		var h held
		want, got := map[string]string{}, map[string]string{}
		for i := range 40 {
			key, value := fmt.Sprint((i+random.IntN(2))%4), fmt.Sprint(1e6 + random.IntN(1e6))[random.IntN(8):]
			h.put([]byte(key), []byte(value), time.Time{})
			want[key] = value
		}
		for _, r := range h.rows {
			got[string(h.data[r.key:r.value])] = string(h.data[r.value:r.end])
		}
		require.Equal(t, want, got)
	}
}

func TestHeldValueGrowsInPlace(t *testing.T) {
	var h held
	for _, value := range []string{"9", "10", "", "100"} {
		h.put([]byte("a"), []byte(value), time.Time{})
		h.put([]byte("b"), []byte(value), time.Time{})
	}
	require.Len(t, h.rows, 2)
}

// Rows that are due together are written in consecutive small commits, each with the offsets of its own partitions.
func TestDueRowsAreSpreadOverCommits(t *testing.T) {
	w := newWorld(t, 1)
	w.store = open(t, memOptions(vfs.NewMem()))
	for p := range int32(6) {
		w.start(p)
	}
	require.NoError(t, w.store.Flush())
	w.store.MaybeCommit(w.now)
	row := groups.Row{Kind: groups.RowRecord, Key: []byte{0, 1, 1}, Value: make([]byte, commitBytes/2)}
	for p := range int32(6) {
		w.store.Group(p, []groups.Effect{{Row: row}})
		w.offset(p, 1)
	}
	for i, again := range []time.Duration{commitDelay, commitDelay, 0} {
		require.Equal(t, again, w.store.MaybeCommit(w.now.Add(holdSeconds*time.Second)))
		w.store.await()
		stored := 0
		for _, at := range w.store.Durable().Partitions {
			stored += int(at.Next)
		}
		require.Equal(t, 2*(i+1), stored)
	}
	require.NoError(t, w.store.Close())
}
