package pipeline

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
)

// TestPhases covers every transition documented on the phase type.
func TestPhases(t *testing.T) {
	for _, c := range []struct{ from, loading, replaced phase }{
		{from: loadingResumed, loading: loadingResumed, replaced: reloading},
		{from: loadingFresh, loading: loadingFresh, replaced: loadingFresh},
		{from: reloading, loading: reloading, replaced: reloading},
		{from: loaded, loading: loadingResumed, replaced: reloading},
	} {
		require.Equal(t, c.loading, c.from.follow(true), "%v", c)
		require.Equal(t, loaded, c.from.follow(false), "%v", c)
		require.Equal(t, c.replaced, c.from.replaced(), "%v", c)
	}
}

func emptyLog(partition int32) *groupLog {
	return newGroupLog(groups.NewShard(partition, groups.Options{}))
}

// The group state of a caught-up partition is valid as of the current time. If the partition lags, the state is valid
// as of the last time that the partition was caught up.
func TestGroupLogTracksCaughtUpTime(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	l := emptyLog(0)
	l.start(topicID(9), 0, at(1))
	require.False(t, l.isCaughtUp())
	require.True(t, l.asOf(at(1)).IsZero(), "the partition is loading")

	l.follow(offsetslog.Progress{Next: 5, End: 5}, at(2))
	require.True(t, l.isCaughtUp())
	require.Equal(t, at(3), l.asOf(at(3)))

	l.follow(offsetslog.Progress{Next: 5, End: 6}, at(4))
	require.False(t, l.isCaughtUp())
	require.Equal(t, at(4), l.asOf(at(9)))
	l.seen = at(4)
	require.True(t, l.wasRead(at(3)))
	require.False(t, l.wasRead(at(5)))

	l.follow(offsetslog.Progress{Next: 6, End: 6, Problem: &offsetslog.Problem{}}, at(10))
	require.False(t, l.isCaughtUp(), "the partition's source may be missing new records")
}

// A groupLog that replaces another does not report the same records again, and inherits the time up to which the group
// state is known.
func TestGroupLogReplaces(t *testing.T) {
	old, now := emptyLog(0), time.Unix(7, 0)
	old.at.Offset, old.checked, old.explained = 20, 10, 30
	old.follow(offsetslog.Progress{Next: 20, End: 20}, now)
	l := emptyLog(0)
	l.replace(old, now)
	require.Equal(t, reloading, l.phase)
	require.Equal(t, [2]kafka.Offset{20, 30}, [2]kafka.Offset{l.checked, l.explained})
	require.Equal(t, now, l.asOf(time.Unix(8, 0)))
	require.False(t, l.status().Hidden)
	require.True(t, l.status().Loading)
}
