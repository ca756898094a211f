package convert

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// NotCurrent returns the reasons why the data in v is not current, or nil if it is current.
func NotCurrent(v *pipeline.View, f pipeline.Freshness) (all []api.NotCurrent) {
	for _, o := range f {
		if o.Effect == pipeline.Current {
			continue
		}
		n := api.NotCurrent{
			What: o.What, Do: o.Do, Broker: api.Node(v.NodeID), Log: api.LogOffsets, State: api.StateOutdated,
			Since: api.TimeOf(o.Since.UnixMilli()), Partitions: o.Partitions,
		}
		if o.Metadata {
			n.Log = api.LogMetadata
		}
		if o.Effect == pipeline.Unknown {
			n.State = api.StateUnknown
		}
		all = append(all, n)
	}
	return all
}

// GroupNotCurrent returns the reasons why the data about one group is not current, or nil if it is current. The group
// need not exist. An unreadable __consumer_offsets partition does not affect the groups in other partitions.
func GroupNotCurrent(v *pipeline.View, id string, now time.Time) []api.NotCurrent {
	f := v.Freshness(now)
	if g, ok := v.Group(id); ok {
		f = f.OfPartition(g.Partition)
	} else if number, ok := v.PartitionOf(id); ok {
		f = f.OfPartition(number)
	}
	return NotCurrent(v, f)
}

// MetadataNotCurrent returns the reasons why the cluster metadata in v is not current, or nil if it is current. It is
// for responses that depend on the metadata alone.
func MetadataNotCurrent(v *pipeline.View, now time.Time) []api.NotCurrent {
	return NotCurrent(v, slices.DeleteFunc(v.Freshness(now), func(o pipeline.Obstacle) bool { return !o.Metadata }))
}
