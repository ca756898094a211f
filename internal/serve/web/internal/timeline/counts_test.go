package timeline

import (
	"fmt"
	"iter"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

var always = Question{Until: 1 << 42, Selects: func(string) bool { return true }}

// Rebalances that are not retained in full are still counted for a week, even across a restart.
func TestStorm(t *testing.T) {
	dir := t.TempDir()
	start := func() (*webtest.Cluster, *store.Store) {
		s, _, err := store.Open(dir, store.Options{ClusterID: "aaaaaaaaaaaaaaaaaaaaaa"})
		require.NoError(t, err)
		return webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All, Store: s}), s
	}
	c, s := start()
	c.Metadata(`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`, `PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	for epoch := 1; epoch <= 120; epoch++ {
		c.Groups(0, fmt.Sprintf(`5 {"groupId":"g","memberId":"m%d"} {}`, epoch), fmt.Sprintf(`3 {"groupId":"g"} {"epoch":%d}`, epoch))
	}
	require.NoError(t, s.Close())

	c, s = start()
	c.Wait(6 * 24 * time.Hour)
	lane := New(c.View(), c.Tallies, always).Lanes[0]
	require.Equal(t, 120, lane.Total)
	require.Len(t, lane.Rebalances, 50)
	require.Len(t, lane.Counts, 2, "70 s spans two one-minute intervals")
	require.Equal(t, "memberJoined", lane.Counts[1].Cause)

	for range 2 { // the disk may be busy the first time
		require.NoError(t, s.Flush())
		c.Wait(48 * time.Hour)
	}
	require.NoError(t, s.Flush())
	left, err := s.LoadTallies(0, rebalance.Tally{At: math.MaxInt64}, 10)
	require.NoError(t, err)
	require.Empty(t, left)
	require.NoError(t, s.Close())
}

// If there are too many counts, they are merged into longer intervals with the same total.
func TestLongerSteps(t *testing.T) {
	const minutes, groups = 400, 100
	tallies := func(int64, int64) iter.Seq2[*rebalance.Tally, error] {
		return func(yield func(*rebalance.Tally, error) bool) {
			for i := minutes*groups - 1; i >= 0; i-- {
				yield(&rebalance.Tally{Group: fmt.Sprint(i % groups), At: int64(i/groups) * rebalance.Minute, Counts: []rebalance.Count{{Rebalances: 3}}}, nil)
			}
		}
	}
	got := New(webtest.New(t, pipeline.Options{}).View(), tallies, always)
	require.Nil(t, got.CountedSince)
	require.Len(t, got.Lanes, groups)
	for _, lane := range got.Lanes {
		require.Equal(t, 3*minutes, lane.Total)
		require.Len(t, lane.Counts, minutes/2)
	}
}
