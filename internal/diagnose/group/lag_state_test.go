package group

import (
	"context"
	"fmt"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/kafka"
	"github.com/stretchr/testify/require"
	"slices"
	"testing"
	"time"
)

// One member owns both partitions of orders. It commits in partition 1, more slowly than producers write, and never in 0.
func TestStarvedPartitionIsNotShownAsStalled(t *testing.T) {
	c, end := newCluster(t), int64(0)
	commit := func(partition int, offset int64) string {
		return fmt.Sprintf(`1 {"group":"g","topic":"orders","partition":%d} {"offset":%d,"commitTimestamp":%d}`,
			partition, offset, c.Now().UnixMilli())
	}
	const member = `{"groupId":"g","memberId":"m"}`
	c.Groups(0, `5 `+member+` {"subscribedTopicNames":["orders"]}`,
		`8 `+member+` {"assignedPartitions":[{"topicId":"$1","partitions":[0,1]}]}`, commit(0, 0), commit(1, 0))
	tracker := lag.New(lag.Options{
		Pipeline: c.Pipeline, Now: c.Now,
		Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			a := new(lag.Answer)
			for _, p := range q.Ends {
				a.Ends = append(a.Ends, lag.End{Partition: p, End: end})
			}
			return a, nil
		},
	})
	for range 36 {
		tracker.Round(t.Context())
		c.Wait(5 * time.Second)
		end += 100
		c.Groups(0, commit(1, end/2))
	}
	require.Equal(t, lag.Stalled, tracker.Group("g").State)

	v := c.View()
	g, _ := v.Group("g")
	checker := newChecker(v, c.Now(), c.AppendOffsets, tracker)
	found := checker.Check(g).Findings
	require.Len(t, found, 1)
	require.Equal(t, engine.Kind("fallingBehind"), found[0].Kind)
	shown := checker.Lag(g)
	require.Equal(t, []lag.State{lag.FallingBehind, lag.FallingBehind}, []lag.State{shown.State, shown.Partitions[0].State})
	require.Equal(t, []*lag.Group{shown}, slices.Collect(checker.Lags))
}
