package cluster_test

import (
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

func TestWritesLost(t *testing.T) {
	discard := func(age time.Duration, committed int64) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			at := c.In(clustertest.UntilChecked - age)
			ranges := []readings.DiscardedRange{{Topic: "orders", First: 1000, Last: 1121, Messages: 122, Committed: committed}}
			c.Readings.Update(2, func(n *readings.Node) {
				n.Discarded = &readings.Discarded{Since: at, At: at, Messages: 122, Committed: committed, Partitions: 1, Ranges: ranges}
			})
		}
	}
	clustertest.CheckRule(t, "writesLost", clustertest.Cases{
		"an hour ago":              {discard(time.Hour, 0), nil},
		"above the high watermark": {discard(time.Minute, 0), []string{"warning writesLost: broker 2"}},
		"below the high watermark": {discard(time.Minute, 100), []string{"critical writesLost: broker 2"}},
		"the broker is still down": {
			func(c *clustertest.Cluster) {
				c.Readings.Update(2, func(n *readings.Node) { n.SilentSince = c.In(-7 * time.Second) })
				c.Crash(2)
				discard(clustertest.UntilChecked, 0)(c)
			},
			[]string{"warning brokerDown: broker 2", "warning underReplicated: the cluster (effect of brokerDown)", "warning writesLost: broker 2"},
		},
	})
}
