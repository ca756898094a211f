package wording

import "testing"

func TestPlanHash(t *testing.T) {
	requireGolden(t, "plan_hash", samples{
		"PlanHashNeedsRacks":          {PlanHashNeedsRacks("orders")},
		"PlanHashNeedsTopicID":        {PlanHashNeedsTopicID("orders")},
		"PlanHashClassic":             {PlanHashClassic},
		"PlanHashNotStored":           {PlanHashNotStored},
		"PlanHashDeferred":            {PlanHashDeferred},
		"PlanHashNeedsRegexes":        {PlanHashNeedsRegexes},
		"PlanHashApplicationFails":    {PlanHashApplicationFails},
		"PlanHashNeedsInternalTopics": {PlanHashNeedsInternalTopics},
		"PlanHashNeedsTiming":         {PlanHashNeedsTiming},
	})
}
