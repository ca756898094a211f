package topic_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

func TestLosingMoreWritesIsNeverMilder(t *testing.T) {
	const degrees, noticedWithin = 12, 7 * time.Minute
	for seed := range uint64(40) {
		r, c := rand.New(rand.NewPCG(seed, 0)), clustertest.New(t)
		usual := slices.Repeat([]float64{ruletest.LogUniform(r, 0.05, 200)}, 1+r.IntN(12))
		topic := func(degree int) string { return fmt.Sprint("degree-", degree) }
		for degree := range degrees {
			c.Produce(topic(degree), usual...)
		}
		c.Pass(time.Hour + time.Duration(r.IntN(120))*time.Second)
		harms := [][]float64{usual}
		for degree := 1; degree < degrees; degree++ {
			harms = append(harms, worsen(r, harms[degree-1]))
			c.Produce(topic(degree), harms[degree]...)
		}
		c.Pass(noticedWithin)
		for lasted := noticedWithin; lasted < 30*time.Minute; lasted += time.Minute {
			var verdicts []engine.Severity
			checker := c.Checker()
			for degree := range degrees {
				report, _ := checker.CheckSubject(subject.OfTopic(topic(degree)))
				verdicts = append(verdicts, ruletest.VerdictOf(report.Findings))
			}
			ruletest.RequireMonotonic(t, verdicts, fmt.Sprintf("%.2g", harms), fmt.Sprint("seed ", seed, " after ", lasted))
			c.Pass(time.Minute)
		}
	}
}

// worsen returns the rates of a topic's partitions after a further loss of writes.
func worsen(r *rand.Rand, rates []float64) []float64 {
	rates = slices.Clone(rates)
	if r.IntN(3) > 0 { // some partitions get no more messages
		for range 1 + r.IntN(max(len(rates)/3, 1)) {
			rates[r.IntN(len(rates))] = 0
		}
		return rates
	}
	kept := ruletest.LogUniform(r, 0.02, 1)
	for i := range rates {
		rates[i] *= kept
	}
	return rates
}
