package wording

import "testing"

func TestPlanDeletion(t *testing.T) {
	requireGolden(t, "plan_deletion", samples{
		"PlanNotCounted":            {PlanNotCounted},
		"PlanLagNotMeasured":        {PlanLagNotMeasured},
		"PlanNoLagYet":              {PlanNoLagYet},
		"PlanOffsetOutOfRange":      {PlanOffsetOutOfRange},
		"PlanUncommittedPartitions": {PlanUncommittedPartitions(2)},
	})
}
