package cluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

func TestLogDirectoryOffline(t *testing.T) {
	// withReading loses broker 1's directory, and adds a reading of it.
	withReading := func(read func(*clustertest.Cluster) readings.Disk) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			broker, _ := c.View().Image.Cluster().Broker(1)
			disk := read(c)
			disk.Dir = "/data-1"
			disk.ID = broker.LogDirs[0]
			if disk.Fault == readings.DiskOffline { // DescribeLogDirs has no IDs
				disk.ID = kafka.UUID{}
			}
			c.LoseDisk(1)
			c.DropFromISR(1, "orders")
			c.ReadDisks(1, diskWith(50, nil), disk)
		}
	}
	withFault := func(fault string) func(*clustertest.Cluster) {
		return withReading(func(c *clustertest.Cluster) readings.Disk { return readings.Disk{Fault: fault, FaultSince: c.In(0)} })
	}
	harmless := []string{"warning logDirectoryOffline: broker 1", "warning underReplicated: the cluster (effect of logDirectoryOffline)"}
	clustertest.CheckRule(t, "logDirectoryOffline", clustertest.Cases{
		"other replicas remain": {func(c *clustertest.Cluster) { c.LoseDisk(1); c.DropFromISR(1, "orders") }, harmless},
		"read-only":             {withFault(readings.DiskReadOnly), harmless},
		"without a sidecar":     {withFault(readings.DiskOffline), harmless},
		"full, without a sidecar": {withReading(func(c *clustertest.Cluster) readings.Disk {
			return readings.Disk{Fault: readings.DiskOffline, FaultSince: c.In(0), LastFull: c.In(0)}
		}), harmless},
		"readable": {withReading(func(*clustertest.Cluster) readings.Disk { return diskWith(50, nil) }), harmless},
		"full": {withReading(fullDisk), []string{
			"critical diskFilling: broker 1", "warning logDirectoryOffline: broker 1 (effect of diskFilling)",
			"warning underReplicated: the cluster (effect of diskFilling)",
		}},
		"the only replica": {func(c *clustertest.Cluster) { c.LoseDisk(3); c.DropFromISR(3, "solo") }, []string{
			"critical logDirectoryOffline: broker 3", "critical offlinePartitions: the cluster (effect of logDirectoryOffline)",
		}},
	})
}

func TestLogDirectoryOfflineInPolledMetadata(t *testing.T) {
	c := clustertest.New(t)
	roots := func() (all []string) {
		polled := engine.NewShared(c.View(), c.Now(), nil)
		polled.PolledMetadata = true
		for _, f := range cluster.Diagnose(&polled, c.Checker().ClusterState()).Causes {
			if f.ExplainedBy.IsZero() {
				all = append(all, clustertest.Outline(f))
			}
		}
		return all
	}
	c.Pass(time.Hour)
	c.DropFromISR(3, "orders", "solo")
	c.Pass(5 * time.Minute)
	assert.NotContains(t, roots(), "critical logDirectoryOffline: broker 3")
	c.ReadDisksAt(c.In(0), 3, diskWith(50, nil), readings.Disk{Dir: "/data-1", Fault: readings.DiskOffline, FaultSince: c.In(0)})
	assert.Equal(t, []string{"critical logDirectoryOffline: broker 3"}, roots())

	c.Metadata(`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":1,"fenced":1}`)
	c.Pass(20 * time.Second)
	c.Unfence(3)
	assert.NotContains(t, roots(), "critical logDirectoryOffline: broker 3", "the reading predates the restart")
}
