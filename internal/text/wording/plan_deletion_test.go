package wording

import "testing"

func TestPlanDeletion(t *testing.T) {
	requireGolden(t, "plan_deletion", samples{
		"PlanSidecarTooOld":         {PlanSidecarTooOld},
		"PlanLagNotMeasured":        {PlanLagNotMeasured},
		"PlanNoLagYet":              {PlanNoLagYet},
		"PlanOffsetOutOfRange":      {PlanOffsetOutOfRange},
		"PlanUncommittedPartitions": {PlanUncommittedPartitions(2)},
	})
}
