package diagnose

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

// These tests check that more harm never gives a milder verdict, which is how a gap between two thresholds shows.

// verdictOf returns the highest severity, which is Info if there is no finding.
func verdictOf(all []Finding) Severity {
	if len(all) == 0 {
		return Info
	}
	return all[0].Severity
}

// requireMonotonic checks the verdicts on increasing degrees of harm.
func requireMonotonic(t *testing.T, verdicts []Severity, harms any, circumstances string) {
	t.Helper()
	isMonotonic := slices.IsSortedFunc(verdicts, func(a, b Severity) int { return b.Compare(a) })
	require.True(t, isMonotonic, "%s: %v gave %v", circumstances, harms, verdicts)
}

// logUniform returns a number whose order of magnitude is random.
func logUniform(r *rand.Rand, low, high float64) float64 {
	return low * math.Pow(high/low, r.Float64())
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
	kept := logUniform(r, 0.02, 1)
	for i := range rates {
		rates[i] *= kept
	}
	return rates
}

func TestLosingMoreWritesIsNeverMilder(t *testing.T) {
	const degrees, noticedWithin = 12, 7 * time.Minute
	for seed := range uint64(40) {
		r, c := rand.New(rand.NewPCG(seed, 0)), newTestCluster(t)
		usual := slices.Repeat([]float64{logUniform(r, 0.05, 200)}, 1+r.IntN(12))
		topic := func(degree int) string { return fmt.Sprint("degree-", degree) }
		for degree := range degrees {
			c.produce(topic(degree), usual...)
		}
		c.pass(time.Hour + time.Duration(r.IntN(120))*time.Second)
		harms := [][]float64{usual}
		for degree := 1; degree < degrees; degree++ {
			harms = append(harms, worsen(r, harms[degree-1]))
			c.produce(topic(degree), harms[degree]...)
		}
		c.pass(noticedWithin)
		for lasted := noticedWithin; lasted < 30*time.Minute; lasted += time.Minute {
			var verdicts []Severity
			checker := c.checker()
			for degree := range degrees {
				report, _ := checker.CheckSubject(subject.OfTopic(topic(degree)))
				verdicts = append(verdicts, verdictOf(report.Findings))
			}
			requireMonotonic(t, verdicts, fmt.Sprintf("%.2g", harms), fmt.Sprint("seed ", seed, " after ", lasted))
			c.pass(time.Minute)
		}
	}
}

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
			var verdicts []Severity
			for messages, age := int64(2), int64(20*second); age < 5*hour; {
				d := healthy(c)
				delay(d, messages, age)
				d.run()
				harms, verdicts = append(harms, [2]int64{messages, age}), append(verdicts, verdictOf(d.Findings))
				messages, age = messages+r.Int64N(messages), age+r.Int64N(age)
			}
			requireMonotonic(t, verdicts, harms, fmt.Sprint(name, ", seed ", seed))
		}
	}
}

func TestLosingMoreReplicasIsNeverMilder(t *testing.T) {
	for seed := range uint64(20) {
		r, c := rand.New(rand.NewPCG(seed, 0)), newTestCluster(t)
		var harms []string
		verdicts := make(map[subject.ID][]Severity)
		for _, n := range r.Perm(3) {
			id := kafka.NodeID(n + 1)
			if r.IntN(2) == 0 {
				c.crash(id)
				harms = append(harms, fmt.Sprint("broker ", id, " crashes"))
			} else {
				c.dropFromISR(id, "orders")
				harms = append(harms, fmt.Sprint("broker ", id, " leaves the ISR"))
			}
			c.pass(time.Duration(logUniform(r, 1, 1800)) * time.Second)
			for _, s := range []subject.ID{subject.OfCluster(), subject.OfTopic("orders")} {
				report, _ := c.checker().CheckSubject(s)
				verdicts[s] = append(verdicts[s], verdictOf(report.Findings))
			}
		}
		for s, all := range verdicts {
			requireMonotonic(t, all, harms, fmt.Sprint(s, ", seed ", seed))
		}
	}
}
