package pipeline

import (
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
)

// A sidecar that is shut down cleanly after any event and restarted twice has the same state as a sidecar that never
// stopped, and re-reads nothing.
func TestRestart(t *testing.T) {
	s := buildScenario(t)
	views, last := s.views(t), startRun(t, s, nil)
	last.catchUp(len(s.events))
	for n := 1; n <= len(s.events); n++ {
		fs, where := vfs.NewMem(), fmt.Sprintf("after %d events", n)
		st, _ := openStore(t, fs)
		r := startRun(t, s, st)
		r.catchUp(n)
		requireShown(t, views[n-1], r.p.View(), where)
		read := r.p.Stats()
		require.NotZero(t, read.MetadataRecords)
		require.NoError(t, st.Close())
		for range 2 {
			st, warning := openStore(t, fs)
			require.Nil(t, warning, where)
			again := startRun(t, s, st)
			again.catchUp(n)
			require.Empty(t, again.losses, where)
			requireView(t, views[n-1], again.p.View(), where)
			require.Equal(t, views[n-1].Storms.Topics, again.p.View().Storms.Topics, where)
			require.Zero(t, again.p.Stats().GroupRecords, where)
			if n == len(s.events) {
				requireRebalances(t, last, again, where)
			}
			require.NoError(t, st.Close(), where)
		}
	}
}

// A partition that is idle for a day is still recorded as caught up until the sidecar stops. Otherwise, a source would
// consider the stored position too old and start over.
func TestIdlePartitionIsNotOld(t *testing.T) {
	fs := vfs.NewMem()
	st, _ := openStore(t, fs)
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	c.start()
	c.write(0, member("g"))
	for range 24 * 60 {
		c.wait(60)
	}
	require.NoError(t, st.Close())
	st, _ = openStore(t, fs)
	again := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	again.p.Tick(time.UnixMilli(c.now))
	require.LessOrEqual(t, again.p.GroupsSink().Resume(0).Age, seenInterval)
	require.NoError(t, st.Close())
}

// The first view after a restart includes the rebalances of every partition. They are already durable, and the next
// event that would publish them may be far off.
func TestRestartShowsRebalances(t *testing.T) {
	fs := vfs.NewMem()
	st, _ := openStore(t, fs)
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	c.start()
	c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
	c.write(1, member("h"), epoch("h", 2, c.fresh("orders")))
	require.NoError(t, c.p.Flush())
	require.NoError(t, st.Close())
	st, _ = openStore(t, fs)
	again := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	require.Len(t, again.p.View().Rebalances("g"), 1)
	require.Len(t, again.p.View().Rebalances("h"), 1)
	require.NoError(t, st.Close())
}
