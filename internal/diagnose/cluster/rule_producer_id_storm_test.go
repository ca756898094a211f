package cluster_test

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
	"time"
)

func TestProducerIDStorm(t *testing.T) {
	take := func(c *clustertest.Cluster, blocks int, over time.Duration) {
		c.Repeat(blocks, over, func(int) { c.TakeProducerIDs() })
	}
	want := []string{"warning producerIdStorm: the cluster"}
	clustertest.CheckRule(t, "producerIdStorm", clustertest.Cases{
		"fast":                         {func(c *clustertest.Cluster) { take(c, 280, 4*time.Minute) }, want},
		"slow":                         {func(c *clustertest.Cluster) { take(c, 200, 4*time.Hour) }, want},
		"rolling restart of producers": {func(c *clustertest.Cluster) { take(c, 30, 3*time.Minute) }, nil},
		"ended": {func(c *clustertest.Cluster) {
			take(c, 280, 4*time.Minute)
			c.Pass(6 * time.Minute)
		}, nil},
		"a broker restarts again and again": {func(c *clustertest.Cluster) {
			c.Repeat(200, time.Hour, func(i int) {
				c.Metadata(fmt.Sprintf(
					`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"incarnationId":"$%d","rack":null,"fenced":false,"logDirs":["$101"]}`, i+1))
				c.TakeProducerIDs()
			})
			c.Revise = func(s *cluster.State) { s.Episodes = nil }
		}, nil},
		"batch headers name the topic": {func(c *clustertest.Cluster) {
			for range 3 {
				take(c, 25, 30*time.Minute)
				c.Pass(24 * time.Hour)
			}
			take(c, 280, 4*time.Minute)
			c.Readings.Update(2, func(n *readings.Node) {
				n.NewProducers = []readings.NewProducers{
					{Topic: "solo", Batches: 20, Count: 20, Span: 10_000}, {Topic: "orders", Batches: 200, Count: 188, Span: 170},
				}
			})
		}, want},
	})
}
