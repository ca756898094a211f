package wording

import "testing"

func TestPolledGroupsGolden(t *testing.T) {
	const problem = "OffsetFetch failed: GROUP_AUTHORIZATION_FAILED"
	requireGolden(t, "polled_groups", samples{
		"NoCurrentPoll":         {NoCurrentPoll},
		"NotDescribedYet":       {NotDescribedYet},
		"PolledDeparture":       {PolledDeparture},
		"PolledTopicChange":     {PolledTopicChange},
		"PolledNoDifference":    {PolledNoDifference},
		"PlanReleaseUnknown":    {PlanReleaseUnknown},
		"PlanMembersUnknown":    {PlanMembersUnknown},
		"PlanLeaderUnknown":     {PlanLeaderUnknown},
		"UncheckedPolledExpiry": {UncheckedPolledExpiry},
		"UnreadableGroup":       {UnreadableGroup("the record type 120 is unknown", "")},
		"UncheckedMembers":      {UncheckedMembers(NotDescribedYet)},
		"UncheckedOffsets":      {UncheckedOffsets(problem)},
		"PolledEpochs":          {PolledEpochs(3, false), PolledEpochs(2, true)},
	})
}
