package cluster_test

import (
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"testing"
	"time"
)

const gib = 1 << 30

// diskWith returns a disk of 500 GiB with the given percentage in use.
func diskWith(percent int64, filling *readings.Filling) readings.Disk {
	return readings.Disk{Dir: "/data", Total: 500 * gib, Available: (100 - percent) * 5 * gib, Inodes: 1000, FreeInodes: 900, Filling: filling}
}

// fullDisk has the space that was left after a real crash.
func fullDisk(c *clustertest.Cluster) readings.Disk {
	disk := diskWith(100, &readings.Filling{
		IsUrgent: true, Since: c.In(-time.Hour), Peak: 99, Filler: &readings.Filler{Topic: "orders", Bytes: 480 * gib},
	})
	disk.Available = 200 << 10
	return disk
}

func TestDiskFilling(t *testing.T) {
	warning, critical := []string{"warning diskFilling: broker 1"}, []string{"critical diskFilling: broker 1"}
	crashed := []string{
		"critical diskFilling: broker 1", "warning brokerDown: broker 1 (effect of diskFilling)",
		"warning underReplicated: the cluster (effect of diskFilling)",
	}
	filledBy := func(filler readings.Filler) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"solo","name":"cleanup.policy","value":"compact"}`)
			c.ReadDisks(1, diskWith(91, &readings.Filling{IsUrgent: true, Since: c.In(0), FullAt: c.In(47 * time.Minute), Filler: &filler}))
		}
	}
	clustertest.CheckRule(t, "diskFilling", clustertest.Cases{
		"steady":         {func(c *clustertest.Cluster) { c.ReadDisks(1, diskWith(80, nil)) }, nil},
		"an old reading": {func(c *clustertest.Cluster) { c.ReadDisksAt(c.In(-time.Hour), 1, fullDisk(c)) }, nil},
		"a topic":        {filledBy(readings.Filler{Topic: "orders", Bytes: 300 * gib, Rate: 18 << 20}), critical},
		"a copy":         {filledBy(readings.Filler{Topic: "orders", Bytes: 300 * gib, Rate: 18 << 20, IsCopying: true}), critical},
		"replicas of a broker that is down": {func(c *clustertest.Cluster) {
			filledBy(readings.Filler{Topic: "orders", Bytes: 300 * gib, Rate: 18 << 20, IsCopying: true})(c)
			c.Crash(1)
		}, []string{"critical diskFilling: broker 1", "warning brokerDown: broker 1", "warning underReplicated: the cluster (effect of brokerDown)"}},
		"a compacted topic":   {filledBy(readings.Filler{Topic: "solo", Bytes: 300 * gib, Rate: 18 << 20, Dirty: 100 * gib}), critical},
		"a cleaner that lags": {filledBy(readings.Filler{Topic: "solo", Bytes: 300 * gib, Rate: 18 << 20, Dirty: 290 * gib}), critical},
		"other files":         {filledBy(readings.Filler{Bytes: 300 * gib, Rate: 18 << 20}), critical},
		"stray partitions":    {filledBy(readings.Filler{Bytes: 300 * gib, Stray: 290 * gib}), critical},
		"a cleaner that gave up": {func(c *clustertest.Cluster) {
			filledBy(readings.Filler{Topic: "solo", Bytes: 300 * gib})(c)
			c.Readings.Update(1, func(n *readings.Node) {
				n.Log = &readings.Log{Uncleanable: []readings.Uncleanable{{Partition: "solo-4", At: c.In(0)}}}
			})
		}, critical},
		"one of several disks, slowly": {func(c *clustertest.Cluster) {
			slow := diskWith(85, &readings.Filling{Since: c.In(0), FullAt: c.In(29*time.Hour + 20*time.Minute)})
			slow.Dir = "/data-1"
			c.ReadDisks(1, diskWith(90, nil), slow)
		}, warning},
		"between two peaks": {func(c *clustertest.Cluster) {
			c.ReadDisks(1, diskWith(92, &readings.Filling{IsUrgent: true, Since: c.In(0), Peak: 98}))
		}, critical},
		"inodes": {func(c *clustertest.Cluster) {
			disk := diskWith(40, &readings.Filling{OfInodes: true, Since: c.In(0), Filler: &readings.Filler{Topic: "orders", Files: 930}})
			disk.FreeInodes = 40
			c.ReadDisks(1, disk)
		}, warning},
		"the broker has crashed since the last reading": {func(c *clustertest.Cluster) {
			disk := fullDisk(c)
			disk.Available = gib
			disk.Rate = 100 << 20
			c.ReadDisksAt(c.In(-15*time.Second), 1, disk)
			c.Crash(1)
			c.Pass(time.Hour)
		}, crashed},
		"the broker has crashed without an impact": {func(c *clustertest.Cluster) { c.Crash(1); c.ReadDisks(1, fullDisk(c)) }, crashed},
	})
}

func TestOneTopicThatFillsSeveralBrokersIsOneProblem(t *testing.T) {
	c := clustertest.New(t)
	fill := func(id kafka.NodeID, topic string, left time.Duration) {
		filler := &readings.Filler{Topic: topic, Bytes: 300 * gib, Rate: 18 << 20}
		c.ReadDisksAt(c.In(0), id, diskWith(91, &readings.Filling{IsUrgent: left < time.Hour, Since: c.In(0), FullAt: c.In(left), Filler: filler}))
	}
	roots := func() (brokers [][]kafka.NodeID) {
		for _, f := range c.Checker().CheckCluster().Findings {
			brokers = append(brokers, f.Brokers)
		}
		return brokers
	}
	fill(1, "orders", 45*time.Minute)
	fill(2, "orders", 46*time.Minute)
	fill(3, "orders", 10*time.Minute)
	require.Equal(t, [][]kafka.NodeID{{1, 2, 3}}, roots())
	assert.Contains(t, c.Checker().CheckCluster().Findings[0].Answer().Effects,
		"The same topic is filling brokers 2 and 3. Broker 3 has only about 10 min left.")
	assert.Equal(t, []string{"critical diskFilling: broker 3 (effect of diskFilling)"}, c.Outlines(subject.OfBroker(3)))

	fill(1, "orders", 5*time.Hour)
	assert.Equal(t, [][]kafka.NodeID{{2, 1, 3}}, roots(), "a warning hides no page")
	fill(3, "solo", 10*time.Minute)
	assert.Equal(t, [][]kafka.NodeID{{2, 1}, {3}}, roots(), "another topic is another problem")
	c.ReadDisksAt(c.In(0), 3, fullDisk(c))
	assert.Equal(t, [][]kafka.NodeID{{2, 1}, {3}}, roots(), "a forecast hides no full disk")
}
