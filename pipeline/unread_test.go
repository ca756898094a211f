package pipeline

import (
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/store/storetest"
)

// A store that was unreadable at startup holds history that this pipeline lacks. When the disk recovers, the store is
// left untouched for a new pipeline to restore.
func TestUnreadStoreKeepsItsHistory(t *testing.T) {
	fs := vfs.NewMem()
	st, _ := openStore(t, fs)
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	c.start()
	c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
	require.NoError(t, c.p.Flush())
	require.NoError(t, st.Close())

	disk := &storetest.Faults{Kind: errorfs.OpIsWrite, From: 1, Always: true, Err: syscall.EROFS}
	st, _ = openStore(t, disk.FS(fs))
	reported := 0
	away, lost := New(Options{
		Scope: All, NodeID: kafka.NoNode, Store: st, OnReadable: func() bool { reported++; return true },
	})
	require.ErrorIs(t, lost, syscall.EROFS)
	during := &cluster{t: t, p: away, offsets: map[int32]kafka.Offset{}, now: c.now}
	disk.Repair()
	for range 10 {
		during.wait(10)
	}
	require.NotZero(t, reported)
	require.False(t, st.Status().Persisting)
	require.NoError(t, st.Close())

	st, _ = openStore(t, fs)
	again := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	require.Equal(t, " 2", epochs(again.p, "g"))
	require.NotZero(t, again.p.View().Image.Topics().NumTopics())
	require.NoError(t, st.Close())
}
