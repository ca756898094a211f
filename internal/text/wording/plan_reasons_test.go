package wording

import "testing"

func TestPlanReasons(t *testing.T) {
	requireGolden(t, "plan_reasons", samples{
		"PlanRackChanges": {
			PlanRackChanges(2, new("rack-2"), new("rack-9")),
			PlanRackChanges(2, nil, new("rack-9")),
			PlanRackChanges(2, new("rack-2"), nil),
		},
		"PlanRackUnregistered": {PlanRackUnregistered(2, "rack-2")},
		"PlanTopicGrows":       {PlanTopicGrows("orders", 3, 6)},
		"PlanReplicaRacks": {
			PlanReplicaRacks("orders", 0, nil, []string{"b"}),
			PlanReplicaRacks("orders", 0, []string{"a"}, nil),
			PlanReplicaRacks("orders", 0, []string{"a", "b"}, []string{"c", "d"}),
		},
		"PlanMoveStalls":           {PlanMoveStalls("orders", 0, 3)},
		"PlanMoveWithinRacks":      {PlanMoveWithinRacks("orders", 0)},
		"PlanMorePartitions":       {PlanMorePartitions("orders")},
		"PlanReplicasChangeRacks":  {PlanReplicasChangeRacks("orders")},
		"PlanTopicRecreated":       {PlanTopicRecreated("orders")},
		"PlanOverlookedPartitions": {PlanOverlookedPartitions("orders")},
		"PlanAutoCommitBlocks": {
			PlanAutoCommitBlocks("orders", 0),
			PlanAutoCommitBlocks("orders", 45_000),
		},
		"PlanMayBeDeferred": {PlanMayBeDeferred([]string{"orders"})},
		"PlanUnnoticed": {
			PlanUnnoticed([]string{"orders", "returns"}),
			PlanUnnoticed([]string{"a", "b", "c", "d", "e", "f"}),
		},
		"PlanRegexMatches":     {PlanRegexMatches("orders-.*", "orders-eu")},
		"PlanRegexUnsupported": {PlanRegexUnsupported("orders-(?=eu)")},
		"PlanAlreadyStale":     {PlanAlreadyStale([]string{"orders"})},
		"PlanAlreadyPending":   {PlanAlreadyPending([]string{"orders"})},
		"PlanCacheUnknown": {
			PlanCacheUnknown("drift", ""),
			PlanCacheUnknown("unknown", "loading"),
		},
		"PlanApplicationFails": {
			PlanApplicationFails(PlanSourceMissing("orders"), true),
			PlanApplicationFails(PlanSourceMissing("orders"), false),
		},
		"PlanSourceMissing":           {PlanSourceMissing("orders")},
		"PlanInternalTopicMismatch":   {PlanInternalTopicMismatch("app-counts-changelog", 3, 6)},
		"PlanSourceOutgrows":          {PlanSourceOutgrows("app-counts-changelog", 3, "orders", 6)},
		"PlanNoMembersToRejoin":       {PlanNoMembersToRejoin},
		"PlanLeaderMayRejoin":         {PlanLeaderMayRejoin},
		"PlanLeaderRejoinsOnRefresh":  {PlanLeaderRejoinsOnRefresh},
		"PlanEachClientRejoins":       {PlanEachClientRejoins},
		"PlanDownBrokerHasNoRack":     {PlanDownBrokerHasNoRack},
		"PlanConnectLosesCoordinator": {PlanConnectLosesCoordinator},
		"PlanOnlyClassicMembers":      {PlanOnlyClassicMembers},
		"PlanTransientChange":         {PlanTransientChange},
		"PlanRegexesOutdated":         {PlanRegexesOutdated},
		"PlanRegexesRefreshed":        {PlanRegexesRefreshed},
		"PlanShareStateRemoved":       {PlanShareStateRemoved},
		"PlanShareStateInitialized":   {PlanShareStateInitialized},
		"PlanInternalTopicsMissing":   {PlanInternalTopicsMissing},
		"PlanPatternSuspected":        {PlanPatternSuspected},
		"PlanSubscriptionHidden":      {PlanSubscriptionHidden},
		"PlanShareGroupHasNoHash":     {PlanShareGroupHasNoHash},
		"PlanNoMembersToCompare":      {PlanNoMembersToCompare},
		"PlanCoordinatorMayReturn":    {PlanCoordinatorMayReturn},
		"PlanTopologyValidated":       {PlanTopologyValidated},
		"PlanHashUnsupported":         {PlanHashUnsupported},
		"PlanFirstHash":               {PlanFirstHash},
	})
}
