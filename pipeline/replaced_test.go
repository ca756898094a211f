package pipeline

import (
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
)

// epochs formats the epochs of a group's rebalances, newest first. An asterisk marks those from a replaced log.
func epochs(p *Pipeline, group string) (all string) {
	for _, r := range p.View().Rebalances(group) {
		all += fmt.Sprint(" ", r.Epoch)
		if r.Replaced {
			all += "*"
		}
	}
	return all
}

// When a partition's log is replaced, the partition's groups disappear immediately. Their rebalances are retained, even
// if a new rebalance has the same offset, and survive a restart.
func TestRebalancesOutliveTheirLog(t *testing.T) {
	for reason, topic := range map[offsetslog.Reason]kafka.TopicID{offsetslog.Recreated: topicID(8), offsetslog.Diverged: topicID(9)} {
		fs := vfs.NewMem()
		st, _ := openStore(t, fs)
		c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st, MaxAge: 24 * time.Hour})
		c.start()
		c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
		c.write(0, epoch("g", 3, c.fresh("orders")))
		c.write(0, epoch("g", 4, c.fresh("orders")))
		c.write(1, member("h"), epoch("h", 2, c.fresh("orders")))
		require.Equal(t, " 4 3 2", epochs(c.p, "g"))

		if reason == offsetslog.Recreated { // the topic is briefly missing
			require.NoError(t, c.p.GroupsSink().Stop(0))
			require.Equal(t, topicID(9), c.p.GroupsSink().Resume(0).TopicID)
		}
		c.offsets[0] = 0
		require.NoError(t, c.p.GroupsSink().Start(offsetslog.Start{Partition: 0, TopicID: topic, Reason: reason}))
		_, there := c.p.View().Group("g")
		require.False(t, there)
		require.NoError(t, c.p.Flush())
		require.Equal(t, " 3* 2*", epochs(c.p, "g"), "the outcome of the last rebalance is unknown")
		c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
		want := " 2 3* 2*"
		require.NoError(t, c.p.Flush())
		require.Equal(t, want, epochs(c.p, "g"))
		require.Equal(t, " 2", epochs(c.p, "h"))
		require.NoError(t, st.Close())

		st, _ = openStore(t, fs)
		again := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st, MaxAge: 24 * time.Hour})
		require.Equal(t, want, epochs(again.p, "g"), reason)
		again.now = c.now
		again.wait(25 * 60 * 60)
		require.NoError(t, again.p.Flush())
		require.Empty(t, epochs(again.p, "g"))
		require.NoError(t, st.Close())

		st, _ = openStore(t, fs)
		again = newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
		require.Empty(t, epochs(again.p, "g"), "the rows are deleted too")
		require.NoError(t, st.Close())
	}
}
