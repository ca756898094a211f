package rebalance

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/topichash"
)

// TestBusyCluster moves the partitions of two topics to another broker one at a time, and then subscribes a group to
// both topics. The topics' old hashes could be combined in thousands of ways, but every move evicts the topic's cached
// hash. No combinations need to be tried, so rebalances are explained as accurately during constant reassignments as in
// an idle cluster.
func TestBusyCluster(t *testing.T) {
	s := newScenario()
	s.now = 1_000
	s.metadata(t, false, `RegisterBrokerRecord {"brokerId":1,"rack":"a"}
RegisterBrokerRecord {"brokerId":2,"rack":"b"}
TopicRecord {"name":"orders","topicId":"$1"}
TopicRecord {"name":"returns","topicId":"$2"}`)
	const partitions = 12
	for p := range partitions {
		s.metadata(t, false, fmt.Sprintf(`PartitionRecord {"topicId":"$1","partitionId":%[1]d,"replicas":[1],"isr":[1],"leader":1}
PartitionRecord {"topicId":"$2","partitionId":%[1]d,"replicas":[1],"isr":[1],"leader":1}`, p))
	}
	for p := range partitions {
		for id := 1; id <= 2; id++ {
			for _, replicas := range []string{"[2,1]", "[2]"} {
				s.now += 1_000
				s.metadata(t, false, fmt.Sprintf(`PartitionChangeRecord {"topicId":"$%d","partitionId":%d,"replicas":%s,"isr":[2],"leader":2}`, id, p, replicas))
			}
		}
	}
	s.now += 10_000
	s.groups(t, `5 g m1 {"subscribedTopicNames":["orders","returns"]}
3 g {"epoch":2,"metadataHash":"$hash orders returns"}`)
	s.now += 10_000
	s.metadata(t, false, `PartitionRecord {"topicId":"$1","partitionId":12,"replicas":[1],"isr":[1],"leader":1}`)
	s.now += 100
	s.groups(t, `3 g {"epoch":3,"metadataHash":"$hash orders returns"}`)

	cause := s.e.Group("g")[0].Causes[0]
	require.Equal(t, "topic orders grew from 12 to 13 partitions", cause.Summary)
	require.Equal(t, Certain, cause.Confidence)
	require.Len(t, cause.Evidence, 1)
	s.requireOrderIndependent(t, 50)
}

// TestRackNoticedLate restarts broker 2 in another rack, and changes the metadata of a thousand other topics before it
// changes topic orders. The metadata image from before the restart has been dropped by then, but the rebalance is still
// fully explained because a group subscribes to orders.
func TestRackNoticedLate(t *testing.T) {
	s := newScenario()
	s.hashes = topichash.NewCache(topichash.Kafka, s.image)
	s.hashes.Subscribe("orders")
	s.e = New(s.image, Options{ClusterID: "c", Hashes: s.hashes})
	s.partition = s.e.Partition(recordtest.TopicID(9), s.shard, 0)
	at := func(ms int64, records string) {
		s.now = ms
		s.metadata(t, false, records)
	}
	at(1_000, `RegisterBrokerRecord {"brokerId":1,"rack":"a"}
RegisterBrokerRecord {"brokerId":2,"rack":"b"}
TopicRecord {"name":"orders","topicId":"$1"}
PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`)
	s.groups(t, `5 g m1 {"subscribedTopicNames":["orders"]}
3 g {"epoch":2,"metadataHash":"$hash orders"}`)
	at(2_000, `RegisterBrokerRecord {"brokerId":2,"rack":"c"}`)
	for i := range history.DefaultPast.Images {
		at(int64(3_000+i), fmt.Sprintf(`TopicRecord {"name":"other-%d","topicId":"$%d"}`, i, 100+i))
	}
	at(10_000, `PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1]}`)
	s.now = 10_100
	s.groups(t, `3 g {"epoch":3,"metadataHash":"$hash orders"}`)

	require.Greater(t, s.e.past.Oldest().Provenance().AppendTime, int64(2_000))
	cause := s.e.Group("g")[0].Causes[0]
	require.Equal(t, "broker 2 moved from b to c, which changed the replica racks of topic orders", cause.Summary)
	require.Equal(t, Certain, cause.Confidence)
	require.Equal(t, TopicTouched, cause.Trigger.Kind)
}
