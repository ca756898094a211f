package logends

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each partition of a share group is reported, whatever happened to the others.
func TestSharePartitionErrors(t *testing.T) {
	o := new(Shares).read(&kmsg.DescribeShareGroupOffsetsResponseGroup{
		Topics: []kmsg.DescribeShareGroupOffsetsResponseGroupTopic{{
			Topic: "orders",
			Partitions: []kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{
				{Partition: 0, StartOffset: 70, Lag: 3},
				{Partition: 1, ErrorCode: kerr.NotLeaderForPartition.Code}, // Kafka leaves the start offset at 0
				{Partition: 2, StartOffset: -1, Lag: -1},
			},
		}},
	}, 1, 1000)
	require.NoError(t, o.err)
	require.Len(t, o.list, 3)
	require.Equal(t, []int64{70, -1, -1}, []int64{o.list[0].Start, o.list[1].Start, o.list[2].Start})
	require.Contains(t, o.list[1].Problem, "NOT_LEADER")
}
