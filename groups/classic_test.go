package groups

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
)

// kafka-go declares subscription version 1 but sends version 0, and kafka-python assigns topics without partitions.
func TestClassicMemberWithIrregularProtocolData(t *testing.T) {
	assignment, err := (&record.ConsumerProtocolAssignment{AssignedPartitions: []record.ProtocolTopicPartitions{
		{Topic: "idle", Partitions: []int32{}}, {Topic: "t", Partitions: []int32{1}},
	}}).Append([]byte{0, 0}, 0)
	require.NoError(t, err)
	c := new(Shard).packClassic(&record.GroupMetadataValue{ProtocolType: "consumer", Members: []record.MemberMetadata{{
		Subscription: []byte("\x00\x01\x00\x00\x00\x01\x00\x01t\xff\xff\xff\xff"), Assignment: assignment,
	}}})
	require.Equal(t, []string{"t"}, c.members[0].SubscribedTopics)
	require.Equal(t, []TopicPartitions{{Topic: "t", Partitions: []int32{1}}}, c.members[0].Assigned)
}
