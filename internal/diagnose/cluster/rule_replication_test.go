package cluster_test

import (
	"errors"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/stretchr/testify/assert"
	"strings"
	"testing"
)

func TestOfflinePartitions(t *testing.T) {
	clustertest.CheckRule(t, "offlinePartitions", clustertest.Cases{
		"all brokers are up": {func(c *clustertest.Cluster) { c.DropFromISR(3, "solo") }, []string{"critical offlinePartitions: the cluster"}},
	})
}

func TestUnderMinISRPartitions(t *testing.T) {
	clustertest.CheckRule(t, "underMinIsrPartitions", clustertest.Cases{
		"a new replica is required": {func(c *clustertest.Cluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"solo","name":"min.insync.replicas","value":"2"}`)
			c.ReassignSolo()
		}, []string{"critical underMinIsrPartitions: the cluster"}},
		"two followers lag": {func(c *clustertest.Cluster) {
			c.DropFromISR(1, "orders", "__consumer_offsets")
			c.DropFromISR(3, "orders", "__consumer_offsets")
		}, []string{"critical underMinIsrPartitions: the cluster", "warning underReplicated: the cluster (effect of underMinIsrPartitions)"}},
	})
}

func TestUnderReplicated(t *testing.T) {
	clustertest.CheckRule(t, "underReplicated", clustertest.Cases{
		"one follower lags": {func(c *clustertest.Cluster) { c.DropFromISR(1, "orders") }, []string{"warning underReplicated: the cluster"}},
	})
}

func TestLastReplicaIsAnOutageIfTheMinimumIsUnknown(t *testing.T) {
	c := clustertest.New(t)
	c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":null}`)
	c.BrokerUntold(errors.New("kraftside needs DESCRIBE_CONFIGS"))
	c.SetISR("orders", 2, 3)
	assert.NotContains(t, strings.Join(c.Outlines(subject.OfCluster()), ","), "critical")
	c.SetISR("orders", 2)
	assert.Contains(t, c.Outlines(subject.OfCluster()), "critical underMinIsrPartitions: the cluster")
}
