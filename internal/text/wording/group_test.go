package wording

import (
	"maps"
	"slices"
	"testing"
)

func TestGroup(t *testing.T) {
	requireGolden(t, "group", samples{
		"LagState":     {LagState("unknown"), LagState("keepsUp"), LagState("catchingUp"), LagState("behind"), LagState("fallingBehind"), LagState("stalled")},
		"FromNow":      {FromNow(300), FromNow(90_000)},
		"Subscription": {Subscription([]string{"orders", "returns"}, nil), Subscription(nil, new("orders-.*")), Subscription(nil, nil)},
	})
}

func TestPause(t *testing.T) {
	requireGolden(t, "pause", samples{
		"PausedFor": {
			PausedFor(Paused{Count: 1, LongestMs: 479, AtMostMs: 500}),
			PausedFor(Paused{Count: 2, Of: 5, LongestMs: 479, AtMostMs: 5479}),
			PausedFor(Paused{Count: 6, LongestMs: 1800, AtMostMs: 6800, Unequal: true}),
			PausedFor(Paused{Count: 12, Of: 24, LongestMs: 48_000, AtMostMs: 48_000}),
			PausedFor(Paused{Count: 3, Tasks: true, AtMostMs: 3000}),
		},
		"Movable": {Movable(0, "consumer"), Movable(1, "consumer"), Movable(3, "connect")},
	})
}

func TestVerdict(t *testing.T) {
	var verdicts []any
	for _, verdict := range []string{"match", "pending", "stale", "drift", "unknown"} {
		verdicts = append(verdicts, ExplainVerdict(verdict, "", "orders"))
	}
	for _, reason := range append(slices.Sorted(maps.Keys(unknownVerdicts)), "aFutureReason") {
		verdicts = append(verdicts, ExplainVerdict("unknown", reason, "orders"))
	}
	requireGolden(t, "verdict", samples{
		"ExplainVerdict": verdicts,
		"NoHash":         {NoHash(true, false), NoHash(false, true), NoHash(false, false)},
	})
}
