package diagnose

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

func (c *testCluster) related(id subject.ID) (all []string) {
	for _, f := range c.checker().related(id) {
		all = append(all, f.Text.Summary)
	}
	return all
}

func TestBlockedReassignmentConcernsOnlyItsTopicAndItsTarget(t *testing.T) {
	c := newTestCluster(t)
	c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"fenced":true}`,
		`PartitionChangeRecord {"topicId":"$2","partitionId":0,"replicas":[3,4],"addingReplicas":[4],"directories":["$103","$104"]}`)
	c.pass(3 * time.Minute)
	want := []string{"solo-0 is being reassigned to unavailable broker 4"}
	require.Equal(t, want, c.related(subject.OfTopic("solo")))
	require.Equal(t, want, c.related(subject.OfBroker(4)))
	require.Empty(t, c.related(subject.OfTopic("orders")))
	require.Empty(t, c.related(subject.OfBroker(1)))
	other, _ := c.checker().CheckSubject(subject.OfBroker(1))
	require.Empty(t, other.Unchecked)
}

func TestInformationalFindingCastsNoDoubt(t *testing.T) {
	c := newTestCluster(t)
	c.throttle("orders", "*")
	require.Equal(t, []string{"info throttleLeftOver: the cluster"}, c.outlines(subject.OfCluster()))
	for _, id := range []kafka.NodeID{1, 2, 3} {
		report, _ := c.checker().CheckSubject(subject.OfBroker(id))
		require.Empty(t, report.Unchecked, id)
	}
	require.Equal(t, []string{"A replication throttle is set on topic orders without a reassignment"}, c.related(subject.OfTopic("orders")))
	require.Empty(t, c.related(subject.OfTopic("solo")))
}
