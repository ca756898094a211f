package wording

import "testing"

func sampleDeparture(clue DepartureClue, elapsedMs int64) Departure {
	return Departure{MemberID: "m1", Clue: clue, Removed: 3, ElapsedMs: elapsedMs, RebalanceTimeoutMs: 300_000, Session: sampleSession}
}

func TestMemberCausesGolden(t *testing.T) {
	requireGolden(t, "cause_member", samples{
		"MemberJoined": {MemberJoined(sampleWho)},
		"MemberRejoined": {
			MemberRejoined(sampleWho, Rejoin{AwayMs: 17_494}),
			MemberRejoined(sampleWho, Rejoin{AwayMs: 2500, Held: true, Limit: samplePoll}),
			MemberRejoined(sampleWho, Rejoin{AwayMs: 2500, Held: true, Limit: PollLimit{Ms: 60_000}}),
			MemberRejoined(sampleWho, Rejoin{AwayMs: 2500, SameID: true, Limit: samplePoll}),
			MemberRejoined(sampleWho, Rejoin{AwayMs: 2500, SameID: true}),
		},
		"MemberTimedOutAfter":  {MemberTimedOutAfter(sampleWho, CoordinatorElected(2, 1))},
		"MemberChangedRack":    {MemberChangedRack(sampleWho)},
		"MemberRackAssumed":    {MemberRackAssumed},
		"MemberLeft":           {MemberLeft(sampleWho)},
		"MemberTimedOut":       {MemberTimedOut(sampleWho)},
		"MemberLeftOrTimedOut": {MemberLeftOrTimedOut(sampleWho)},
		"ClassicMemberLeft": {
			ClassicMemberLeft(sampleWho, ClassicDeparture{}),
			ClassicMemberLeft(sampleWho, ClassicDeparture{StreamsSessionMs: 45_000}),
			ClassicMemberLeft(sampleWho, ClassicDeparture{HeldTasks: sampleTasks, DelayMs: 300_000}),
		},
		"MemberResubscribed": {MemberResubscribed(sampleWho)},
		"MemberChangedRegex": {MemberChangedRegex(sampleWho)},
		"PatternMatched": {
			PatternMatched(sampleWho, []string{"orders"}),
			PatternMatched(sampleWho, []string{"orders", "returns"}),
		},
		"PatternAssumed": {PatternAssumed},
		"StreamsMemberUpdated": {
			StreamsMemberUpdated(sampleWho, nil),
			StreamsMemberUpdated(sampleWho, []string{"rack", "client tags"}),
		},
		"StreamsUpgraded": {StreamsUpgraded(sampleWho, 10, 11)},
		"DepartureReason": {
			DepartureReason(sampleDeparture(ClueNone, 0)),
			DepartureReason(sampleDeparture(ClueRemovedTogether, 0)),
			DepartureReason(sampleDeparture(ClueNotRevoked, 301_000)),
			DepartureReason(sampleDeparture(ClueStaticAway, 0)),
			DepartureReason(sampleDeparture(ClueRecentlyAlive, 479)),
			DepartureReason(sampleDeparture(ClueSilentForSession, 46_000)),
			DepartureReason(sampleDeparture(ClueSilentForLonger, 200_000)),
			DepartureReason(sampleDeparture(ClueCoordinatorMoved, 46_000)),
			DepartureReason(Departure{MemberID: "m1", Clue: ClueStaticAway, Session: SessionTimeout{Ms: 45_000}}),
		},
	})
}
