package diagnose_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestOldOutageHidesNoUnderReplication(t *testing.T) {
	c := clustertest.New(t)
	c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"fenced":true}`)
	c.DropFromISR(1, "orders")
	c.Pass(time.Minute)
	require.Len(t, c.Outlines(subject.OfCluster()), 2, "a broker without replicas explains none")
	c.Metadata(`TopicRecord {"name":"other","topicId":"$77"}`,
		`PartitionRecord {"topicId":"$77","partitionId":0,"replicas":[2,3,4],"isr":[2,3],"leader":2}`)
	require.Equal(t, []string{"warning brokerDown: broker 4"}, c.Outlines(subject.OfCluster()), "as in a rolling restart")
	c.Pass(time.Hour)
	require.Equal(t, []string{"warning brokerDown: broker 4", "warning underReplicated: the cluster"}, c.Outlines(subject.OfCluster()))
}

func TestFailedDirectoryIsNoSecondPageForBrokersThatAreDown(t *testing.T) {
	c := clustertest.New(t)
	c.Metadata(`PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[2],"isr":[2],"directories":["$102"]}`,
		`BrokerRegistrationChangeRecord {"brokerId":1,"brokerEpoch":1,"logDirs":["$200"]}`,
		`ConfigRecord {"resourceType":2,"resourceName":"__consumer_offsets","name":"min.insync.replicas","value":"1"}`,
		`PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[2,3],"leader":2}`)
	c.Crash(2)
	c.Crash(3)
	require.Equal(t, []string{"critical brokersDown: the cluster", "warning logDirectoryOffline: broker 1"}, c.Outlines(subject.OfCluster()))
}

func TestFirstStartIsNoOutage(t *testing.T) {
	c := &clustertest.Cluster{Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})}
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":true}`, `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":true}`)
	require.Equal(t, []string{"warning brokerDown: broker 1", "warning brokerDown: broker 2"}, c.Outlines(subject.OfCluster()))
}

func TestHiddenTopicsAreUnchecked(t *testing.T) {
	c := clustertest.New(t)
	c.MetadataProgress(metadatalog.Progress{TopicsHidden: true})
	require.Len(t, c.Checker().CheckCluster().Unchecked, 1)
}

func TestRunningBrokerIsNotClearedOfAClusterProblem(t *testing.T) {
	unchecked := func(change func(*clustertest.Cluster)) int {
		c := clustertest.New(t)
		change(c)
		report, _ := c.Checker().CheckSubject(subject.OfBroker(1))
		return len(report.Unchecked)
	}
	require.Zero(t, unchecked(func(c *clustertest.Cluster) { c.Crash(2) }))
	require.Equal(t, 1, unchecked(func(c *clustertest.Cluster) { c.DropFromISR(1, "orders") }))
	require.Zero(t, unchecked(func(c *clustertest.Cluster) { c.LoseDisk(2) }), "the finding names its broker")
}
