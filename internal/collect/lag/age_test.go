package lag_test

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// world is a simulated cluster in which the group under test is named g.
type world struct {
	*lagtest.World
	t *testing.T
}

func simulate(t *testing.T, play func(t *testing.T, w world)) {
	synctest.Test(t, func(t *testing.T) { play(t, world{lagtest.New(t, nil), t}) })
}

// lag returns the lag of the group's first partition.
func (w world) lag() lag.PartitionLag { return w.Tracker.Group("g").Partitions[0] }

// requireAge checks the reported age against the true age of a message. The bounds must contain the true age, and the
// estimate must be accurate to within the given duration.
func (w world) requireAge(l *lagtest.Log, offset int64, within time.Duration) {
	w.t.Helper()
	reported, truth := w.lag().Age, l.Age(offset).Milliseconds()
	require.InDelta(w.t, truth, reported.Likely, float64(within.Milliseconds()))
	require.True(w.t, reported.Least <= truth && truth <= reported.Most, "%d ms is not within %+v", truth, reported)
}

// A commit that is newer than the sampled end offset must not produce negative lag or count as ahead of the log.
func TestCommitAfterEndOffset(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Interval = 6 * time.Second // lets the leader serve end offsets this old
		w.Start()
		w.Interval = time.Second
		w.Topic("orders", 100)
		w.Reader("g", "orders", 1000).Every = time.Second
		w.Run(2 * time.Second)
		beyond := 0
		for range 60 {
			w.Run(time.Second)
			p := w.lag()
			require.Equal(t, []any{lag.KeepsUp, int64(0), int64(0)}, []any{p.State, p.Messages, p.Ahead})
			if p.Committed > p.End {
				beyond++
			}
		}
		require.Greater(t, beyond, 30)
	})
}

func TestAheadOfTheLog(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		orders.Write(100)
		r := w.Reader("g", "orders", 0)
		for n := range int64(3) { // MirrorMaker keeps committing
			r.GoTo(1000 + n)
			w.Run(2 * time.Second)
		}
		require.EqualValues(t, 902, w.lag().Ahead)
		r.GoTo(100)
		w.Run(2 * time.Second)
		require.Zero(t, w.lag().Ahead)
		orders.Cut(60)
		w.Run(4 * time.Second)
		require.EqualValues(t, 40, w.lag().Ahead)
		require.Zero(t, w.lag().Messages)
		orders.Write(50)
		w.Run(4 * time.Second)
		w.requireAge(orders, 100, 2*time.Second)
	})
}

// A new leader's high watermark is behind its predecessor's until the followers fetch, which they may never do.
func TestOffsetAboveAStalledHighWatermarkIsNotAhead(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		orders.Write(100)
		w.Reader("g", "orders", 0).GoTo(100)
		w.Run(10 * time.Second)
		orders.Cut(99)
		orders.Unreplicated = 1
		for range 120 {
			w.Run(time.Second)
			require.Zero(t, w.lag().Ahead)
		}
		orders.Cut(60)
		w.Run(time.Minute)
		require.EqualValues(t, 39, w.lag().Ahead, "the log itself was truncated")
	})
}

// Regardless of producer and consumer behavior, the estimated age of the oldest unconsumed message is close to its true
// age, and the bounds contain the true age. The scenarios include bursts followed by idle periods, and lag that spans
// far more samples than a timeline has points.
func TestAgeIsTrue(t *testing.T) {
	for seed := range sampling.Pick[uint64](8, 2) {
		simulate(t, func(t *testing.T, w world) {
			t.Log("seed", seed)
			random, orders := rand.New(rand.NewPCG(seed, 0)), w.Topic("orders", 0)
			r := w.Reader("g", "orders", 0)
			w.Run(4 * time.Second)
			for range 1200 {
				switch random.IntN(60) {
				case 0:
					orders.Rate = []float64{0, 0, 0.05, 3, 20}[random.IntN(5)]
				case 1:
					r.Rate = []float64{0, 0, 1, 5, 100}[random.IntN(5)]
				case 2, 3:
					orders.Write(random.IntN(200))
				}
				w.Run(2 * time.Second)
				require.Equal(t, orders.End()-r.Committed, w.lag().Messages)
				if r.Committed < orders.End() {
					w.requireAge(orders, r.Committed, max(3*time.Second, orders.Age(r.Committed)/100))
				}
			}
		})
	}
}

// TestOlderThanTheSidecar checks the lag of an application that went down long before the sidecar started.
func TestOlderThanTheSidecar(t *testing.T) {
	for _, clock := range []time.Duration{0, 20 * time.Second, -time.Hour, 3 * 24 * time.Hour, -20 * 365 * 24 * time.Hour} {
		simulate(t, func(t *testing.T, w world) {
			t.Log("the producer's clock is ahead by", clock)
			orders := w.Topic("orders", 2)
			w.Tracker, orders.Clock = nil, clock
			r := w.Reader("g", "orders", 10)
			w.Run(time.Minute)
			r.Leave()
			w.Run(2 * time.Hour)
			w.Start()
			w.Run(20 * time.Second)
			w.requireAge(orders, r.Committed, 2*time.Second)
			require.Equal(t, lag.Stalled, w.lag().State)
			require.True(t, w.lag().Age.ByTimestamp)
		})
	}
}

// A lookup that finds nothing must not make a group appear to have caught up.
func TestBusyBroker(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 10)
		w.Tracker = nil
		r := w.Reader("g", "orders", 5)
		w.Run(time.Hour)
		w.Start()
		w.Run(20 * time.Second)
		w.requireAge(orders, r.Committed, time.Second)
		w.Busy = true
		for range 10 {
			w.Run(2 * time.Second)
			w.requireAge(orders, r.Committed, 5*time.Second)
		}
		w.Busy = false
		w.Run(30 * time.Second) // the unfinished lookups have backed off
		require.Less(t, w.lag().Age.Most-w.lag().Age.Least, int64(1000), "the timestamp is looked up again")
	})
}

// The sidecar's own observations take precedence over the timestamps from a single producer with a skewed clock.
func TestOneWrongClock(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		w.Reader("g", "orders", 0)
		w.Run(time.Minute)
		orders.Clock = -time.Hour
		orders.Write(1)
		orders.Clock, orders.Rate = 0, 10
		w.Run(time.Minute)
		w.requireAge(orders, 0, time.Second)
		require.False(t, w.lag().Age.ByTimestamp)
	})
}

func TestWithoutTimestamps(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		orders.Clock = time.Until(time.UnixMilli(-1))
		orders.Write(100)
		w.Reader("g", "orders", 0)
		w.Run(64 * time.Second)
		require.Equal(t, lag.Age{Likely: 60_000, Least: 60_000, Most: lag.None}, w.lag().Age)
	})
}

// The time between two polling rounds does not count as lag.
func TestRareRounds(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Interval = 30 * time.Second
		w.Start()
		w.Topic("orders", 10)
		w.Reader("g", "orders", 100).Every = 700 * time.Millisecond
		w.Run(time.Minute)
		for range 10 {
			w.Run(w.Interval)
			require.Less(t, w.lag().Age.Likely, int64(1000))
		}
	})
}

func TestTransactions(t *testing.T) {
	for note, denied := range map[lag.Note][]kmsg.Key{lag.Markers: nil, lag.MayBeMarker: {kmsg.DescribeProducers}} {
		simulate(t, func(t *testing.T, w world) {
			orders := w.Topic("orders", 0)
			orders.Denied = denied
			r := w.Reader("g", "orders", 0)
			w.Run(4 * time.Second)
			orders.Write(5)
			orders.Commit()
			r.GoTo(5)
			w.Run(10 * time.Minute)
			p := w.lag()
			state := map[lag.Note]lag.State{lag.Markers: lag.KeepsUp, lag.MayBeMarker: lag.Unknown}[note]
			require.Equal(t, []any{note, state, int64(1), int64(0)}, []any{p.Note, p.State, p.Messages, p.Age.Likely})

			orders.Begin()
			orders.Write(3)
			w.Run(time.Minute)
			w.requireAge(orders, 6, time.Second) // not the age of the marker
			require.Equal(t, lag.OpenTransaction, w.lag().Note)
			orders.Commit()
			w.Run(time.Minute)
			require.Equal(t, lag.MayBeAborted, w.lag().Note, "brokers do not report how the transaction ended")
		})
	}
}

// A final message that the group never commits is not mistaken for a transaction marker.
func TestLastMessage(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		w.Reader("g", "orders", 0)
		orders.Write(1)
		w.Run(time.Minute)
		w.requireAge(orders, 0, time.Second)
		require.Equal(t, lag.Stalled, w.lag().State)
	})
}

// TestShareGroup checks the lag of a share group, whose start offset stays behind its last acknowledged records until
// more records arrive.
func TestShareGroup(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		w.Groups(0, `11 {"groupId":"g"} {"epoch":1}`)
		report := func(count int64) {
			for range 10 {
				w.Shares = map[string][]lag.ShareOffset{"g": {{Topic: "orders", At: time.Now().UnixMilli(), Start: 70, Lag: count}}}
				w.Run(6 * time.Second)
			}
		}
		orders.Write(100)
		orders.Start = 100
		report(0)
		p := w.lag()
		require.Equal(t, []any{lag.KeepsUp, int64(0), int64(0), int64(0)}, []any{p.State, p.Messages, p.Age.Likely, p.Lost})
		orders.Write(3)
		report(3)
		require.EqualValues(t, 3, w.lag().Messages)
		w.requireAge(orders, 100, time.Second)
		report(-1)
		require.EqualValues(t, 33, w.lag().Messages, "Kafka 4.1 reports only the start offset")
	})
}

// Kafka 4.1 reports only the start offset, which stays in front of the last acknowledged records.
func TestShareGroupWithoutLag(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		w.Groups(0, `11 {"groupId":"g"} {"epoch":1}`)
		dropped := &lag.Dropped{Records: 1}
		w.Shares = map[string][]lag.ShareOffset{"g": {{Topic: "orders", Start: 70, Lag: -1, Dropped: dropped}}}
		orders.Write(100)
		w.Run(10 * time.Minute)
		p := w.lag()
		require.Equal(t, []any{lag.Unknown, int64(30)}, []any{p.State, p.Messages})
		require.Contains(t, p.Problem, "acknowledged")
		require.Equal(t, dropped, w.Tracker.Group("g").Partitions[0].Dropped)

		orders.Start = 100
		w.Run(time.Minute)
		require.Equal(t, []any{lag.Unknown, int64(0)}, []any{w.lag().State, w.lag().Lost})

		orders.Write(1)
		w.Run(time.Minute)
		require.Equal(t, lag.Stalled, w.lag().State, "an acknowledgement would have moved the start offset")
	})
}

// Kafka reports start offset -1 both before the first acknowledgement and when the share coordinator fails.
func TestShareGroupWithoutStartOffset(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		w.Topic("unused", 0)
		w.Groups(0, `11 {"groupId":"g"} {"epoch":1}`)
		report := func(start, count int64) *lag.Group {
			for range 4 {
				at := time.Now().UnixMilli()
				w.Shares = map[string][]lag.ShareOffset{"g": {
					{Topic: "orders", At: at, Start: start, Lag: count},
					{Topic: "unused", At: at, Start: -1, Lag: -1},
				}}
				w.Run(10 * time.Second)
			}
			return w.Tracker.Group("g")
		}
		orders.Write(100)
		orders.Start = 50
		for range 2 {
			g := report(-1, -1)
			require.Equal(t, []any{lag.Unknown, 1, int64(0)}, []any{g.State, g.Unknown, g.Lost})
			require.Contains(t, g.Problem, "no start offset")
			g = report(70, 30)
			require.Equal(t, []any{lag.Stalled, int64(30), false}, []any{g.State, g.Messages, g.Incomplete()})
		}
		require.Greater(t, time.Since(time.UnixMilli(w.lag().CommittedAt)), 100*time.Second, "the error is not progress")
	})
}

// A message that the first sample includes can have a slightly later timestamp, which must not make its age unknown.
func TestMessageJustBeforeTheFirstSample(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		orders.Clock = 200 * time.Millisecond
		w.Reader("g", "orders", 0).GoTo(0)
		w.Tracker.Discover("")
		orders.Write(2)
		w.Tracker.Round(t.Context())
		require.Equal(t, lag.KeepsUp, w.lag().State)
		w.requireAge(orders, 0, time.Second)
	})
}
