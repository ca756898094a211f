package group

import (
	"testing"
)

func TestUnderMinISR(t *testing.T) {
	testRule(t, "underMinIsr", cases{
		"below min ISR": {func(d *diagnosis) { d.subscribe("thin") }, []string{"warning underMinIsr"}},
	},
		describeUnderMinISR("g", samplePartitions),
	)
}
