package group

import (
	"testing"
)

func TestNeverCommitted(t *testing.T) {
	testRule(t, "neverCommitted", cases{
		"broken from its first minute": {func(d *diagnosis) {
			d.baseline = runningFor(hour, 2*hour)
			u := d.uncommit(1)
			u.Messages, u.DeliveredAt = 9, now-30*minute
		}, []string{"critical neverCommitted"}},
		"has never committed there":     {func(d *diagnosis) { u := d.uncommit(1); u.Messages, u.DeliveredAt = 9, now-30*minute }, []string{"warning neverCommitted"}},
		"never committed":               {func(d *diagnosis) { d.offsets, d.lag = nil, nil }, []string{"info neverCommitted"}},
		"just started":                  {func(d *diagnosis) { d.offsets, d.lag, d.rebalances[0].CompletedAt = nil, nil, now-second }, nil},
		"empty topic":                   {func(d *diagnosis) { d.uncommit(0); d.uncommit(1); d.offsets, d.lag = nil, nil }, []string{"info neverCommitted"}},
		"one empty partition":           {func(d *diagnosis) { d.uncommit(1) }, nil},
		"old messages without a commit": {func(d *diagnosis) { d.uncommit(1).Messages = 9 }, []string{"info neverCommitted"}},
		"new messages without a commit": {func(d *diagnosis) {
			u := d.uncommit(1)
			u.Messages, u.DeliveredAt = 9, now-2*minute
		}, []string{"warning neverCommitted"}},
		"starved before the first commit": {func(d *diagnosis) {
			d.Members, d.Members[0].Assigned = d.Members[:1], orders(0, 1)
			u := d.uncommit(1)
			u.Messages, u.DeliveredAt = 9, now-2*minute
			d.fallBehind(0, 15, hour)
		}, []string{"warning fallingBehind", "info neverCommitted"}},
	},
		describeNeverCommitted("g", 56_000),
		describeNothingToConsume("g", []string{"orders"}),
		describeBacklogWithoutCommit("g", samplePartitions, 40, 45_000),
		describeReceivedWithoutCommit("g", samplePartitions, 95_000, sampleMembers[:1]),
	)
}
