package wording

import "testing"

func TestGroupCausesGolden(t *testing.T) {
	requireGolden(t, "cause_group", samples{
		"UpgradedToHash":           {UpgradedToHash},
		"DowngradedFromHash":       {DowngradedFromHash},
		"UpgradedToValidation":     {UpgradedToValidation},
		"ShareStateInitialized":    {ShareStateInitialized},
		"ShareStateUnassigned":     {ShareStateUnassigned("orders")},
		"ShareStateOutdated":       {ShareStateOutdated("orders")},
		"SharesReassigned":         {SharesReassigned},
		"ShareOffsetsReset":        {ShareOffsetsReset},
		"ShareResetAssumed":        {ShareResetAssumed},
		"AssignmentConfigured":     {AssignmentConfigured},
		"WarmupCaughtUp":           {WarmupCaughtUp},
		"RebalanceRequested":       {RebalanceRequested},
		"CauseUnknown":             {CauseUnknown},
		"ClassicNotRecorded":       {ClassicNotRecorded},
		"ClassicTopicChanged":      {ClassicTopicChanged},
		"EarlierRecordsMissing":    {EarlierRecordsMissing},
		"BeforeRetainedHistory":    {BeforeRetainedHistory},
		"MetadataNotReadYet":       {MetadataNotReadYet},
		"NoRecognizedCause":        {NoRecognizedCause},
		"HashMatchesNothing":       {HashMatchesNothing},
		"TooManyRackChanges":       {TooManyRackChanges},
		"PreviousHashWasZero":      {PreviousHashWasZero},
		"GroupConverted":           {GroupConverted("consumer")},
		"ClassicAssignorChanged":   {ClassicAssignorChanged("range", "cooperative-sticky")},
		"PreferredAssignorChanged": {PreferredAssignorChanged("", "range")},
		"TopologyChecked":          {TopologyChecked(-1), TopologyChecked(0)},
		"ProbingRebalance":         {ProbingRebalance(4)},
		"FollowUpHandover": {
			FollowUpHandover(Handover{Generation: 4, Tasks: true}),
			FollowUpHandover(Handover{Generation: 4, Count: 2, From: sampleTwins, To: []GroupMember{sampleMember}}),
		},
		"FollowUpDelayed":    {FollowUpDelayed(4, sampleTasks)},
		"FollowUpLateTopics": {FollowUpLateTopics([]string{"orders"})},
		"ConnectorsChanged": {
			ConnectorsChanged(nil, nil, nil),
			ConnectorsChanged(nil, nil, sampleTasks),
			ConnectorsChanged([]string{"a"}, []string{"b", "c"}, sampleTasks[:1]),
		},
	})
}
