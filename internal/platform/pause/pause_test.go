package pause

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		require.NoError(t, For(t.Context(), time.Hour))
		require.Equal(t, time.Hour, time.Since(begin))
		require.NoError(t, For(t.Context(), -time.Hour))
		require.Equal(t, time.Hour, time.Since(begin))

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.ErrorIs(t, For(ctx, time.Hour), context.DeadlineExceeded)
		require.Equal(t, time.Hour+time.Minute, time.Since(begin))
		require.ErrorIs(t, For(ctx, 0), context.DeadlineExceeded)
	})
}

func TestAbout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now() // a whole second
		for _, step := range []struct{ sleep, end time.Duration }{
			{300 * time.Millisecond, 300 * time.Millisecond}, {time.Second, time.Second},
			{1900 * time.Millisecond, 3 * time.Second}, {2 * time.Second, 5 * time.Second},
		} {
			require.NoError(t, About(t.Context(), step.sleep))
			require.Equal(t, step.end, time.Since(began))
		}
	})
}
