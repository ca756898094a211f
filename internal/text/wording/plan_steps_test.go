package wording

import "testing"

func TestPlanSteps(t *testing.T) {
	requireGolden(t, "plan_steps", samples{
		"PlanBrokerRegisters": {PlanBrokerRegisters(2)},
		"PlanBrokerRegistersIn": {
			PlanBrokerRegistersIn(2, new("rack-9")),
			PlanBrokerRegistersIn(2, nil),
		},
		"PlanBrokerUnfenced":     {PlanBrokerUnfenced(2)},
		"PlanBrokersUpgraded":    {PlanBrokersUpgraded},
		"PlanBrokerRejoinsISR":   {PlanBrokerRejoinsISR(2)},
		"PlanBrokerLeavesISR":    {PlanBrokerLeavesISR(2)},
		"PlanBrokerUnregistered": {PlanBrokerUnregistered(2)},
		"PlanCoordinatorMoves":   {PlanCoordinatorMoves(7, 2)},
		"PlanCoordinatorRuns": {
			PlanCoordinatorRuns("4.1", true),
			PlanCoordinatorRuns("4.0", false),
		},
		"PlanTopicGrown":              {PlanTopicGrown("orders", 6)},
		"PlanTopicCreated":            {PlanTopicCreated("orders")},
		"PlanTopicDeleted":            {PlanTopicDeleted("orders")},
		"PlanReassignmentBegins":      {PlanReassignmentBegins},
		"PlanReplicasInSync":          {PlanReplicasInSync},
		"PlanPreferredLeadersElected": {PlanPreferredLeadersElected},
	})
}
