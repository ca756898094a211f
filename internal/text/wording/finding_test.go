package wording

import "testing"

var findingMembers = []GroupMember{{ID: "m1", ClientID: "payments-2", Host: "/10.0.0.2"}}

func TestFindingGolden(t *testing.T) {
	requireGolden(t, "finding", samples{
		"SeparateInstanceIDs":   {SeparateInstanceIDs},
		"ProcessingIsInvisible": {ProcessingIsInvisible},
		"Healthy":               {Healthy(false), Healthy(true)},
		"StrimziAppliesLate":    {StrimziAppliesLate},
		"Rate":                  {Rate(0.25), Rate(1234.5)},
		"MessageRate":           {MessageRate(1.02), MessageRate(0.25)},
		"OffsetRate":            {OffsetRate(1.02), OffsetRate(0.25)},
	})
}

func TestFindingOffsetsGolden(t *testing.T) {
	const g = "payments"
	change := func(to int64) OffsetChange {
		return OffsetChange{From: Position{"orders", 1, 666}, To: to, Changes: 2, Distance: 1052, RecordOffset: 31}
	}
	unconfirmed := func(n int64) OffsetChange {
		c := change(130)
		c.Unconfirmed = n
		return c
	}
	polled := func(c OffsetChange) OffsetChange {
		c.Polled = true
		return c
	}
	requireGolden(t, "finding_offsets", samples{
		"OffsetsRewound": {
			OffsetsRewound(g, change(130), false, false), OffsetsRewound(g, change(130), true, true),
			OffsetsRewound(g, change(130), true, false),
			OffsetsRewound(g, unconfirmed(1052), true, true), OffsetsRewound(g, unconfirmed(1000), true, true),
			OffsetsRewound(g, unconfirmed(1000), false, false),
			OffsetsRewound(g, polled(change(130)), false, false), OffsetsRewound(g, polled(change(130)), true, false),
		},
		"OffsetsInvalidated": {
			OffsetsInvalidated(g, change(1718)), OffsetsInvalidated(g, OffsetChange{From: Position{"orders", 1, 666}, To: -1, Changes: 1, RecordOffset: 31}),
		},
		"OffsetsOscillate": {OffsetsOscillate(g, change(130), 5)},
		"OffsetsSkipped":   {OffsetsSkipped(g, change(1200)), OffsetsSkipped(g, polled(change(1200)))},
	})
}
