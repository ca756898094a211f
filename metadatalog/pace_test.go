package metadatalog

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// For any sequence of outcomes, no window may contain more than maxRequests counted requests.
func TestPaceHoldsItsLimit(t *testing.T) {
	for seed := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			p := newPace(r.Float64)
			var counted []time.Time
			for range 300 {
				require.NoError(t, p.wait(t.Context()))
				sent := time.Now()
				time.Sleep(time.Duration(r.IntN(200)) * time.Millisecond)
				v, free := outcome(r.IntN(int(stuck)+1)), r.IntN(2) == 0
				if v != fetchMore || !free {
					counted = append(counted, sent)
				}
				p.settle(v, free, r.IntN(2) == 0)
			}
			for i := maxRequests; i < len(counted); i++ {
				require.GreaterOrEqual(t, counted[i].Sub(counted[i-maxRequests]), paceWindow)
			}
		})
	}
}

func TestPaceDoesNotDelayAfterProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPace(func() float64 { return 0.5 })
		begin := time.Now()
		for range 1000 {
			require.NoError(t, p.wait(t.Context()))
			p.settle(fetchMore, true, false)
		}
		require.Zero(t, time.Since(begin))
	})
}

func TestPaceBacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPace(func() float64 { return 0.5 })
		var pauses []time.Duration
		last := time.Now()
		for range 8 {
			require.NoError(t, p.wait(t.Context()))
			pauses = append(pauses, time.Since(last).Round(100*time.Millisecond))
			last = time.Now()
			p.settle(stuck, false, false)
		}
		ms := time.Millisecond
		require.Equal(t, []time.Duration{0, 600 * ms, 900 * ms, 1400 * ms, 2000 * ms, 3000 * ms, 4600 * ms, 5000 * ms}, pauses)
		require.NoError(t, p.wait(t.Context()))
		p.settle(caughtUp, false, false)
		require.NoError(t, p.wait(t.Context()))
		p.settle(stuck, false, false)
		last = time.Now()
		require.NoError(t, p.wait(t.Context()))
		require.Equal(t, minBackoff, time.Since(last), "catching up resets the backoff")
	})
}

func TestPaceEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	p := newPace(func() float64 { return 0 })
	p.notBefore = time.Now().Add(time.Hour)
	require.ErrorIs(t, p.wait(ctx), context.Canceled)
}

func TestMarkOnlyRises(t *testing.T) {
	var k readMark
	require.True(t, k.advance(readMark{10, 0}))
	require.False(t, k.advance(readMark{10, 0}))
	require.True(t, k.advance(readMark{20, 64}), "a chunk of a snapshot with a later end offset")
	require.False(t, k.advance(readMark{20, 0}), "the same snapshot again from the start")
	require.False(t, k.advance(readMark{10, 1 << 20}))
	require.True(t, k.advance(readMark{21, 0}))
}
