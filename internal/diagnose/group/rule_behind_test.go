package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"testing"
	"time"
)

func TestBehind(t *testing.T) {
	testRule(t, "behind", cases{
		"usual backlog":           {func(d *diagnosis) { d.lagFor(20*minute, 6*minute); d.trail(6 * minute) }, []string{"info behind"}},
		"far above the usual lag": {func(d *diagnosis) { d.lagFor(20*minute, 0); d.trail(61 * minute) }, []string{"critical behind"}},
		"commits too rarely for its objective": {func(d *diagnosis) {
			d.settings.MaxLag, d.lag.Partitions[0].Age = time.Minute, lag.Age{Least: 70 * second, Likely: 70 * second, Most: 70 * second}
		}, []string{"critical behind"}},
		"first look at an old backlog": {func(d *diagnosis) {
			d.fallBehind(0, 0, 13*minute)
			d.lag.Partitions[0].State, d.lag.Partitions[0].ReadRate = lag.Behind, 0
		}, []string{"info behind"}},
		"first look at a young backlog": {func(d *diagnosis) {
			d.fallBehind(0, 0, 20*second)
			d.lag.Partitions[0].State, d.lag.Partitions[0].ReadRate = lag.Behind, 0
		}, []string{"info behind"}},
		"first look without the age": {func(d *diagnosis) {
			p := &d.lag.Partitions[0]
			p.State, p.Messages, p.ReadRate = lag.Behind, 500, 0
			p.Age = lag.Age{Least: 3 * second, Likely: 3 * second, Most: lag.None}
		}, []string{"info behind"}},
		"constant backlog": {func(d *diagnosis) { d.fallBehind(0, 10, hour); d.lag.Partitions[0].State = lag.Behind }, []string{"warning behind"}},
		"compacted backlog": {func(d *diagnosis) {
			d.fallBehind(0, 10, hour)
			d.lag.Partitions[0].State, d.lag.Partitions[0].Note = lag.Behind, lag.Compacted
		}, []string{"warning behind"}},
		"catching up":          {func(d *diagnosis) { d.fallBehind(0, 5, hour); d.lag.Partitions[0].State = lag.CatchingUp }, []string{"info behind"}},
		"member gains overall": {func(d *diagnosis) { d.starve(lag.CatchingUp, 50) }, []string{"info behind"}},
	},
		describeBehind("g", samplePartitions, combinedRates{Consumed: 100, Produced: 100, Age: measure.Exact(600_000)}, false),
		describeBehind("g", samplePartitions, combinedRates{Consumed: 200, Produced: 100, Age: measure.Exact(60_000)}, true),
	)
}

// trail gives partition 0 a constant time lag.
func (d *diagnosis) trail(age int64) {
	d.fallBehind(0, 10, age)
	d.lag.Partitions[0].State = lag.Behind
}
