package metadatalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

// An idle log counts as up to date only if the quorum confirms it.
func TestDirIdleLogNeedsQuorumConfirmation(t *testing.T) {
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		log.Append(1, "a")
		var quorum fakeBound
		quorum.end.Store(1)
		d := startConfigured(t, DirConfig{Dir: log.Dir, HighWatermark: quorum.CommittedEnd}, log, Position{}, 1)
		lag := func() int64 { p := d.sink.progress(); return p.Lag() }
		d.after(time.Minute)
		require.Zero(t, lag())
		require.Less(t, quorum.asked.Load(), int64(13), "the quorum is queried infrequently")

		quorum.end.Store(9) // the broker is partitioned from the quorum
		d.after(10 * time.Second)
		require.EqualValues(t, 8, lag())

		quorum.fails.Store(true)
		d.after(20 * time.Second)
		p := d.sink.progress()
		require.EqualValues(t, -1, lag())
		require.Equal(t, NoLeader, p.Problem.Kind)
		require.Greater(t, time.Since(p.Problem.Since), time.Minute, "the data is as old as the newest record")

		quorum.fails.Store(false)
		log.Append(1, "b")
		d.bound.end.Store(2)
		d.after(10 * time.Second)
		require.Nil(t, d.sink.progress().Problem)
	})
}

// A sidecar that starts on the disk of a dead broker must never report that log as current.
func TestDirAbandonedLog(t *testing.T) {
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		died := time.Now().Add(-time.Minute)
		appendAt(log, died)
		var quorum fakeBound
		quorum.end.Store(9)
		d := startConfigured(t, DirConfig{Dir: log.Dir, HighWatermark: quorum.CommittedEnd}, log, Position{}, 1)
		d.after(time.Millisecond)
		require.Equal(t, time.UnixMilli(died.UnixMilli()), d.sink.progress().SilentSince)
		d.after(time.Second)
		p := d.sink.progress()
		require.EqualValues(t, 8, p.Lag())
	})
}

// A broker that resumes after a freeze first applies the old records that it already had. That advances the bound, but
// does not make the log current.
func TestDirResumedBrokerIsStillBehind(t *testing.T) {
	for _, quorumResponds := range []bool{true, false} {
		bubble(t, func(t *testing.T, log *logdirtest.Log) {
			for range 4 {
				appendAt(log, time.Now())
			}
			var quorum fakeBound
			quorum.end.Store(5)
			quorum.fails.Store(true)
			d := startConfigured(t, DirConfig{Dir: log.Dir, HighWatermark: quorum.CommittedEnd}, log, Position{}, 1)
			lag := func() int64 { p := d.sink.progress(); return p.Lag() }
			awaitBatch := func() {
				for began := time.Now(); len(d.after(10*time.Millisecond)) == 0; {
					require.Less(t, time.Since(began), time.Minute)
				}
			}
			awaitBatch()
			d.bound.fails.Store(true)
			d.after(30 * time.Second)

			quorum.fails.Store(!quorumResponds)
			d.bound.fails.Store(false)
			for end := int64(2); end <= 4; end++ {
				d.bound.end.Store(end)
				awaitBatch()
				require.NotZero(t, lag(), "at offset %d", end)
			}
			if quorumResponds {
				d.after(silenceInterval + tick)
				require.EqualValues(t, 1, lag())
			}

			appendAt(log, time.Now())
			d.bound.end.Store(5)
			awaitBatch()
			require.Zero(t, lag())
			require.Nil(t, d.sink.progress().Problem)
		})
	}
}

// If the controller's clock is behind, every record looks old. A log that keeps advancing is current nevertheless, even
// if the principal may not query the quorum.
func TestDirToleratesControllerClockSkew(t *testing.T) {
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		var quorum fakeBound
		quorum.fails.Store(true)
		d := startConfigured(t, DirConfig{Dir: log.Dir, HighWatermark: quorum.CommittedEnd}, log, Position{}, 0)
		for i := range 60 {
			appendAt(log, time.Now().Add(-time.Minute))
			d.bound.end.Add(1)
			d.after(500 * time.Millisecond)
			if p := d.sink.progress(); i >= 20 {
				require.Zero(t, p.Lag(), "record %d", i)
				require.Nil(t, p.Problem)
			}
		}
		require.LessOrEqual(t, quorum.asked.Load(), int64(2))
	})
}

// An overloaded broker can fall behind without ever pausing for silenceTimeout. That must be detected regardless of the
// controller's clock, and for as long as the broker stays behind.
func TestDirBrokerFallsBehindGradually(t *testing.T) {
	for _, skew := range []time.Duration{0, -time.Minute, time.Minute} {
		bubble(t, func(t *testing.T, log *logdirtest.Log) {
			var quorum fakeBound
			d := startConfigured(t, DirConfig{Dir: log.Dir, HighWatermark: quorum.CommittedEnd}, log, Position{}, 0)
			// step commits one record, lets the broker apply the given number of records, and returns the reported lag.
			step := func(applied int64) int64 {
				appendAt(log, time.Now().Add(skew))
				quorum.end.Add(1)
				d.bound.end.Add(applied)
				d.after(500 * time.Millisecond)
				p := d.sink.progress()
				return p.Lag()
			}
			for range 40 {
				step(1)
			}
			require.LessOrEqual(t, quorum.asked.Load(), int64(1), "a broker that keeps up needs no queries")

			for i := range int64(120) {
				if lag, behind := step(i%2), time.Duration(i)*250*time.Millisecond; behind >= 10*time.Second {
					require.Positive(t, lag, "%v behind, with a clock skew of %v", behind, skew)
				}
			}
			for range 120 {
				require.Positive(t, step(1), "a constant 30 s behind")
			}
			require.LessOrEqual(t, quorum.asked.Load(), int64(2*time.Minute/silenceInterval))

			step(61)
			step(1)
			queries := quorum.asked.Load()
			for range 40 {
				require.Zero(t, step(1))
			}
			require.Equal(t, queries, quorum.asked.Load())
		})
	}
}

// After a failover to a controller whose clock is behind, records appear to arrive late. The log stays current, even
// though the quorum is always slightly ahead of the broker or cannot be queried.
func TestDirToleratesControllerClockChange(t *testing.T) {
	for _, quorumResponds := range []bool{true, false} {
		bubble(t, func(t *testing.T, log *logdirtest.Log) {
			var quorum fakeBound
			quorum.end.Store(1)
			quorum.fails.Store(!quorumResponds)
			d := startConfigured(t, DirConfig{Dir: log.Dir, HighWatermark: quorum.CommittedEnd}, log, Position{}, 0)
			for _, skew := range []time.Duration{0, -time.Minute} {
				for range 60 {
					appendAt(log, time.Now().Add(skew))
					quorum.end.Add(1)
					d.bound.end.Add(1)
					d.after(500 * time.Millisecond)
					p := d.sink.progress()
					require.Zero(t, p.Lag())
					require.Nil(t, p.Problem)
				}
			}
		})
	}
}

// With metadata.max.idle.interval.ms set to 0, every record ends a silence.
func TestDirSparseLogStaysCurrent(t *testing.T) {
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		var quorum fakeBound
		d := startConfigured(t, DirConfig{Dir: log.Dir, HighWatermark: quorum.CommittedEnd}, log, Position{}, 0)
		for gap := range 15 {
			appendAt(log, time.Now())
			d.bound.end.Add(1)
			quorum.end.Add(1)
			for range 10 * gap {
				d.after(100 * time.Millisecond)
				require.Zero(t, d.sink.progress().SilentSince, "%d s between records", gap)
			}
		}
	})
}

func appendAt(log *logdirtest.Log, at time.Time) {
	ms := at.UnixMilli()
	log.AppendBatch(recordbatch.Header{LeaderEpoch: 1, BaseTimestamp: ms, MaxTimestamp: ms, ProducerID: -1},
		[]recordbatch.Record{{Timestamp: ms, Value: []byte("a")}})
}
