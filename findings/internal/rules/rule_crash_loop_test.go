package rules

import (
	"testing"

	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
)

func TestCrashLoop(t *testing.T) {
	testRule(t, "crashLoop", cases{
		"poison pill moves between members": {
			func(d *diagnosis) { d.stall(0, 9, minute); d.depart("a", "b", "c") }, []string{"critical crashLoop"},
		},
		"crash loop before the first commit": {func(d *diagnosis) {
			d.offsets, d.lag = nil, nil
			d.uncommitted = []lag.Uncommitted{{Partition: lag.Partition{Topic: "orders"}, Messages: 9}}
			d.depart("a", "a", "a")
		}, []string{"warning crashLoop"}},
		"crash loop on a new message before the first commit": {func(d *diagnosis) {
			d.offsets, d.lag = nil, nil
			d.uncommitted = []lag.Uncommitted{{Partition: lag.Partition{Topic: "orders"}, Messages: 9, DeliveredAt: now - minute}}
			d.depart("a", "a", "a")
		}, []string{"critical crashLoop"}},
		"restarts with an idle partition": {func(d *diagnosis) { d.offsets[0].UnchangedSince = now - minute; d.depart("a", "a", "a") }, nil},
		"crash loop without lag": {
			func(d *diagnosis) { d.stall(0, 9, minute); d.withoutLag(); d.depart("a", "a", "a") }, []string{"warning crashLoop"},
		},
		"deployment without lag":          {func(d *diagnosis) { d.stall(0, 9, minute); d.withoutLag(); d.depart("a", "b", "c") }, nil},
		"long idle partition without lag": {func(d *diagnosis) { d.stall(0, 9, hour); d.withoutLag(); d.depart("a", "a", "a") }, nil},
	},
		describeCrashLoop("g", crashLoop{At: samplePositions[:1], Departures: 6}),
		describeCrashLoop("g", crashLoop{At: []sentence.Position{{Topic: "orders", Offset: -1}}, Departures: 3}),
		describeCrashLoop("g", crashLoop{At: samplePositions, Departures: 3, HasBacklog: true}),
		describeCrashLoop("g", crashLoop{At: []sentence.Position{{Topic: "orders", Offset: -1}}, Departures: 3, HasMessages: true}),
	)
}
