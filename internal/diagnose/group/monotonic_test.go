package group

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

// These tests check that more harm never gives a milder verdict, which is how a gap between two thresholds shows.

func TestLongerDelayIsNeverMilder(t *testing.T) {
	c := newCluster(t)
	for name, delay := range map[string]func(d *diagnosis, messages, age int64){
		"one partition stalls": func(d *diagnosis, messages, age int64) { d.stall(0, messages, age) },
		"all partitions stall": func(d *diagnosis, messages, age int64) {
			d.stall(0, messages, age)
			d.stall(1, messages, age)
		},
		"an unassigned partition stalls": func(d *diagnosis, messages, age int64) {
			d.Members[1].Assigned = nil
			d.stall(1, messages, age)
		},
		"the group falls behind": func(d *diagnosis, _, age int64) { d.fallBehind(0, 100, age) },
	} {
		for seed := range uint64(20) {
			r := rand.New(rand.NewPCG(seed, 0))
			var harms [][2]int64
			var verdicts []engine.Severity
			for messages, age := int64(2), int64(20*second); age < 5*hour; {
				d := healthy(c)
				delay(d, messages, age)
				d.run()
				harms, verdicts = append(harms, [2]int64{messages, age}), append(verdicts, ruletest.VerdictOf(d.Findings))
				messages, age = messages+r.Int64N(messages), age+r.Int64N(age)
			}
			ruletest.RequireMonotonic(t, verdicts, harms, fmt.Sprint(name, ", seed ", seed))
		}
	}
}
