package pipeline

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/topichash"
)

// If a coordinator's clock is hours off, its rebalances are explained, timed and assessed as if it were correct.
func TestCoordinatorsClockIsHoursOff(t *testing.T) {
	for name, behind := range map[string]time.Duration{"behind": 3 * time.Hour, "ahead": -3 * time.Hour, "right": 0} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode})
			c.now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
			off := int64(0) // skew of the clock that writes the next records
			write := func(records ...keyed) int64 {
				c.wait(1)
				at := c.now + 1000
				c.now -= off
				c.write(0, records...)
				c.now += off
				return at
			}
			c.start()
			c.applyLive(`NoOpRecord {}`)
			c.applyLive(`NoOpRecord {}`)
			write(member("g"), epoch("g", 2, c.fresh("orders")))

			off = behind.Milliseconds()
			c.applyLive(partition(1, 2, "[3,1]", 3))
			at := write(epoch("g", 3, c.fresh("orders")))
			c.requireVerdict("g", topichash.Match)
			c.wait(3)
			c.applyLive(`NoOpRecord {}`)
			last := c.p.View().Rebalances("g")[0]
			require.True(t, last.Settled, "settled immediately, without waiting for the other clock to catch up")
			require.Equal(t, rebalance.Metadata, last.Causes[0].Kind, "%+v", last.Causes)
			require.InDelta(t, at, last.StartedAt, 2000)

			c.wait(10)
			done := write(epoch("g", 4, c.fresh("orders")))
			require.Equal(t, done-at, c.p.View().Rebalances("g")[0].StartedAt-last.StartedAt, "the time between two records")
		})
	}
}

// While a partition has too few in-sync replicas, its high watermark stalls. The sidecar is caught up meanwhile, and then
// receives records that are minutes old.
func TestStalledHighWatermarkIsNotClockSkew(t *testing.T) {
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode})
	c.now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	c.start()
	c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
	stalled := c.now
	c.wait(180)
	c.applyLive(`NoOpRecord {}`)
	c.applyLive(`NoOpRecord {}`)

	c.now = stalled
	c.write(0, epoch("g", 3, c.fresh("orders")))
	c.wait(190)
	p, _ := c.p.View().Partition(0)
	require.Zero(t, p.ClockBehind)
	require.InDelta(t, stalled, c.p.View().Rebalances("g")[0].StartedAt, 2000)
}

// applyLive applies metadata records as they are written, and reports that the log is caught up.
func (c *cluster) applyLive(lines ...string) {
	c.wait(1)
	c.apply(lines...)
	end := metadatalog.Position{Offset: c.metadata, Epoch: 1}
	require.NoError(c.t, c.p.MetadataSink().Progress(metadatalog.Progress{HighWatermark: c.metadata, Delivered: end}))
}

func TestClockTellsSkewFromDelay(t *testing.T) {
	type record struct{ written, read, wantBehind int64 } // in seconds
	for name, records := range map[string][]record{
		"a burst after a stall":       {{0, 0, 0}, {1, 180, 0}, {2, 180, 0}, {8, 183, 0}, {90, 184, 0}, {185, 185, 0}},
		"two stalls of equal length":  {{0, 90, 0}, {91, 91, 0}, {100, 190, 0}},
		"two stalls in a row":         {{0, 50, 0}, {60, 160, 0}},
		"a slow high watermark":       {{0, 0, 0}, {1, 9, 8}, {2, 18, 8}, {3, 27, 8}, {4, 36, 8}, {40, 40, 0}},
		"a drifting clock":            {{0, 0, 0}, {9000, 9008, 8}, {18000, 18016, 8}, {18005, 18021, 16}},
		"behind from the start":       {{0, 3600, 0}, {5, 3605, 3600}},
		"behind, and read from disk":  {{0, 3600, 0}, {1, 3605, 0}, {17, 3620, 3603}},
		"behind, with a stall":        {{0, 3600, 0}, {5, 3605, 3600}, {6, 3800, 3600}},
		"ahead from the start":        {{3600, 0, -3600}},
		"ahead until the next tick":   {{120, 0, -120}, {121, 121, 0}},
		"set back and then corrected": {{3600, 3600, 0}, {1, 3601, 3600}, {3602, 3602, 0}},
	} {
		var c clock
		for i, r := range records {
			c.measure(arrival{time.Unix(r.written, 0), time.Unix(r.read, 0)})
			require.Equal(t, time.Duration(r.wantBehind)*time.Second, c.behind, "%s, record %d", name, i)
		}
	}
}
