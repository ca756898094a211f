package group

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// flatTraffic describes a producer that writes at a constant average rate.
type flatTraffic struct {
	rate  float64 // messages per second
	batch float64 // messages that are written together
	// jitter is the share by which the time between batches varies. With isRandom, batches arrive independently instead.
	jitter   float64
	isRandom bool
}

func (p flatTraffic) nextGap(random *rand.Rand) (seconds float64) {
	if p.isRandom {
		return p.batch / p.rate * random.ExpFloat64()
	}
	return p.batch / p.rate * (1 + p.jitter*(2*random.Float64()-1))
}

// overload is a group that keeps up with a producer, until the traffic and its own capacity are multiplied by factors.
type overload struct {
	flatTraffic
	healthy           time.Duration
	traffic, capacity float64 // as multiples of the producer's rate
}

// play simulates the overload with a real lag tracker for 10 minutes, and passes each of its causes to visit, every 5 s.
func (o overload) play(t *testing.T, random *rand.Rand, visit func(rootcause.Candidate)) {
	const step = 5 * time.Second
	c := newCluster(t)
	var end, position float64
	commit := func() string {
		return fmt.Sprintf(`1 {"group":"g","topic":"orders","partition":0} {"offset":%d,"commitTimestamp":%d}`, int64(position), c.Now().UnixMilli())
	}
	const member = `{"groupId":"g","memberId":"m"}`
	c.Groups(0, `5 `+member+` {"subscribedTopicNames":["orders"]}`, `8 `+member+` {"assignedPartitions":[{"topicId":"$1","partitions":[0]}]}`, commit())
	tracker := lag.New(lag.Options{Pipeline: c.Pipeline, Now: c.Now, Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
		a := new(lag.Answer)
		for _, p := range q.Ends {
			a.Ends = append(a.Ends, lag.End{Partition: p, End: int64(end) * int64(1-p.Number)})
		}
		return a, nil
	}})
	due := o.nextGap(random) * random.Float64()
	for at := step; at <= o.healthy+10*time.Minute; at += step {
		traffic, capacity := 1.0, math.Inf(1)
		if at > o.healthy {
			traffic, capacity = o.traffic, o.capacity
		}
		for ; due <= at.Seconds(); due += o.nextGap(random) / traffic {
			end += o.batch
		}
		position = min(end, position+capacity*o.rate*step.Seconds())
		c.Wait(step)
		c.Groups(0, commit())
		if tracker.Round(t.Context()); at <= o.healthy {
			continue
		}
		v := c.View()
		g, _ := v.Group("g")
		for _, f := range newChecker(v, c.Now(), c.AppendOffsets, tracker).Check(g).Findings {
			for i := 0; f.Differential != nil && i < len(f.Differential.Candidates); i++ {
				visit(f.Differential.Candidates[i])
			}
		}
	}
}

// randomTraffic returns a producer of one to 300 messages per second, with batches up to a minute apart.
func randomTraffic(random *rand.Rand) flatTraffic {
	rate := math.Pow(300, random.Float64())
	gap := []float64{0, 1, 3, 7, 10, 20, 30, 45, 60}[random.IntN(9)]
	return flatTraffic{rate: rate, batch: max(1, math.Round(rate*gap)), jitter: []float64{0, 0.2, 1}[random.IntN(3)], isRandom: random.IntN(4) == 0}
}

func healthyFor(random *rand.Rand) time.Duration {
	return time.Duration(4+random.IntN(20)) * time.Minute
}

func TestFlatTrafficHasNotGrown(t *testing.T) {
	for seed := range sampling.Pick[uint64](200, 20) {
		random, said := rand.New(rand.NewPCG(seed, 1)), ""
		o := overload{flatTraffic: randomTraffic(random), healthy: healthyFor(random), traffic: 1, capacity: 0.3 + 0.6*random.Float64()}
		o.play(t, random, func(c rootcause.Candidate) {
			if c.Cause == "trafficGrew" && c.Verdict == rootcause.Supported {
				said = c.Evidence
			}
		})
		assert.Empty(t, said, "seed %d: %+v", seed, o)
	}
}

func TestFlatConsumptionHasNotFallen(t *testing.T) {
	for seed := range sampling.Pick[uint64](200, 20) {
		random, said := rand.New(rand.NewPCG(seed, 2)), ""
		o := overload{flatTraffic: randomTraffic(random), healthy: healthyFor(random), traffic: 1.1 + random.Float64(), capacity: 1}
		o.play(t, random, func(c rootcause.Candidate) {
			if c.Cause == "processingSlowed" && strings.Contains(c.Evidence, "throughput fell") {
				said = c.Evidence
			}
		})
		assert.Empty(t, said, "seed %d: %+v", seed, o)
	}
}

func TestChangesBeyondTheErrorAreNamed(t *testing.T) {
	for _, p := range []flatTraffic{{rate: 3, batch: 1, isRandom: true}, {rate: 3, batch: 9, jitter: 0.2}, {rate: 200, batch: 20, isRandom: true}} {
		var hasGrown, hasFallen bool
		random := rand.New(rand.NewPCG(1, 3))
		overload{p, 15 * time.Minute, 2, 1}.play(t, random, func(c rootcause.Candidate) {
			hasGrown = hasGrown || c.Cause == "trafficGrew" && c.Verdict == rootcause.Supported
		})
		overload{p, 15 * time.Minute, 1, 0.5}.play(t, random, func(c rootcause.Candidate) {
			hasFallen = hasFallen || c.Cause == "processingSlowed" && strings.Contains(c.Evidence, "throughput fell")
		})
		assert.True(t, hasGrown, "twice the traffic of %+v", p)
		assert.True(t, hasFallen, "half the consumption of %+v", p)
	}
}
