package rules

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/facts/testimony"
	"github.com/kraftside/kraftside/internal/kafka"
)

func (c *testCluster) loseDisk(broker int) {
	c.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"logDirs":["$200"]}`, broker))
}

func TestLogDirectoryOffline(t *testing.T) {
	// withReading loses broker 1's directory, and adds a reading of it.
	withReading := func(read func(*testCluster) testimony.Disk) func(*testCluster) {
		return func(c *testCluster) {
			broker, _ := c.View().Image.Cluster().Broker(1)
			disk := read(c)
			disk.Dir = "/data-1"
			disk.ID = broker.LogDirs[0]
			if disk.Fault == testimony.DiskOffline { // DescribeLogDirs has no IDs
				disk.ID = kafka.UUID{}
			}
			c.loseDisk(1)
			c.dropFromISR(1, "orders")
			c.readDisks(1, diskWith(50, nil), disk)
		}
	}
	withFault := func(fault string) func(*testCluster) {
		return withReading(func(c *testCluster) testimony.Disk { return testimony.Disk{Fault: fault, FaultSince: c.in(0)} })
	}
	harmless := []string{"warning logDirectoryOffline: broker 1", "warning underReplicated: the cluster (effect of logDirectoryOffline)"}
	testClusterRule(t, logDirectoryOffline, clusterCases{
		"other replicas remain": {func(c *testCluster) { c.loseDisk(1); c.dropFromISR(1, "orders") }, harmless},
		"read-only":             {withFault(testimony.DiskReadOnly), harmless},
		"without a sidecar":     {withFault(testimony.DiskOffline), harmless},
		"full, without a sidecar": {withReading(func(c *testCluster) testimony.Disk {
			return testimony.Disk{Fault: testimony.DiskOffline, FaultSince: c.in(0), LastFull: c.in(0)}
		}), harmless},
		"readable": {withReading(func(*testCluster) testimony.Disk { return diskWith(50, nil) }), harmless},
		"full": {withReading(fullDisk), []string{
			"critical diskFilling: broker 1", "warning logDirectoryOffline: broker 1 (effect of diskFilling)",
			"warning underReplicated: the cluster (effect of diskFilling)",
		}},
		"the only replica": {func(c *testCluster) { c.loseDisk(3); c.dropFromISR(3, "solo") }, []string{
			"critical logDirectoryOffline: broker 3", "critical offlinePartitions: the cluster (effect of logDirectoryOffline)",
		}},
	})
}

// A sidecar of an earlier release reports only how many partitions are affected.
func TestLogDirectoryOfflineWithoutImage(t *testing.T) {
	c := newTestCluster(t)
	c.loseDisk(1)
	found := CheckState(c.checker().diagnoseCluster().state, 0).Findings
	if assert.Len(t, found, 1) {
		assert.Equal(t, "warning logDirectoryOffline: the cluster", outline(&found[0]))
	}
}
