package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"testing"
)

func TestFallingBehind(t *testing.T) {
	testRule(t, "fallingBehind", cases{
		"has grown by an hour": {func(d *diagnosis) { d.lagFor(20*minute, 0); d.fallBehind(0, 15, hour) }, []string{"critical fallingBehind"}},
		"began far behind":     {func(d *diagnosis) { d.lagFor(minute, 5*hour); d.fallBehind(0, 15, 5*hour) }, []string{"warning fallingBehind"}},
		"has lost a member": {func(d *diagnosis) {
			d.baseline.Activity.Size, d.baseline.Activity.SizeHeld, d.baseline.Activity.MembersSince = 3, hour, now
			d.fallBehind(0, 15, 2*minute)
		}, []string{"warning fallingBehind"}},
		"runs of a job end behind": {func(d *diagnosis) {
			d.runEvery(hour, 20*minute)
			d.baseline.Activity.Lag = 3 * hour
			p := d.stall(0, 900, 19*minute)
			p.AgeAtCommit, p.Age = 3*hour, lag.Age{Least: 199 * minute, Likely: 199 * minute, Most: 199 * minute}
		}, []string{"critical fallingBehind"}},
		"burst":          {func(d *diagnosis) { d.fallBehind(0, 15, 20*second) }, []string{"info fallingBehind"}},
		"falling behind": {func(d *diagnosis) { d.fallBehind(0, 99, hour); d.fallBehind(1, 20, hour) }, []string{"warning fallingBehind"}},
		"unknown siblings": {
			func(d *diagnosis) { d.fallBehind(0, 99, hour); d.lag.Partitions[1].State = lag.Unknown }, []string{"warning fallingBehind"},
		},
		"slow member drains one partition":   {func(d *diagnosis) { d.starve(lag.FallingBehind, 5) }, []string{"warning fallingBehind"}},
		"member gains in only one partition": {func(d *diagnosis) { d.starve(lag.CatchingUp, 15) }, []string{"warning fallingBehind"}},
	},
		describeFallingBehind("g", samplePartitions, sampleRates),
		describeFallingBehind("g", samplePartitions, combinedRates{
			Consumed: 1, Produced: 2, Age: measure.AtLeast(90_000), Starved: map[string][]int32{"orders": {0}},
		}),
	)
}
