package diagnose_test

import (
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/stretchr/testify/require"
	"testing"
	"time"
)

func related(c *clustertest.Cluster, id subject.ID) (all []string) {
	for _, f := range c.Checker().Related(id) {
		all = append(all, f.Text.Summary)
	}
	return all
}

func TestBlockedReassignmentConcernsOnlyItsTopicAndItsTarget(t *testing.T) {
	c := clustertest.New(t)
	c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"fenced":true}`,
		`PartitionChangeRecord {"topicId":"$2","partitionId":0,"replicas":[3,4],"addingReplicas":[4],"directories":["$103","$104"]}`)
	c.Pass(3 * time.Minute)
	want := []string{"solo-0 is being reassigned to unavailable broker 4"}
	require.Equal(t, want, related(c, subject.OfTopic("solo")))
	require.Equal(t, want, related(c, subject.OfBroker(4)))
	require.Empty(t, related(c, subject.OfTopic("orders")))
	require.Empty(t, related(c, subject.OfBroker(1)))
	other, _ := c.Checker().CheckSubject(subject.OfBroker(1))
	require.Empty(t, other.Unchecked)
}

func TestInformationalFindingCastsNoDoubt(t *testing.T) {
	c := clustertest.New(t)
	c.Throttle("orders", "*")
	require.Equal(t, []string{"info throttleLeftOver: the cluster"}, c.Outlines(subject.OfCluster()))
	for _, id := range []kafka.NodeID{1, 2, 3} {
		report, _ := c.Checker().CheckSubject(subject.OfBroker(id))
		require.Empty(t, report.Unchecked, id)
	}
	require.Equal(t, []string{"A replication throttle is set on topic orders without a reassignment"}, related(c, subject.OfTopic("orders")))
	require.Empty(t, related(c, subject.OfTopic("solo")))
}
