package topic_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

func TestWritesDelayed(t *testing.T) {
	// write gives orders 6,000 bytes per second on each of two brokers.
	write := func(quota int, usualAge, age float64) func(*clustertest.Cluster) {
		values := func(age float64) clustertest.Signals {
			each := []signals.Value{{Kind: signals.WrittenBytes, Topic: "orders", Value: 6000}, {Kind: signals.BatchAge, Topic: "orders", Value: age}}
			return clustertest.Signals{1: each, 2: each}
		}
		return func(c *clustertest.Cluster) {
			c.Metadata(fmt.Sprintf(`ClientQuotaRecord {"entity":[{"entityType":"user","entityName":"shop"}],"key":"producer_byte_rate","value":%d}`, quota))
			c.Measure(signals.Batches, 10*time.Minute, 2*time.Minute, values(usualAge))
			c.Measure(signals.Batches, time.Minute, 0, values(age))
		}
	}
	writtenOnlyBy := func(user string) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			c.Metadata(fmt.Sprintf(`AccessControlEntryRecord {"id":"$77","resourceType":2,"resourceName":"orders","patternType":3,`+
				`"principal":"User:%s","host":"*","operation":4,"permissionType":3}`, user))
			write(6500, 0.01, 60)(c)
		}
	}
	const delayed = "warning writesDelayed: topic orders"
	clustertest.CheckRule(t, "writesDelayed", clustertest.Cases{
		"throttled":                        {write(6500, 0.01, 60), []string{delayed, delayed}},
		"the quota is a writer's":          {writtenOnlyBy("shop"), []string{delayed, delayed}},
		"the quota is another user's":      {writtenOnlyBy("importer"), nil},
		"delayed far below the quota":      {write(100_000, 0.01, 60), nil},
		"a backfill near the quota":        {write(6500, 0.01, 3600), nil},
		"at the quota, without a delay":    {write(6500, 0.01, 0.01), nil},
		"the timestamps are always as old": {write(6500, 60, 60), nil},
	})
}
