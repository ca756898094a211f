package replicalag

import "github.com/kraftside/kraftside/internal/facts/readings"

// position holds the log end offsets of a replica and its leader. The follower's is not the greater one.
type position struct{ follower, leader int64 }

// totals holds how far a set's replicas and their leaders had advanced at a time, since the first reading.
type totals struct{ at, copied, written int64 }

// trend follows a set of replicas whose members change. A new member adds lag, but does not count as written.
type trend struct {
	positions map[partition]position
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
	for p, before := range t.positions {
		if after, isRead := positions[p]; isRead {
			sum.copied += max(0, after.follower-before.follower)
			sum.written += max(0, after.leader-before.leader)
		} else if _, isStillOut := selected.leaders[p]; !isStillOut {
			sum.copied += before.leader - before.follower
		}
	}
	t.positions = positions
	t.history = append(t.history, sum)
	for len(t.history) > 1 && now-t.history[1].at >= readings.TrendSpan {
		t.history = t.history[1:]
	}
	first := t.history[0]
	lag := &readings.ReplicaLag{
		IsPartial: selected.isPartial || len(positions) < len(selected.leaders),
		Span:      now - first.at, Copied: sum.copied - first.copied, Written: sum.written - first.written,
	}
	for _, p := range positions {
		lag.Lag += p.leader - p.follower
	}
	return lag
}
