package lag_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

// until runs the simulation until cond holds, and returns the elapsed milliseconds.
func (w world) until(cond func() bool) int64 {
	began := time.Now()
	for !cond() {
		w.Run(2 * time.Second)
		require.Less(w.t, time.Since(began), 3*time.Hour)
	}
	return time.Since(began).Milliseconds()
}

func TestCatchesUpAsForecast(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 20)
		r := w.Reader("g", "orders", 0)
		for _, step := range []struct {
			rate  float64
			state lag.State
		}{{100, lag.KeepsUp}, {10, lag.FallingBehind}, {20, lag.Behind}, {0, lag.Stalled}} {
			r.Rate = step.rate
			w.Run(3 * time.Minute)
			require.Equal(t, step.state, w.lag().State)
			require.EqualValues(t, lag.None, w.lag().CatchUpIn)
		}
		r.Rate = 30
		w.Run(12 * time.Second)
		p := w.lag()
		require.Equal(t, lag.CatchingUp, p.State, "two commits after the stall")
		require.InDelta(t, 30, p.ReadRate, 0.5)
		require.InDelta(t, 20, p.WriteRate, 0.5)
		require.InDelta(t, p.CatchUpIn, w.until(func() bool { return w.lag().AgeAtCommit == 0 }), 10_000)
	})
}

func TestCommitsRarely(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 5, "retention.ms", "3600000")
		r := w.Reader("g", "orders", 100)
		r.Every = 10 * time.Minute
		w.Run(20 * time.Minute)
		for range 30 {
			w.Run(time.Minute)
			p := w.lag()
			require.Equal(t, []any{lag.KeepsUp, int64(0), int64(lag.None)}, []any{p.State, p.AgeAtCommit, p.LossIn})
		}
		r.Rate = 0
		require.InDelta(t, 20*60_000+10_000, w.until(func() bool { return w.lag().State == lag.Stalled }), 5000)
	})
}

func TestLossIsForeseen(t *testing.T) {
	for _, rate := range []float64{0, 4} {
		simulate(t, func(t *testing.T, w world) {
			orders := w.Topic("orders", 10, "retention.ms", "1200000")
			r := w.Reader("g", "orders", rate)
			w.Run(2 * time.Minute)
			predicted := w.lag().LossIn
			require.InEpsilon(t, predicted, w.until(func() bool { return orders.Age(r.Committed) >= 20*time.Minute }), 0.02)
		})
		simulate(t, func(t *testing.T, w world) {
			const fit = 9000
			orders := w.Topic("orders", 10, "retention.ms", "9223372036854775807", "retention.bytes", strconv.Itoa(fit*lagtest.MessageBytes))
			r := w.Reader("g", "orders", rate)
			w.Run(2 * time.Minute)
			predicted := w.lag().LossIn
			require.InEpsilon(t, predicted, w.until(func() bool { return orders.End()-r.Committed >= fit }), 0.02)
		})
	}
}

// retention.bytes limits the local and the remote segments together, but a broker reports only the size of the local ones.
func TestLossIsForeseenWithTieredStorage(t *testing.T) {
	const fit = 9000
	stall := func(w world, localStart int64) (*lagtest.Log, int64) {
		orders := w.Topic("orders", 10, "remote.storage.enable", "true", "retention.ms", "86400000",
			"retention.bytes", strconv.Itoa(fit*lagtest.MessageBytes))
		orders.Write(5000)
		orders.LocalStart = localStart
		w.Reader("g", "orders", 0)
		w.Run(2 * time.Minute)
		return orders, w.lag().LossIn
	}
	simulate(t, func(t *testing.T, w world) {
		orders, predicted := stall(w, 4900)
		committed := w.lag().Committed
		require.InEpsilon(t, predicted, w.until(func() bool { return orders.End()-committed >= fit }), 0.02)
	})
	simulate(t, func(t *testing.T, w world) {
		_, predicted := stall(w, 1<<40)
		require.EqualValues(t, lag.None, predicted, "no local message shows how large the messages are")
	})
}

func TestOldTimestampsAreLostSooner(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 10, "retention.ms", "3600000").Clock = -50 * time.Minute
		w.Reader("g", "orders", 0)
		w.Run(time.Minute)
		require.InDelta(t, 9*60_000, w.lag().LossIn, 2000)
	})
}

func TestCompacted(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 10, "cleanup.policy", "compact", "retention.ms", "1000")
		w.Reader("g", "orders", 0)
		w.Run(time.Minute)
		require.Equal(t, lag.Compacted, w.lag().Note)
		require.EqualValues(t, lag.None, w.lag().LossIn)
	})
}

func TestLossIsTold(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 10)
		r := w.Reader("g", "orders", 0)
		w.Run(time.Minute)
		r.GoTo(100)
		for _, orders.Start = range []int64{300, 500} {
			w.Run(30 * time.Second)
			require.Equal(t, orders.Start-100, w.lag().Lost)
			w.requireAge(orders, orders.Start, time.Second)
		}
		r.GoTo(orders.End())
		orders.Rate, r.Every = 0, 0
		w.Run(time.Minute)
		require.Equal(t, []any{lag.KeepsUp, int64(400), int64(400)}, []any{w.lag().State, w.lag().Lost, w.Told["g"]}, "after the group has resumed")
		<-time.After(24 * time.Hour)
		w.Run(2 * time.Second)
		require.Zero(t, w.lag().Lost)
	})
}

// TestOvertaken covers a slow group whose current segment is deleted by retention. The group jumps to the next segment
// within seconds.
func TestOvertaken(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 100, "retention.ms", "55000")
		r := w.Reader("g", "orders", 10)
		w.Run(106 * time.Second)
		orders.Start = 5000
		lost := orders.Start - r.Committed
		r.GoTo(orders.Start)
		w.Run(31 * time.Second)
		require.Equal(t, lost, w.lag().Lost)
	})
}

// Records that Kafka Streams purges after committing them do not count as lost, even if the sidecar sees the deletion
// before the commit.
// KafkaJS commits -1 when its offset is out of range, and later an offset near the log end.
func TestLossOutlastsAnInvalidatedOffset(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 10)
		r := w.Reader("g", "orders", 0)
		w.Run(time.Minute)
		r.GoTo(100)
		w.Run(4 * time.Second)
		orders.Start, r.Every = 400, 0
		r.GoTo(-1)
		w.Run(time.Minute)
		r.GoTo(orders.End())
		w.Run(4 * time.Second)
		require.EqualValues(t, 300, w.lag().Lost)
	})
}

func TestPurgeIsNoLoss(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 100)
		r := w.Reader("g", "orders", 0)
		for range 20 {
			w.Run(22 * time.Second)
			orders.Start += 1000
			w.Run(8 * time.Second)
			r.GoTo(orders.Start)
		}
		require.Empty(t, w.Told)
	})
}

// No loss is reported when retention empties a topic that the group has consumed up to the last transaction marker.
func TestMarkerIsNoLoss(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		orders.Write(5)
		orders.Commit()
		orders.Start = orders.End()
		w.Reader("g", "orders", 0).GoTo(5)
		w.Run(time.Minute)
		require.Equal(t, []any{lag.KeepsUp, int64(0)}, []any{w.lag().State, w.lag().Lost})
	})
}

func TestJump(t *testing.T) {
	for rate, isJump := range map[float64]bool{100: false, 1e6: true} {
		simulate(t, func(t *testing.T, w world) {
			w.Topic("orders", 20)
			r := w.Reader("g", "orders", 10)
			w.Run(20 * time.Minute)
			from := r.Committed
			r.Rate = rate
			w.Run(5 * time.Minute)
			require.Equal(t, lag.KeepsUp, w.lag().State)
			if require.Equal(t, isJump, w.lag().Jump != nil); isJump {
				require.Equal(t, from, w.lag().Jump.From)
			}
		})
	}
}
