package cluster_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

func TestCauseAccountsForThePartition(t *testing.T) {
	const belowMinISR = "Because 2 partitions are below min.insync.replicas, including orders-0."
	for name, test := range map[string]struct {
		change     func(*clustertest.Cluster)
		topic, why string
	}{
		"another topic is offline": {func(c *clustertest.Cluster) {
			c.DropFromISR(3, "solo", "orders")
			c.DropFromISR(1, "orders")
		}, "orders", belowMinISR},
		"another topic is below its minimum": {func(c *clustertest.Cluster) {
			c.DropFromISR(3, "__consumer_offsets", "orders")
			c.DropFromISR(2, "__consumer_offsets")
		}, "orders", ""},
		"other brokers are down": {func(c *clustertest.Cluster) {
			c.DropFromISR(3, "solo")
			c.Crash(1)
			c.Crash(2)
		}, "solo", "Because solo-0 is offline."},
	} {
		t.Run(name, func(t *testing.T) {
			c := clustertest.New(t)
			test.change(c)
			c.Revise = cluster.ClearReplicationFacts // no running broker is at fault
			report, _ := c.Checker().CheckSubject(subject.OfTopic(test.topic))
			require.Equal(t, test.why, report.Findings[0].Answer().Why)
			require.Len(t, c.Checker().CheckCluster().Findings, 1)
		})
	}
}
