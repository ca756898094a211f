package group

import (
	"testing"
)

func TestRetentionRisk(t *testing.T) {
	testRule(t, "retentionRisk", cases{
		"loss is near": {func(d *diagnosis) { d.lag.Partitions[0].LossIn = hour }, []string{"warning retentionRisk"}},
		"loss is far":  {func(d *diagnosis) { d.lag.Partitions[0].LossIn = 553 * hour }, nil},
	},
		describeRetentionRisk("g", samplePartitions, 3_600_000),
	)
}
