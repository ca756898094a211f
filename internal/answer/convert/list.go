package convert

import (
	"time"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Completeness returns the completeness, at the given time, of a response from v's instance alone.
func Completeness(v *pipeline.View, now time.Time) api.Completeness {
	c := api.Completeness{
		Missing: []api.Missing{}, Loading: Loading(v, now), OffsetsPartitions: []int32{},
		NotCurrent: NotCurrent(v, v.Freshness(now)), PolledMetadata: polledImage(v.Image),
	}
	if !v.Assignment.Known {
		c.Missing = append(c.Missing, api.Missing{Broker: v.NodeID, Error: NotKnown(v)})
	}
	if since := v.Metadata.SilentSince; !since.IsZero() && len(c.NotCurrent) > 0 && v.MetadataKnown() {
		// The silence does not show what has failed: an instance that reads the log from disk queries the quorum through a broker.
		c.Missing = append(c.Missing, api.Missing{Broker: v.NodeID,
			Error: "its metadata may be outdated, and was last known to be current at " + since.UTC().Format(time.RFC3339)})
	}
	for _, p := range v.FollowedPartitions() {
		if p.Answers {
			c.OffsetsPartitions = append(c.OffsetsPartitions, p.Partition)
		}
	}
	return c
}

// NotKnown returns the message that the instance has not discovered the partitions of __consumer_offsets yet. The
// message explains why an instance that has just started, or cannot reach Kafka, has no groups.
func NotKnown(v *pipeline.View) string {
	text := "this instance has not discovered the partitions of " + kafka.OffsetsTopic + " yet"
	if p := v.Assignment.Problem; p != nil {
		text += ": " + p.Error()
	}
	return text
}
