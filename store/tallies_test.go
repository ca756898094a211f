package store

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/rebalance"
)

// A rebalance storm that lasts for days must not fill the store, so the oldest hourly rebalance counts expire before
// the usual one-week retention ends.
func TestTalliesAreLimitedToAQuarterOfTheStore(t *testing.T) {
	const hours, groups = 11, 64 // 1 MiB per hour, in incompressible names
	// The limit is only lowered for the expiry. Obsolete files come and go with the timing of compactions, and could
	// otherwise stop the store from persisting.
	const generous = 8 * minMaxBytes
	s := open(t, Options{FS: vfs.NewMem(), Now: start, ClusterID: "cluster-a", MaxBytes: generous})
	defer func() { require.NoError(t, s.Close()) }()
	random, name := rand.NewChaCha8([32]byte{}), make([]byte, 1<<20/groups)
	ago := func(n int) int64 { return start.Add(-time.Duration(n) * time.Hour).UnixMilli() }
	for hour := hours; hour > 0; hour-- {
		for range groups {
			_, _ = random.Read(name) // never fails
			s.Tally(&rebalance.Tally{At: ago(hour), Group: string(name), Counts: []rebalance.Count{{Rebalances: 1}}})
		}
		require.NoError(t, s.Flush())
	}
	require.NoError(t, s.engine.db.Flush()) // only sstables are measured

	s.o.MaxBytes = minMaxBytes
	require.True(t, s.ExpireTallies(ago(7*24)))
	s.await()
	s.o.MaxBytes = generous
	require.NoError(t, s.Flush())
	left, err := s.LoadTallies(0, rebalance.Tally{At: math.MaxInt64}, hours*groups)
	require.NoError(t, err)
	require.Equal(t, 7*groups, len(left), "eight hours of counts, including keys and indexes, exceed 8 MiB")
	require.Equal(t, []int64{ago(1), ago(7)}, []int64{left[0].At, left[len(left)-1].At})
}
