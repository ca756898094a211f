package signals

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
)

func TestHistorySurvivesARestart(t *testing.T) {
	c, broker := newCluster(DiskLatency), subject.OfBroker(1)
	c.run(8*hour, constant(0.002))
	c.run(10*minute, constant(0.25))
	restarted := newCluster(DiskLatency)
	restarted.now = c.now + minute
	c.Save(true, c.now, func(key string, value []byte) {
		require.Less(t, len(value), 6<<10)
		require.True(t, restarted.Restore(key, value))
		require.False(t, new(Board).Restore(key, value[:len(value)/2]))
	})
	require.InDelta(t, 0.25, restarted.At(broker, c.now-5*minute)[0].Level.Value, 1e-6)
	require.InDelta(t, 0.002, restarted.At(broker, c.now-5*hour)[0].Level.Value, 1e-6)
	require.Empty(t, restarted.At(broker, c.now-7*hour))
	require.Empty(t, restarted.Of(broker, restarted.now), "the history is not current")
	require.NotZero(t, restarted.run(minute, constant(0.25)).AbnormalSince, "the usual value is still known")
}

func TestADelayDoesNotGrowAfterItHasEnded(t *testing.T) {
	c := newCluster(ReplicationDelay)
	probe := func(value float64) Status {
		c.now += 5 * second
		c.measure(1, value)
		return c.Of(subject.OfBroker(1), c.now)[0]
	}
	var last Status
	for waited := 3.5; waited < 40; waited += 5 {
		last = probe(waited)
	}
	for range recovered {
		require.NotZero(t, last.AbnormalSince)
		next := probe(0.005)
		require.LessOrEqual(t, next.Level.Value, last.Level.Value)
		last = next
	}
	require.Zero(t, last.AbnormalSince)
}

func TestADelayNeverBecomesNormal(t *testing.T) {
	c := newCluster(ResponseTime)
	require.NotZero(t, c.run(2*longestHold, constant(3)).AbnormalSince)
	require.Zero(t, c.run(minute, constant(0.002)).AbnormalSince)
	creeping := func(minutes float64) float64 { return 0.002 + minutes/1000 }
	require.NotZero(t, c.run(20*hour, creeping).AbnormalSince)
}
