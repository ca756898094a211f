package pipeline_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/pipeline"
)

func TestOnlyRunningFollowersStallReplication(t *testing.T) {
	c := threePartitions(t)
	stalls := func(number int32) []pipeline.ReplicationStall {
		p, _ := c.View().Partition(number)
		return p.Replication.Stalls
	}
	c.Metadata(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":false}`)
	c.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[1]}`)
	at := c.Now().UnixMilli()
	require.Equal(t, []pipeline.ReplicationStall{{Follower: 2, From: at, Until: at}}, stalls(0))

	c.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":1,"isr":[1]}`, `FenceBrokerRecord {"id":2,"epoch":1}`)
	require.Empty(t, stalls(1), "the controller removes a fenced broker immediately")
	require.Len(t, stalls(0), 1)
}
