package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"testing"
	"time"
)

func TestStuck(t *testing.T) {
	testRule(t, "stuck", cases{
		"age of the message is not known yet": {func(d *diagnosis) {
			p := d.stall(0, 9, 13*minute)
			p.Age = lag.Age{Least: 30 * second, Likely: 30 * second, Most: lag.None}
		}, []string{"info stuck"}},
		"a bound proves a stall":                {func(d *diagnosis) { d.stall(0, 9, 6*minute).Age.Most, d.Polled = lag.None, true }, []string{"critical stuck"}},
		"a recent commit limits an unknown age": {func(d *diagnosis) { d.stall(0, 9, minute).Age.Most = lag.None }, []string{"info stuck"}},
		"compaction may have removed earlier commits": {func(d *diagnosis) {
			d.stall(0, 9, minute).Age.Most, d.completeSince = lag.None, now-second
		}, []string{"info stuck"}},
		"compacted topic":             {func(d *diagnosis) { d.stall(0, 9, hour).Note = lag.Compacted }, []string{"critical stuck"}},
		"last message":                {func(d *diagnosis) { d.stall(0, 1, hour) }, []string{"critical stuck"}},
		"rare commits":                {func(d *diagnosis) { d.stall(0, 9, minute) }, []string{"info stuck"}},
		"stuck":                       {func(d *diagnosis) { d.stall(0, 9, 100*second) }, []string{"warning stuck"}},
		"breaks an established habit": {func(d *diagnosis) { d.stall(0, 9, 2*minute) }, []string{"critical stuck"}},
		"young habit":                 {func(d *diagnosis) { d.baseline = runningFor(4*minute, 5*second); d.stall(0, 9, 3*minute) }, []string{"warning stuck"}},
		"keeps a slow rhythm":         {func(d *diagnosis) { d.baseline = runningFor(hour, 8*minute); d.stall(0, 9, 15*minute) }, nil},
		"breaks a slow rhythm":        {func(d *diagnosis) { d.baseline = runningFor(hour, 8*minute); d.stall(0, 9, 24*minute) }, []string{"critical stuck"}},
		"unknown habit": {func(d *diagnosis) {
			d.baseline = runningFor(hour, 2*hour)
			d.stall(0, 9, 29*minute)
			d.offsets[0].CommitTimestamp = 0
		}, []string{"warning stuck"}},
		"unknown habit, at the limit": {func(d *diagnosis) {
			d.baseline = runningFor(hour, 2*hour)
			d.stall(0, 9, 30*minute)
			d.offsets[0].CommitTimestamp = 0
		}, []string{"critical stuck"}},
		"unknown habit, but it keeps committing the same offset": {func(d *diagnosis) {
			d.baseline = runningFor(hour, 2*hour)
			d.stall(0, 9, 5*minute)
		}, []string{"critical stuck"}},
		"has just returned from an outage": {func(d *diagnosis) {
			d.baseline.SetMembers(now-hour, 0, 0)
			d.baseline.SetMembers(now-10*second, 2, 0)
			d.stall(0, 9, hour)
		}, []string{"info stuck"}},
		"within its objective": {func(d *diagnosis) { d.settings.MaxLag = time.Hour; d.stall(0, 9, 50*minute) }, []string{"info stuck"}},
		"objective is tighter than its rhythm": {func(d *diagnosis) {
			d.baseline, d.settings.MaxLag = runningFor(hour, 8*minute), time.Minute
			d.stall(0, 9, 2*minute)
		}, []string{"critical stuck"}},
		"ignored": {func(d *diagnosis) { d.settings.Ignore = true; d.stall(0, 9, hour) }, []string{"info stuck"}},
		"member has time for the stalled partition": {func(d *diagnosis) { d.starve(lag.KeepsUp, 10) }, []string{"critical stuck"}},
		"another member is slow": {
			func(d *diagnosis) { d.stall(0, 9, hour); d.fallBehind(1, 15, hour) }, []string{"critical stuck", "warning fallingBehind"},
		},
	},
		describePause("g", samplePartitions, measure.Exact(7*minute), 5*second, true),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: measure.Exact(1), Lasted: measure.Exact(95_000), Owners: sampleMembers[:1], Recommits: true}),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: measure.Exact(90), Lasted: measure.Exact(120_000), Owners: sampleMembers[:1]}),
		describeStuck("g", stuckFacts{At: samplePositions, Messages: measure.Exact(1), Lasted: measure.Exact(120_000), Share: true}),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: measure.Exact(90), Lasted: measure.Exact(55_000), Owners: sampleMembers[:1], Brief: true}),
	)
}
