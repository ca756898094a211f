package pipeline

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// dropImages reassigns an unrelated topic until the metadata history has dropped all earlier images.
func (c *cluster) dropImages() {
	c.apply(topic(2, "unrelated"), partition(2, 0, "[1]", 1))
	for i := range history.DefaultPast.Images {
		c.apply(change(2, 0, fmt.Sprintf(`"replicas":[%d],"isr":[%[1]d],"leader":%[1]d`, 2+i%2)))
	}
}

// A rack change makes a group stale while its partition is loading, so no verdict has read the topic's hashes at the crash.
func TestStaleGroupSurvivesCrashWhileLoading(t *testing.T) {
	for name, beforeCrash := range map[string]func(*cluster){
		"images retained": func(*cluster) {},
		"images dropped":  (*cluster).dropImages,
	} {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewCrashableMem()
			st, _ := openStore(t, fs)
			c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
			c.start()
			c.append(0, member("g"))
			stored := c.fresh("orders")
			c.apply(broker(1, "rack-7"))
			moved, movedAt := c.metadata-1, c.now
			beforeCrash(c)
			require.NoError(t, c.p.Flush())
			crashed := diskAt(fs)
			require.NoError(t, st.Close())

			st, _ = openStore(t, crashed)
			defer func() { require.NoError(t, st.Close()) }()
			again := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
			again.now, again.offsets = c.now, c.offsets
			again.write(0, epoch("g", 2, stored))
			again.apply(broker(3, "rack-3")) // the metadata log is now newer than the stored hash
			again.wait(60)
			require.Equal(t, movedAt, again.requireVerdict("g", topichash.Stale).Answer.Since)
			origin, _ := again.p.View().TopicHashed("orders")
			require.Equal(t, moved, origin.Offset)
		})
	}
}

// The view keeps a topic's records after the history has dropped them, until the topic or its hash changes.
func TestUnrelatedRackChangeKeepsTopicRecords(t *testing.T) {
	defaults := history.DefaultPast
	t.Cleanup(func() { history.DefaultPast = defaults })
	history.DefaultPast = history.PastOptions{Images: 8, Touches: 4}

	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode})
	c.start()
	c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
	c.apply(partition(1, 2, "[1,2]", 1))
	grown := c.metadata - 1
	c.dropImages()
	c.apply(broker(4, "rack-4"))

	touched, known := c.p.View().TopicTouched("orders")
	require.True(t, known)
	require.Equal(t, grown, touched.Offset)
	origin, _ := c.p.View().TopicHashed("orders")
	require.Equal(t, "PartitionRecord", origin.Type)
	require.Equal(t, grown, origin.Offset)
}

// A partition may load for a long time, which must not hide the hash origins of other partitions' topics.
func TestVisibleGroupHasHashOriginWhileOthersLoad(t *testing.T) {
	requireOrigin := func(c *cluster, want kafka.Offset) {
		origin, known := c.p.View().TopicHashed("orders")
		require.True(c.t, known)
		require.Equal(c.t, want, origin.Offset)
	}
	t.Run("the hash is unchanged", func(t *testing.T) {
		c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode})
		c.start()
		created := c.metadata - 1
		c.append(1, member("loading"))
		c.append(0, member("g"), epoch("g", 2, c.fresh("orders")))
		c.apply(broker(4, "rack-4"))
		c.reach(0, c.offsets[0])
		requireOrigin(c, created)
	})
	t.Run("the coordinator stores no hash", func(t *testing.T) {
		c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode})
		c.start()
		c.apply(strings.Replace(broker(1, "rack-1"), `"maxSupportedVersion":33`, `"maxSupportedVersion":25`, 1))
		c.append(1, member("loading"))
		c.write(0, member("g"), epoch("g", 2, 0))
		c.requireVerdict("g", topichash.None)
		c.apply(partition(1, 2, "[1,2]", 1))
		requireOrigin(c, c.metadata-1)
	})
}
