package merge

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/web/api"
)

// Coverage returns the coverage of the merged history of several instances. parts must not be empty.
func Coverage(parts ...*api.Coverage) *api.Coverage {
	changes, since := millisOf(parts[0].ChangesSince), make(map[int32]int64)
	watched := millisOf(parts[0].WatchedSince)
	for _, c := range parts {
		watched = min(watched, millisOf(c.WatchedSince))
		changes = min(changes, millisOf(c.ChangesSince))
		for _, p := range c.Partitions {
			if at, listed := since[p.Partition]; !listed || millisOf(p.Since) < at {
				since[p.Partition] = millisOf(p.Since)
			}
		}
	}
	joined := NewCoverage(changes, since)
	joined.WatchedSince = api.TimeOf(watched)
	return joined
}

// NewCoverage returns the coverage of a history whose changes, and whose rebalances in each partition, are complete since the given
// times, in Unix milliseconds.
func NewCoverage(changes int64, since map[int32]int64) *api.Coverage {
	c, latest := &api.Coverage{ChangesSince: api.TimeOf(changes), Partitions: []api.PartitionCoverage{}}, int64(0)
	for _, number := range slices.Sorted(maps.Keys(since)) {
		c.Partitions = append(c.Partitions, api.PartitionCoverage{Partition: number, Since: api.TimeOf(since[number])})
		latest = max(latest, since[number])
	}
	c.RebalancesSince = api.TimeOf(latest)
	if len(since) == 0 {
		c.RebalancesSince = c.ChangesSince // no partition is known to have existed since then
	}
	return c
}

func millisOf(t *api.Time) int64 {
	if t == nil {
		return 0
	}
	return int64(*t)
}
