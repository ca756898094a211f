package lag_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// observed is everything that depends on the rounds of one group.
type observed struct {
	Lag      *lag.Group
	History  []lag.Sample
	Detail   lagarchive.Detail
	Archive  []lagarchive.Span
	Baseline baseline.Profile
}

func (w world) observe(id string) observed {
	o := observed{Lag: w.Tracker.Group(id), History: w.Tracker.History(id), Detail: w.Tracker.Detail(id), Archive: w.View().LagArchive.Of(id)}
	w.View().Baselines.Read(id, &o.Baseline)
	return o
}

// playRandomly changes the producers and the consumers at random, and reads a group now and then.
func playRandomly(t *testing.T, seed uint64, visitsAll bool) (all []observed, skipped int) {
	const groups, rounds = 6, 200
	simulate(t, func(t *testing.T, w world) {
		r := rand.New(rand.NewPCG(seed, 0))
		logs := []*lagtest.Log{w.Topic("t0", 10), w.Topic("t1", 0.2)}
		var readers []*lagtest.Reader
		for i := range groups {
			readers = append(readers, w.Reader(fmt.Sprint("g", i), fmt.Sprint("t", i%len(logs)), 1000))
		}
		for range rounds {
			switch l, reader := logs[r.IntN(len(logs))], readers[r.IntN(groups)]; r.IntN(60) {
			case 0, 1:
				l.Rate = []float64{0, 0.2, 10, 100}[r.IntN(4)]
			case 2:
				l.Start = max(l.Start, l.End()-r.Int64N(100))
			case 3, 4:
				reader.Rate = []float64{0, 5, 1000, 1000}[r.IntN(4)]
			case 5, 6:
				reader.Every = []time.Duration{0, time.Second, 5 * time.Second, 30 * time.Second}[r.IntN(4)]
			case 7:
				reader.GoTo(max(0, reader.Committed+r.Int64N(200)-100))
			}
			if visitsAll {
				w.Tracker.WakeAll()
			}
			w.Run(w.Interval)
			skipped += w.Tracker.NumSkipped()
			if r.IntN(3) == 0 {
				all = append(all, w.observe(fmt.Sprint("g", r.IntN(groups))))
			}
		}
	})
	return all, skipped
}

func TestSkippingAgreesWithFullSweep(t *testing.T) {
	for seed := range sampling.Pick[uint64](20, 3) {
		want, none := playRandomly(t, seed, true)
		got, skipped := playRandomly(t, seed, false)
		require.Zero(t, none)
		require.Greater(t, skipped, 50, "seed %d", seed)
		for i := range want {
			require.Equal(t, want[i], got[i], "seed %d, reading %d", seed, i)
		}
	}
}
