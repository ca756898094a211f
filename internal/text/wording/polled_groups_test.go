package wording

import "testing"

func TestPolledGroupsGolden(t *testing.T) {
	requireGolden(t, "polled_groups", samples{
		"NoCurrentPoll":      {NoCurrentPoll},
		"NotDescribedYet":    {NotDescribedYet},
		"PolledDeparture":    {PolledDeparture},
		"PolledTopicChange":  {PolledTopicChange},
		"PolledNoDifference": {PolledNoDifference},
		"PlanReleaseUnknown": {PlanReleaseUnknown},
		"PlanMembersUnknown": {PlanMembersUnknown},
		"PlanLeaderUnknown":  {PlanLeaderUnknown},
		"UnreadableGroup":    {UnreadableGroup("the record type 120 is unknown", "")},
		"PolledEpochs":       {PolledEpochs(3, false), PolledEpochs(2, true)},
	})
}
