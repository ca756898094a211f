package convert

import (
	"maps"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// Coverage returns the coverage of v's history, for one group or, if group is empty, for all groups. History that
// the instance has not read is complete only from now on.
func Coverage(v *pipeline.View, group string, now time.Time) *api.Coverage {
	if !v.MetadataKnown() && !v.Metadata.Offline { // files may hold the groups alone
		return merge.NewCoverage(now.UnixMilli(), nil)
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
	addLimit := func(list []*rebalance.Rebalance) {
		if len(list) < rebalance.DefaultLimits.PerGroup {
			return
		}
		if at, listed := since[list[0].ID.Partition]; listed {
			since[list[0].ID.Partition] = max(at, list[len(list)-1].StartedAt)
		}
	}
	if group != "" {
		addLimit(v.Rebalances(group))
	} else {
		for newest := range v.NewestRebalances() {
			addLimit(v.Rebalances(newest.Group))
		}
	}
	c := merge.NewCoverage(v.ChangesSince, since)
	c.WatchedSince = api.TimeOf(v.WatchedSince)
	return c
}
