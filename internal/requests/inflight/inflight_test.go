package inflight

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

func TestSetWaitsOnceForASlowRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var set Set[string]
		var applied []string
		start := func(key string, takes time.Duration) bool {
			return set.Start(key, func() func() {
				<-time.After(takes)
				return func() { applied = append(applied, key) }
			})
		}
		began := time.Now()
		for round := range 2 {
			require.Equal(t, round == 0, start("slow", time.Minute))
			require.True(t, start("fast", time.Millisecond))
			set.Collect(time.Second)
		}
		require.Equal(t, time.Second+time.Millisecond, time.Since(began))
		require.Equal(t, []string{"fast", "fast"}, applied)
		set.Finish()
		require.Equal(t, []string{"fast", "fast", "slow"}, applied)
	})
}

func TestTimeoutExcludesDelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var delays Delays
		began := time.Now()
		ctx, cancel := WithTimeout(delays.Excuse(t.Context()), 5*time.Second)
		defer cancel()
		for _, d := range []time.Duration{time.Minute, time.Second} { // they overlap
			delays.Begin()
			time.AfterFunc(d, delays.End)
		}
		<-ctx.Done()
		require.Equal(t, 65*time.Second, time.Since(began))
		require.Equal(t, context.DeadlineExceeded, ctx.Err())
	})
}

func TestHedge(t *testing.T) {
	refused := errors.New("refused")
	after := func(seconds int, err error) func(context.Context) (int, error) {
		return func(ctx context.Context) (int, error) {
			return seconds, errors.Join(pause.For(ctx, time.Duration(seconds)*time.Second), err)
		}
	}
	for name, c := range map[string]struct {
		first, second func(context.Context) (int, error)
		third         func(context.Context) (int, error)
		want          int
		err           error
	}{
		"prompt":            {first: after(1, nil), want: 1},
		"prompt failure":    {first: after(1, refused), want: 1, err: refused},
		"hanging":           {first: after(60, nil), second: after(1, nil), want: 1},
		"slow, but working": {first: after(9, nil), second: after(1, refused), third: after(60, nil), want: 9},
		"two are hanging":   {first: after(60, nil), second: after(60, nil), third: after(1, nil), want: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			got, err := Hedge(t.Context(), 2*time.Second, c.first, c.second, c.third)
			require.ErrorIs(t, err, c.err, name)
			require.Equal(t, c.want, got, name)
		})
	}
}
