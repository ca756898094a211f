package lag_test

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

func (w world) guard() { w.Tracker.Guard = fault.NewGuard(slog.New(slog.DiscardHandler)) }

func (w world) requireUnknown(group, problem string) {
	w.t.Helper()
	g := w.Tracker.Group(group)
	require.Equal(w.t, lag.Unknown, g.State)
	require.Contains(w.t, g.Problem, problem)
}

func TestRepeatedPanicQuarantinesTheGroup(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.guard()
		w.Topic("orders", 10)
		w.Reader("g", "orders", 100)
		w.Reader("other", "orders", 100)
		w.Run(time.Minute)
		defer fault.Inject("lag", "g", fault.Always)()
		w.Tracker.WakeAll()
		w.Tracker.Round(t.Context())
		w.requireUnknown("other", "internal error")
		w.Run(time.Minute)
		w.requireUnknown("g", "internal error in lag tracking for one group")
		require.Equal(t, lag.KeepsUp, w.Tracker.Group("other").State)
		require.EqualValues(t, 2, w.Tracker.Guard.Total(fault.Lag))
	})
}

// Repeated panics on a worker goroutine cannot be attributed to a group, so they stop all lag tracking.
func TestRepeatedPanicStopsLagTracking(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.guard()
		w.Topic("orders", 10)
		w.Reader("g", "orders", 100)
		w.Run(time.Minute)
		defer fault.Inject("ends", "", fault.Always)()
		w.Run(time.Minute)
		w.requireUnknown("g", "internal error in lag tracking")
		require.EqualValues(t, 2, w.Tracker.Guard.Total(fault.Lag))
	})
}

// Stored log end offsets are restored after a panic. The producer's clock is wrong in this test, so only those offsets
// can provide the message age.
func TestPanicRestoresStoredEndOffsets(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		st, _, err := store.Open(dir, store.Options{Now: time.Now()})
		require.NoError(t, err)
		defer func() { require.NoError(t, st.Close()) }()
		w := world{lagtest.New(t, st), t}
		w.guard()
		orders := w.Topic("orders", 0)
		w.Reader("g", "orders", 0).Leave()
		w.Run(10 * time.Second)
		orders.Clock = time.Hour
		orders.Write(10)
		w.Run(6 * time.Minute)
		require.NoError(t, w.Flush())
		defer fault.Inject("lag", "g", 1)()
		w.Run(6 * time.Second)
		require.EqualValues(t, 1, w.Tracker.Guard.Total(fault.Lag))
		w.requireAge(orders, 0, w.Interval)
	})
}
