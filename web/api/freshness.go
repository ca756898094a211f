package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// These are the values of NotCurrent.Log and NotCurrent.State.
const (
	LogMetadata = "metadata"
	LogOffsets  = "offsets"

	StateUnknown  = "unknown"  // the data has not been read yet
	StateOutdated = "outdated" // the data is the last known state
)

// NotCurrent is one reason why a response does not describe the cluster as it is now.
type NotCurrent struct {
	// Reason is what /readyz of the affected instance reports.
	Reason
	// Broker is the local broker of the affected instance, or null if it has none.
	Broker *kafka.NodeID `json:"broker"`
	// Log is the affected log: the metadata log or __consumer_offsets.
	Log string `json:"log"`
	// State is unknown if the data has not been read yet, or outdated if the response shows the last known state.
	State string `json:"state"`
	// Since is when outdated data was last known to be current, or null if that is not known.
	Since *Time `json:"since"`
	// Partitions are the affected partitions of __consumer_offsets. The field is absent if all are affected.
	Partitions []int32 `json:"partitions,omitempty"`
	// OwnProblem is true if the cause is known to be kraftside's credentials, permissions, settings or network. Only /v1/status and
	// /v1/diagnosis set it.
	OwnProblem bool `json:"ownProblem,omitempty"`
}

// NewNotCurrent returns the reasons why the data in v is not current, or nil if it is current.
func NewNotCurrent(v *pipeline.View, f pipeline.Freshness) (all []NotCurrent) {
	for _, o := range f {
		if o.Effect == pipeline.Current {
			continue
		}
		n := NotCurrent{
			Reason: Reason{What: o.What, Do: o.Do}, Broker: Node(v.NodeID), Log: LogOffsets, State: StateOutdated,
			Since: timeOf(o.Since.UnixMilli()), Partitions: o.Partitions,
		}
		if o.Metadata {
			n.Log = LogMetadata
		}
		if o.Effect == pipeline.Unknown {
			n.State = StateUnknown
		}
		all = append(all, n)
	}
	return all
}

// GroupNotCurrent returns the reasons why the data about one group is not current, or nil if it is current. The group
// need not exist. An unreadable __consumer_offsets partition does not affect the groups in other partitions.
func GroupNotCurrent(v *pipeline.View, id string, now time.Time) []NotCurrent {
	f := v.Freshness(now)
	if g, ok := v.Group(id); ok {
		f = f.OfPartition(g.Partition)
	} else if number, ok := v.PartitionOf(id); ok {
		f = f.OfPartition(number)
	}
	return NewNotCurrent(v, f)
}

// MetadataNotCurrent returns the reasons why the cluster metadata in v is not current, or nil if it is current. It is
// for responses that depend on the metadata alone.
func MetadataNotCurrent(v *pipeline.View, now time.Time) []NotCurrent {
	return NewNotCurrent(v, slices.DeleteFunc(v.Freshness(now), func(o pipeline.Obstacle) bool { return !o.Metadata }))
}

// JoinNotCurrent merges the lists of two responses. Reasons about the metadata log come first, since they are the
// usual cause of the others. Otherwise the order is preserved.
func JoinNotCurrent(a, b []NotCurrent) []NotCurrent {
	all := slices.Clone(a)
	for _, n := range b {
		if !slices.ContainsFunc(all, n.same) {
			all = append(all, n)
		}
	}
	sorting.StableFunc(all, func(x, y NotCurrent) int { return cmp.Compare(x.Log, y.Log) })
	return all
}

func (n NotCurrent) same(o NotCurrent) bool {
	return n.What == o.What && (n.Broker == o.Broker || n.Broker != nil && o.Broker != nil && *n.Broker == *o.Broker)
}
