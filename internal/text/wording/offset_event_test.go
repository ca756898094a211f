package wording

import "testing"

func TestOffsetEvent(t *testing.T) {
	removal := OffsetChange{From: Position{Topic: "orders", Offset: 40}, To: -1, Changes: 2, RecordOffset: 11}
	requireGolden(t, "offset_event", samples{
		"OffsetsGone":          {OffsetsGone("payments", removal)},
		"OffsetsGoneWithTopic": {OffsetsGoneWithTopic("payments", removal)},
		"Redelivery":           {Redelivery(1052, 0), Redelivery(0, 1), Redelivery(1, 300)},
	})
}
