package group

import (
	"fmt"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/stretchr/testify/require"
	"testing"
)

func TestSeesOnlyGroupsOfFollowedPartitions(t *testing.T) {
	for replica, sees := range map[int]bool{1: true, 2: false} {
		c := webtest.New(t, pipeline.Options{Scope: pipeline.Local, NodeID: 1})
		require.False(t, seesGroup(c.Pipeline.View(), "g"), "the group's partition is unknown")
		c.Metadata(
			`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
			fmt.Sprintf(`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[%d],"isr":[%[1]d],"leader":%[1]d}`, replica),
		)
		if sees {
			c.Groups(0, `3 {"groupId":"other"} {"epoch":1}`)
		}
		require.Equal(t, sees, seesGroup(c.Pipeline.View(), "g"), "replica on broker %d", replica)
	}
}
