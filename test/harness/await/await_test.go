package await

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestUntil(t *testing.T) {
	left := 3
	Until(t, "the third time", func() error {
		if left--; left > 0 {
			return errors.New("not yet")
		}
		return nil
	})
	require.Zero(t, left)
}

// deadlineT is a testing.T with a fixed deadline that captures the message passed to Fatalf.
type deadlineT struct {
	*testing.T
	at      time.Time
	message string
}

func (e *deadlineT) Deadline() (time.Time, bool) { return e.at, true }

func (e *deadlineT) Fatalf(format string, args ...any) {
	e.message = fmt.Sprintf(format, args...)
	panic(e)
}

func TestWaitingEndsBeforeTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &deadlineT{T: t, at: time.Now().Add(time.Minute)}
		end, ok := Context(e).Deadline()
		require.True(t, ok)
		require.True(t, end.Before(e.at))
		require.PanicsWithValue(t, e, func() { True(e, "what never comes", func() bool { return false }) })
		require.True(t, time.Now().Before(e.at), "there is time left to report the failure")
		require.NotEmpty(t, e.message)
	})
}

func TestWaitHasItsOwnDeadline(t *testing.T) {
	for scale, want := range map[string]string{"": "8m0s", "0.25": "2m0s", "3": "24m0s"} {
		t.Setenv("AWAIT_SCALE", scale)
		synctest.Test(t, func(t *testing.T) {
			e := &deadlineT{T: t, at: time.Now().Add(time.Hour)}
			end, _ := Context(e).Deadline()
			require.Equal(t, want, time.Until(end).String())
			require.PanicsWithValue(t, e, func() { Until(e, "3 members", func() error { return errors.New("2 members") }) })
			require.Equal(t, "timed out after "+want+" waiting for: 3 members\nlast result: 2 members", e.message)
		})
	}
}
