package group

import (
	"testing"
)

func TestHotPartition(t *testing.T) {
	testRule(t, "hotPartition", cases{
		"hot partition": {func(d *diagnosis) { d.fallBehind(0, 99, hour) }, []string{"warning hotPartition"}},
	},
		describeHotPartition("g", map[string][]int32{"orders": {3}}, sampleRates),
	)
}
