package pipeline

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/kafka"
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
			change := func(lines ...string) {
				c.wait(1)
				c.apply(lines...)
				end := metadatalog.Position{Offset: c.metadata, Epoch: 1}
				require.NoError(t, c.p.MetadataSink().Progress(metadatalog.Progress{
					HighWatermark: c.metadata, Delivered: end,
				}))
			}
			c.start()
			change(`NoOpRecord {}`)
			change(`NoOpRecord {}`)
			write(member("g"), epoch("g", 2, c.fresh("orders")))

			off = behind.Milliseconds()
			change(partition(1, 2, "[3,1]", 3))
			at := write(epoch("g", 3, c.fresh("orders")))
			c.requireVerdict("g", topichash.Match)
			c.wait(3)
			change(`NoOpRecord {}`)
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
