package admin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Only a burst of messages is logged, and the next logged message reports how many were suppressed.
func TestLogLimiter(t *testing.T) {
	c, now := &logLimiter{}, time.Unix(1_700_000_000, 0)
	logged := 0
	for range 100 {
		if ok, suppressed := c.next(now); ok {
			require.Zero(t, suppressed)
			logged++
		}
	}
	require.Equal(t, logBurst, logged)
	ok, suppressed := c.next(now.Add(logWindow))
	require.True(t, ok)
	require.Equal(t, 100-logBurst, suppressed)
}
