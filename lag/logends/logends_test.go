package logends

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/logdir/logdirtest"
	"github.com/kraftside/kraftside/internal/recordbatch"
	"github.com/kraftside/kraftside/lag"
)

// counting is a Reader that counts the requests it would send to a broker.
type counting struct {
	Reader
	ends, cost int
}

func (c *counting) Ends(ctx context.Context, list []lag.Partition) (map[lag.Partition]Offset, error) {
	c.ends++
	return c.Reader.Ends(ctx, list)
}

func (c *counting) look(context.Context, []lag.Lookup) ([]lag.Found, int) {
	c.cost += maxSteps
	return nil, maxSteps
}

// Requests to the broker stay within the rate limits, no matter how often peers query or what they query for.
func TestRates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := &counting{Reader: NewDir(nil)}
		leader := NewLeader(reader, 2*time.Second, 1)
		for n := range int32(900) {
			p := lag.Partition{Topic: "orders", Number: n}
			_, err := leader.Answer(t.Context(), &lag.Question{Ends: []lag.Partition{p}, Lookups: []lag.Lookup{{Partition: p}}})
			require.NoError(t, err)
			<-time.After(100 * time.Millisecond)
		}
		require.Equal(t, 50, reader.ends)
		require.InDelta(t, lookupBurst+90*lookupRate, reader.cost, maxSteps)
		require.Less(t, len(leader.wanted), 700, "partitions that are no longer requested are not read")
	})
}

// TestDisks reads from three log directories, after a partition has moved to the second directory and the third has
// failed.
func TestDisks(t *testing.T) {
	old, disk, orders := t.TempDir(), t.TempDir(), lag.Partition{Topic: "orders"}
	log := logdirtest.New(t, filepath.Join(disk, "orders-0"), 10)
	log.Append(1, "compacted", "compacted")
	log.Roll()
	kept := log.Append(1, "kept")
	log.Clean(1, func(recordbatch.Record) bool { return false })
	logdirtest.WriteHighWatermarks(t, old, "orders", map[int32]kafka.Offset{0: 11})
	logdirtest.WriteHighWatermarks(t, disk, "orders", map[int32]kafka.Offset{0: 13})
	leader := NewLeader(NewDir([]string{old, disk, filepath.Join(disk, "failed")}), time.Second, 1)
	a, err := leader.Answer(t.Context(), &lag.Question{
		Ends: []lag.Partition{orders, {Topic: "lost"}}, Lookups: []lag.Lookup{{Partition: orders, Offset: 10, End: 13}},
	})
	require.NoError(t, err)
	require.Equal(t, []int64{10, 13}, []int64{a.Ends[0].Start, a.Ends[0].End})
	require.Contains(t, a.Ends[1].Problem, "failed")
	require.Equal(t, []lag.Found{{Partition: orders, Offset: 12, Earliest: kept.BaseTimestamp, Latest: kept.BaseTimestamp}}, a.Found)
}
