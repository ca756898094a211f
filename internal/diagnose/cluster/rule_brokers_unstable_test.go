package cluster_test

import (
	"testing"
	"time"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

func TestBrokersUnstable(t *testing.T) {
	// outage stops two brokers some time apart, and brings them back a minute later.
	outage := func(stop func(*clustertest.Cluster, kafka.NodeID), apart time.Duration) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			stop(c, 1)
			c.Pass(apart)
			stop(c, 2)
			c.Pass(time.Minute)
			for _, id := range []kafka.NodeID{1, 2} {
				c.Restart(id)
				c.Rejoin(id)
			}
		}
	}
	crash, shutDown := (*clustertest.Cluster).Crash, (*clustertest.Cluster).ShutDown
	inTurn := outage(crash, 30*time.Second)
	clustertest.CheckRule(t, "brokersUnstable", clustertest.Cases{
		"they crashed in turn":  {inTurn, []string{"critical brokersUnstable: the cluster"}},
		"they crashed together": {outage(crash, time.Second), nil},
		"they were shut down":   {outage(shutDown, 30*time.Second), nil},
		"one is restarted after 6 minutes": {func(c *clustertest.Cluster) {
			inTurn(c)
			c.Pass(time.Minute)
			c.ShutDown(1)
			c.Restart(1)
			c.Rejoin(1)
		}, nil},
		"they have run for 6 minutes": {func(c *clustertest.Cluster) { inTurn(c); c.Pass(time.Minute) }, nil},
	})
}
