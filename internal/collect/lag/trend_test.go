package lag_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

// In each case, a group commits regularly for five minutes and then stops. Times are in seconds after that.
func TestWhenCommitIsOverdue(t *testing.T) {
	const commit, rebalance = "commit", "rebalance"
	type events map[int]string
	storm := make(events)
	for at := 4; at < 400; at += 4 {
		storm[at] = rebalance
	}
	for name, c := range map[string]struct {
		interval  time.Duration
		events    events
		stalledAt int
	}{
		"one commit may fail": {time.Minute, nil, 130},
		// kafka-go and sarama rejoin when their coordinator moves, and then wait a full interval before they commit.
		"a rebalance restarts the commit timer": {time.Minute, events{32: rebalance}, 32 + 130},
		"rolling restart":                       {time.Minute, events{52: rebalance, 90: rebalance}, 90 + 130},
		"early commit on revocation":            {time.Minute, events{6: commit, 8: rebalance}, 8 + 130},
		"a rebalance does not end a stall":      {time.Minute, events{140: rebalance}, 130},
		"rebalance storm":                       {time.Minute, storm, 120 + 130},
		"rebalance storm with frequent commits": {5 * time.Second, storm, 10 + 20},
		"an outage is not the commit interval":  {5 * time.Second, events{18: commit}, 18 + 20},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, w world) {
				orders := w.Topic("orders", 10)
				r := w.Reader("g", "orders", 100)
				r.Every = c.interval
				w.Run(5 * time.Minute)
				r.Every = 0
				for now := 2; now < 400; now += 2 {
					w.Run(2 * time.Second)
					switch c.events[now] {
					case commit:
						r.GoTo(orders.End())
					case rebalance:
						w.Groups(0, fmt.Sprintf(`3 {"groupId":"g"} {"epoch":%d}`, now))
					}
					// The tracker only knows times to within its polling rounds.
					if now < c.stalledAt-2 {
						require.Equal(t, lag.KeepsUp, w.lag().State, "after %d s", now)
					} else if now > c.stalledAt+2 {
						require.Equal(t, lag.Stalled, w.lag().State, "after %d s", now)
					}
				}
			})
		})
	}
}
