package wording

import "testing"

func TestOutageSummaryGolden(t *testing.T) {
	until, groups := new("broker 2 is unfenced"), map[int32]int{0: 2, 1: 3, 2: 7}
	summary := func(kind string, partitions int, listed []int32, groups map[int32]int) string {
		return OutageSummary(PredictedOutage{Kind: kind, Partitions: partitions, Until: until, Listed: listed, Groups: groups})
	}
	requireGolden(t, "outage_summary", samples{
		"OutageSummary": {
			summary("quorumLost", 1, nil, nil),
			summary("leaderless", 1, nil, nil),
			OutageSummary(PredictedOutage{Kind: "leaderless", Partitions: 3}),
			summary("noCoordinator", 2, []int32{0, 1}, groups),
			summary("noCoordinator", 1, []int32{9}, groups),
			summary("noCoordinator", 3, []int32{0, 1}, groups),
			summary("noCoordinator", 2, []int32{0, 1}, nil),
			summary("underMinIsr", 3, nil, nil),
			summary("coordinatorUnderMinIsr", 1, []int32{2}, groups),
			summary("reassignmentWaits", 3, nil, nil),
			summary("futureKind", 3, nil, nil),
		},
	})
}
