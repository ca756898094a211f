package diagnose

import (
	"fmt"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

func TestProducerIDStorm(t *testing.T) {
	take := func(c *testCluster, blocks int, over time.Duration) {
		c.repeat(blocks, over, func(int) { c.takeProducerIDs() })
	}
	want := []string{"warning producerIdStorm: the cluster"}
	testClusterRule(t, "producerIdStorm", clusterCases{
		"fast":                         {func(c *testCluster) { take(c, 280, 4*time.Minute) }, want},
		"slow":                         {func(c *testCluster) { take(c, 200, 4*time.Hour) }, want},
		"rolling restart of producers": {func(c *testCluster) { take(c, 30, 3*time.Minute) }, nil},
		"ended": {func(c *testCluster) {
			take(c, 280, 4*time.Minute)
			c.pass(6 * time.Minute)
		}, nil},
		"a broker restarts again and again": {func(c *testCluster) {
			c.repeat(200, time.Hour, func(i int) {
				c.Metadata(fmt.Sprintf(
					`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"incarnationId":"$%d","rack":null,"fenced":false,"logDirs":["$101"]}`, i+1))
				c.takeProducerIDs()
			})
			c.Revise = func(s *ClusterState) { s.Episodes = nil }
		}, nil},
		"batch headers name the topic": {func(c *testCluster) {
			for range 3 {
				take(c, 25, 30*time.Minute)
				c.pass(24 * time.Hour)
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
