package pipeline

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/rebalance"
)

// A group's lag recovery after a rebalance is exported once it is final and durable, even after a crash. The
// rebalance's trace is exported without waiting for the recovery.
func TestRecoveryIsExported(t *testing.T) {
	fs := vfs.NewCrashableMem()
	c := outboxed(t, Exports{SlowAfter: time.Minute}, fs)
	c.start()
	c.write(0, member("g"), epoch("g", 2, c.fresh("orders")), target("g", 2), reached("g", "m", 2))
	require.NoError(t, c.p.Flush())
	set := func(state rebalance.RecoveryState) {
		c.p.SetRecoveries(map[*rebalance.Rebalance]rebalance.Recovery{c.p.View().Rebalances("g")[0]: {
			State: state, Messages: 7,
		}})
	}
	set(rebalance.CatchingUp)
	trace := pending(t, c.p)
	require.Len(t, trace, 1)
	require.False(t, trace[0].Recovery)

	set(rebalance.CaughtUp)
	set(rebalance.Unwatched)
	require.NoError(t, c.p.Sent(trace))
	require.Empty(t, c.p.Pending(10), "the recovery is not durable yet")
	late := pending(t, c.p)
	require.Len(t, late, 1)
	require.True(t, late[0].Recovery)

	c, fs = c.crash(fs)
	require.Equal(t, late, pending(t, c.p))
	require.NoError(t, c.p.Sent(late))
	require.Empty(t, pending(t, c.p))
	c, _ = c.crash(fs)
	require.Empty(t, pending(t, c.p))
	require.Equal(t, &rebalance.Recovery{State: rebalance.CaughtUp, Messages: 7}, c.p.View().Rebalances("g")[0].Recovery)
	require.NoError(t, c.p.state.Store.Close())
}
