package diagnose

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func (c *testCluster) outlines(id subject.ID) (all []string) {
	report, _ := c.checker().CheckSubject(id)
	for i := range report.Findings {
		all = append(all, outline(&report.Findings[i]))
	}
	return all
}

func TestCauseAccountsForThePartition(t *testing.T) {
	const belowMinISR = "Because 2 partitions are below min.insync.replicas, including orders-0."
	for name, test := range map[string]struct {
		change     func(*testCluster)
		topic, why string
	}{
		"another topic is offline": {func(c *testCluster) {
			c.dropFromISR(3, "solo", "orders")
			c.dropFromISR(1, "orders")
		}, "orders", belowMinISR},
		"another topic is below its minimum": {func(c *testCluster) {
			c.dropFromISR(3, "__consumer_offsets", "orders")
			c.dropFromISR(2, "__consumer_offsets")
		}, "orders", ""},
		"other brokers are down": {func(c *testCluster) {
			c.dropFromISR(3, "solo")
			c.crash(1)
			c.crash(2)
		}, "solo", "Because solo-0 is offline."},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			test.change(c)
			c.Revise = func(s *ClusterState) { s.replication = new(replicationFacts) } // no running broker is at fault
			report, _ := c.checker().CheckSubject(subject.OfTopic(test.topic))
			require.Equal(t, test.why, report.Findings[0].Answer.Why)
			require.Len(t, c.outlines(subject.OfCluster()), 1)
		})
	}
}

func TestOldOutageHidesNoUnderReplication(t *testing.T) {
	c := newTestCluster(t)
	c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"fenced":true}`)
	c.dropFromISR(1, "orders")
	c.pass(time.Minute)
	require.Len(t, c.outlines(subject.OfCluster()), 2, "a broker without replicas explains none")
	c.Metadata(`TopicRecord {"name":"other","topicId":"$77"}`,
		`PartitionRecord {"topicId":"$77","partitionId":0,"replicas":[2,3,4],"isr":[2,3],"leader":2}`)
	require.Equal(t, []string{"warning brokerDown: broker 4"}, c.outlines(subject.OfCluster()), "as in a rolling restart")
	c.pass(time.Hour)
	require.Equal(t, []string{"warning brokerDown: broker 4", "warning underReplicated: the cluster"}, c.outlines(subject.OfCluster()))
}

func TestFailedDirectoryIsNoSecondPageForBrokersThatAreDown(t *testing.T) {
	c := newTestCluster(t)
	c.Metadata(`PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[2],"isr":[2],"directories":["$102"]}`,
		`BrokerRegistrationChangeRecord {"brokerId":1,"brokerEpoch":1,"logDirs":["$200"]}`,
		`ConfigRecord {"resourceType":2,"resourceName":"__consumer_offsets","name":"min.insync.replicas","value":"1"}`,
		`PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[2,3],"leader":2}`)
	c.crash(2)
	c.crash(3)
	require.Equal(t, []string{"critical brokersDown: the cluster", "warning logDirectoryOffline: broker 1"}, c.outlines(subject.OfCluster()))
}

func TestFirstStartIsNoOutage(t *testing.T) {
	c := &testCluster{Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})}
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":true}`, `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":true}`)
	require.Equal(t, []string{"warning brokerDown: broker 1", "warning brokerDown: broker 2"}, c.outlines(subject.OfCluster()))
}

func TestHiddenTopicsAreUnchecked(t *testing.T) {
	c := newTestCluster(t)
	c.MetadataProgress(metadatalog.Progress{TopicsHidden: true})
	require.Len(t, c.checker().CheckCluster().Unchecked, 1)
}

func TestRunningBrokerIsNotClearedOfAClusterProblem(t *testing.T) {
	unchecked := func(change func(*testCluster)) int {
		c := newTestCluster(t)
		change(c)
		report, _ := c.checker().CheckSubject(subject.OfBroker(1))
		return len(report.Unchecked)
	}
	require.Zero(t, unchecked(func(c *testCluster) { c.crash(2) }))
	require.Equal(t, 1, unchecked(func(c *testCluster) { c.dropFromISR(1, "orders") }))
	require.Zero(t, unchecked(func(c *testCluster) { c.loseDisk(2) }), "the finding names its broker")
}
