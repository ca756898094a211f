package api

import (
	"maps"
	"slices"
	"time"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// Coverage is the response of /v1/coverage: how far back the history is complete. Earlier events may be missing,
// because they predate the instances or are no longer retained. A null time means that nothing is missing.
type Coverage struct {
	// ChangesSince is the time since which all metadata changes are known.
	ChangesSince *Time `json:"changesSince"`
	// RebalancesSince is the time since which all rebalances are known. It is the latest time in
	// [Coverage.Partitions].
	RebalancesSince *Time `json:"rebalancesSince"`
	// WatchedSince is the time since which any responding instance has kept its store. Earlier incidents are missing, unless the logs
	// show them or a peer has passed them on. It is omitted if it is unknown.
	WatchedSince *Time `json:"watchedSince,omitempty"`
	// Partitions lists the partitions of __consumer_offsets in ascending order. If a group was requested, it
	// lists only that group's partition.
	Partitions []PartitionCoverage `json:"partitions"`
}

// PartitionCoverage says how far back the rebalances in one partition of __consumer_offsets are complete.
type PartitionCoverage struct {
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Since is the time since which all rebalances are known, or null if none is missing. It is the current time if no
	// responding instance has read the partition.
	Since *Time `json:"since"`
}

// NewCoverage returns the coverage of v's history, for one group or, if group is empty, for all groups. History that
// the instance has not read is complete only from now on.
func NewCoverage(v *pipeline.View, group string, now time.Time) *Coverage {
	if !v.MetadataKnown() && !v.Metadata.Offline { // files may hold the groups alone
		return newCoverage(now.UnixMilli(), nil)
	}
	since := make(map[int32]int64)
	if topic, ok := v.Image.Topics().ByName(kafka.OffsetsTopic); ok && v.Scope != pipeline.All {
		for number := range topic.Partitions() {
			since[number] = now.UnixMilli()
		}
	}
	for _, p := range v.Partitions {
		if since[p.Partition] = p.CompleteSince; p.Hidden {
			since[p.Partition] = now.UnixMilli()
		}
	}
	if only, _ := v.PartitionOf(group); group != "" {
		maps.DeleteFunc(since, func(number int32, _ int64) bool { return number != only })
	}
	for newest := range v.NewestRebalances() {
		list := v.Rebalances(newest.Group)
		if at, listed := since[newest.ID.Partition]; listed && (group == "" || newest.Group == group) &&
			len(list) >= rebalance.DefaultLimits.PerGroup {
			since[newest.ID.Partition] = max(at, list[len(list)-1].StartedAt)
		}
	}
	c := newCoverage(v.ChangesSince, since)
	c.WatchedSince = timeOf(v.WatchedSince)
	return c
}

// JoinCoverage returns the coverage of the merged history of several instances. parts must not be empty.
func JoinCoverage(parts ...*Coverage) *Coverage {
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
	joined := newCoverage(changes, since)
	joined.WatchedSince = timeOf(watched)
	return joined
}

func newCoverage(changes int64, since map[int32]int64) *Coverage {
	c, latest := &Coverage{ChangesSince: timeOf(changes), Partitions: []PartitionCoverage{}}, int64(0)
	for _, number := range slices.Sorted(maps.Keys(since)) {
		c.Partitions = append(c.Partitions, PartitionCoverage{number, timeOf(since[number])})
		latest = max(latest, since[number])
	}
	if c.RebalancesSince = timeOf(latest); len(since) == 0 {
		c.RebalancesSince = c.ChangesSince // no partition is known to have existed since then
	}
	return c
}

func millisOf(t *Time) int64 {
	if t == nil {
		return 0
	}
	return int64(*t)
}
