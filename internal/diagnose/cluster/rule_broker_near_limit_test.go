package cluster_test

import (
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

func TestBrokerNearLimit(t *testing.T) {
	// usage has 300 open files besides the connections. One address holds the leaked connections, and opens perMinute more.
	type usage struct {
		leaked, perMinute, maxFiles, maxConnections float64
		age                                         time.Duration
	}
	use := func(u usage, brokers ...kafka.NodeID) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			for left := clustertest.UntilChecked; left >= 0; left -= 15 * time.Second {
				at, leaked := c.Now().Add(clustertest.UntilChecked-u.age-left).UnixMilli(), u.leaked-u.perMinute*left.Minutes()
				reading := signals.Reading{At: at, Values: []signals.Value{
					{Kind: signals.Connections, Value: 20 + leaked, Limit: u.maxConnections, Source: "10.0.4.17", SourceValue: leaked},
					{Kind: signals.OpenFiles, Value: 320 + leaked, Limit: u.maxFiles},
				}}
				for _, id := range brokers {
					c.Readings.Publish(id, reading)
				}
			}
		}
	}
	clustertest.CheckRule(t, "brokerNearLimit", clustertest.Cases{
		"far from both limits":   {use(usage{leaked: 100, maxFiles: 1024, maxConnections: 1000}, 1), nil},
		"no limit is known":      {use(usage{leaked: 50_000, perMinute: 1000}, 1), nil},
		"the reading is old":     {use(usage{leaked: 678, maxFiles: 1024, age: 3 * time.Minute}, 1), nil},
		"998 of 1024 open files": {use(usage{leaked: 678, maxFiles: 1024}, 2), []string{"critical brokerNearLimit: broker 2"}},
		"mostly log segments":    {use(usage{leaked: 10, maxFiles: 400}, 2), []string{"warning brokerNearLimit: broker 2"}},
		"max.connections":        {use(usage{leaked: 830, maxFiles: 65_536, maxConnections: 1000}, 2), []string{"warning brokerNearLimit: broker 2"}},
		"different limits on two brokers": {
			func(c *clustertest.Cluster) {
				use(usage{leaked: 950, maxConnections: 1000}, 1)(c)
				use(usage{maxFiles: 330}, 3)(c)
			},
			[]string{"critical brokerNearLimit: broker 1", "critical brokerNearLimit: broker 3"},
		},
		"a leak on two brokers": {use(usage{leaked: 3100, perMinute: 200, maxFiles: 4096}, 1, 3), []string{
			"critical brokerNearLimit: broker 1", "critical brokerNearLimit: broker 3 (effect of brokerNearLimit)",
		}},
	})
}
