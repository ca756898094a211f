package replicalag

import "github.com/kraftside/kraftside/internal/facts/readings"

// position holds the log end offsets of a replica and its leader. The follower's is not the greater one.
type position struct{ follower, leader int64 }

func (p position) lag() int64 { return p.leader - p.follower }

// totals holds how far a set's replicas and their leaders had advanced at a time, since the first reading, and where they were.
type totals struct {
	at, copied, written int64
	positions           map[partition]position
}

// trend follows a set of replicas whose members change. A new member adds lag, but does not count as written.
type trend struct {
	// history is ordered oldest first. Only its first entry may be older than readings.TrendSpan.
	history []totals
}

// maxGap is the longest time between two readings of one trend, in milliseconds.
const maxGap = 90_000

// add records the positions of the selected replicas that could be read, and returns their summary.
func (t *trend) add(positions map[partition]position, selected *selection, now int64) *readings.ReplicaLag {
	var sum totals
	if n := len(t.history); n > 0 && now-t.history[n-1].at <= maxGap {
		sum = t.history[n-1]
	} else {
		*t = trend{}
	}
	sum.at = now
	for p, before := range sum.positions {
		if after, isRead := positions[p]; isRead {
			sum.copied += max(0, after.follower-before.follower)
			sum.written += max(0, after.leader-before.leader)
		} else if _, isStillOut := selected.leaders[p]; !isStillOut {
			sum.copied += before.lag()
		}
	}
	sum.positions = positions
	t.history = append(t.history, sum)
	for len(t.history) > 1 && now-t.history[1].at >= readings.TrendSpan {
		t.history = t.history[1:]
	}
	first := t.history[0]
	lag := &readings.ReplicaLag{
		IsPartial: selected.isPartial || len(positions) < len(selected.leaders),
		Span:      now - first.at, Copied: sum.copied - first.copied, Written: sum.written - first.written,
		Needs: forecast(first, sum),
	}
	for _, p := range positions {
		lag.Lag += p.lag()
	}
	return lag
}

// forecast returns readings.ReplicaLag.Needs. Each replica counts by itself, because one topic's messages may be a thousand times as
// large as another's.
func forecast(first, last totals) int64 {
	const year = 365 * 24 * 3_600_000 // prevents an overflow
	var needs float64
	for p, now := range last.positions {
		if now.lag() == 0 {
			continue
		}
		gained := first.positions[p].lag() - now.lag()
		if gained <= 0 {
			return 0
		}
		needs = max(needs, float64(now.lag())/float64(gained)*float64(last.at-first.at))
	}
	return int64(min(needs, year))
}
