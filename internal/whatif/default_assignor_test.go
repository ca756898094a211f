package whatif_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// Each of two members owns two of four partitions, which grow to six. Uniform moves none of them, and range moves one.
func TestDefaultAssignor(t *testing.T) {
	s := &scenario{Cluster: webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})}
	s.brokers([]string{"1"})
	s.topic("9", kafka.OffsetsTopic, []string{"1"})
	s.topic("1", "orders", []string{"1", "1", "1", "1"})
	s.Groups(0,
		`5 {"groupId":"g","memberId":"a"} {"subscribedTopicNames":["orders"],"classicMemberMetadata":null}`,
		`5 {"groupId":"g","memberId":"b"} {"subscribedTopicNames":["orders"],"classicMemberMetadata":null}`,
		`3 {"groupId":"g"} {"epoch":2,"metadataHash":"$hash orders"}`,
		`7 {"groupId":"g","memberId":"a"} {"topicPartitions":[{"topicId":"$1","partitions":[0,1]}]}`,
		`7 {"groupId":"g","memberId":"b"} {"topicPartitions":[{"topicId":"$1","partitions":[2,3]}]}`,
		`6 {"groupId":"g"} {"assignmentEpoch":2}`,
		`8 {"groupId":"g","memberId":"a"} {"memberEpoch":2,"assignedPartitions":[{"topicId":"$1","partitions":[0,1]}]}`,
		`8 {"groupId":"g","memberId":"b"} {"memberEpoch":2,"assignedPartitions":[{"topicId":"$1","partitions":[2,3]}]}`)
	moves := func(assignors string) *whatif.Moves {
		s.BrokerTold(1, []brokerconfig.Config{{Name: "group.consumer.assignors", Value: assignors}})
		plan, err := s.plan(t, []string{`{"kind":"addPartitions","topic":"orders","partitions":6}`})
		require.NoError(t, err)
		g, _ := s.View().Group("g")
		p, isAffected := plan.Predict(whatif.Group{Group: g.Group, Partition: g.Partition, Answer: g.Answer})
		require.True(t, isAffected)
		return p.Moves
	}
	require.Equal(t, 0, moves("uniform,range").Moved)
	require.Equal(t, 1, moves("range, uniform").Moved)
	require.Equal(t, 1, moves("org.apache.kafka.coordinator.group.assignor.RangeAssignor").Moved)
	require.Nil(t, moves("com.example.RangeAssignor,uniform"))
}
