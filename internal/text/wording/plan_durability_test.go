package wording

import "testing"

func TestPlanDurabilityGolden(t *testing.T) {
	requireGolden(t, "plan_durability", samples{
		"PlanFewerReplicas": {
			PlanFewerReplicas(1, Redundancy{Before: 3, After: 1, MinISR: 2, Enforcement: MinISRCapped}),
			PlanFewerReplicas(2, Redundancy{Before: 3, After: 2, MinISR: 3, Enforcement: MinISRCapped}),
			PlanFewerReplicas(2, Redundancy{Before: 3, After: 2, MinISR: 3, Enforcement: MinISRStrict}),
			PlanFewerReplicas(2, Redundancy{Before: 3, After: 1, MinISR: 2}),
			PlanFewerReplicas(2, Redundancy{Before: 3, After: 2, MinISR: 2}),
			PlanFewerReplicas(2, Redundancy{Before: 4, After: 3, MinISR: 2}),
		},
		"PlanStrandedReplicas": {
			PlanStrandedReplicas(6, Redundancy{Before: 2, After: 2, Stranded: 1}),
			PlanStrandedReplicas(1, Redundancy{Before: 3, After: 2, Stranded: 1, MinISR: 3}),
		},
		"PlanFewerRacks": {PlanFewerRacks(1, Redundancy{Before: 3, After: 2}), PlanFewerRacks(4, Redundancy{Before: 2, After: 1})},
	})
}
