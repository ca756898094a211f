package pipeline_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestInitialReplayNotifiesNobody(t *testing.T) {
	events := 0
	c := webtest.New(t, pipeline.Options{
		NodeID: 1, Scope: pipeline.Local, ClusterID: "cluster-a", Exports: &pipeline.Exports{SlowAfter: time.Hour},
		OnChange: func(*history.Entry) { events++ },
	})
	rebalance := func(epoch int) {
		c.Groups(0, fmt.Sprintf(`3 {"groupId":"g"} {"epoch":%d}`, epoch))
		c.Wait(10 * time.Second)
	}
	c.MetadataProgress(metadatalog.Progress{Replaying: true, HighWatermark: 1000})
	c.Metadata(
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
	)
	require.Zero(t, events)
	require.Len(t, slices.Collect(c.View().Changes(math.MaxInt64)), 1, "the change is in the history")
	c.MetadataProgress(metadatalog.Progress{Replaying: true, HighWatermark: 1000})
	rebalance(1)
	c.Metadata(`NoOpRecord {}`)
	require.False(t, c.View().Metadata.Replaying)
	require.Empty(t, c.Pending(10), "broker 1 may have been the coordinator only in the past")

	rebalance(2)
	c.Metadata(`TopicRecord {"name":"orders","topicId":"$1"}`)
	require.Equal(t, 1, events)
	require.Len(t, c.Pending(10), 1)
}
