package diagnose

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

func (c *testCluster) loseDisk(broker int) {
	c.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"logDirs":["$200"]}`, broker))
}

func TestLogDirectoryOffline(t *testing.T) {
	// withReading loses broker 1's directory, and adds a reading of it.
	withReading := func(read func(*testCluster) readings.Disk) func(*testCluster) {
		return func(c *testCluster) {
			broker, _ := c.View().Image.Cluster().Broker(1)
			disk := read(c)
			disk.Dir = "/data-1"
			disk.ID = broker.LogDirs[0]
			if disk.Fault == readings.DiskOffline { // DescribeLogDirs has no IDs
				disk.ID = kafka.UUID{}
			}
			c.loseDisk(1)
			c.dropFromISR(1, "orders")
			c.readDisks(1, diskWith(50, nil), disk)
		}
	}
	withFault := func(fault string) func(*testCluster) {
		return withReading(func(c *testCluster) readings.Disk { return readings.Disk{Fault: fault, FaultSince: c.in(0)} })
	}
	harmless := []string{"warning logDirectoryOffline: broker 1", "warning underReplicated: the cluster (effect of logDirectoryOffline)"}
	testClusterRule(t, logDirectoryOffline, clusterCases{
		"other replicas remain": {func(c *testCluster) { c.loseDisk(1); c.dropFromISR(1, "orders") }, harmless},
		"read-only":             {withFault(readings.DiskReadOnly), harmless},
		"without a sidecar":     {withFault(readings.DiskOffline), harmless},
		"full, without a sidecar": {withReading(func(c *testCluster) readings.Disk {
			return readings.Disk{Fault: readings.DiskOffline, FaultSince: c.in(0), LastFull: c.in(0)}
		}), harmless},
		"readable": {withReading(func(*testCluster) readings.Disk { return diskWith(50, nil) }), harmless},
		"full": {withReading(fullDisk), []string{
			"critical diskFilling: broker 1", "warning logDirectoryOffline: broker 1 (effect of diskFilling)",
			"warning underReplicated: the cluster (effect of diskFilling)",
		}},
		"the only replica": {func(c *testCluster) { c.loseDisk(3); c.dropFromISR(3, "solo") }, []string{
			"critical logDirectoryOffline: broker 3", "critical offlinePartitions: the cluster (effect of logDirectoryOffline)",
		}},
	})
}

func TestLogDirectoryOfflineInPolledMetadata(t *testing.T) {
	c := newTestCluster(t)
	roots := func() (all []string) {
		checker := c.checker()
		polled := checker.commonFacts()
		polled.polledMetadata = true
		for _, f := range diagnoseAll(polled, checker.diagnoseCluster().state, []kafka.NodeID{1, 2, 3}).roots().Findings {
			all = append(all, outline(&f))
		}
		return all
	}
	c.pass(time.Hour)
	c.dropFromISR(3, "orders", "solo")
	c.pass(5 * time.Minute)
	assert.NotContains(t, roots(), "critical logDirectoryOffline: broker 3")
	c.readDisksAt(c.in(0), 3, diskWith(50, nil), readings.Disk{Dir: "/data-1", Fault: readings.DiskOffline, FaultSince: c.in(0)})
	assert.Equal(t, []string{"critical logDirectoryOffline: broker 3"}, roots())

	c.Metadata(`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":1,"fenced":1}`)
	c.pass(20 * time.Second)
	c.unfence(3)
	assert.NotContains(t, roots(), "critical logDirectoryOffline: broker 3", "the reading predates the restart")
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
