package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// Completeness describes which data a response covers and which it lacks.
type Completeness struct {
	// Missing lists the instances that did not respond or did not cover all of their partitions, sorted by broker. Their
	// groups are omitted.
	Missing []Missing `json:"missing"`
	// Loading lists the partitions of __consumer_offsets whose groups are still absent or out of date.
	Loading []Loading `json:"loading,omitempty"`
	// OffsetsPartitions lists the partitions of __consumer_offsets that the response covers, in ascending order.
	OffsetsPartitions []int32 `json:"offsetsPartitions"`
	// NotCurrent lists the reasons why the data is not current. It is absent if the data of every instance that
	// contributed is current.
	NotCurrent []NotCurrent `json:"notCurrent,omitempty"`
	// PolledMetadata is present if the metadata is polled. It covers the time between the last two polls.
	PolledMetadata *Polled `json:"polledMetadata,omitempty"`
}

// Missing is an instance that did not respond, or did not cover every partition that its broker leads. It can be the
// queried instance itself.
type Missing struct {
	// Broker is the instance's local broker. It is -1 for an instance without a local broker, and for partitions without a
	// leader.
	Broker kafka.NodeID `json:"broker"`
	// Host is the instance's host. It is empty for the queried instance itself, and if it is unknown.
	Host string `json:"host"`
	// Error explains why the data is missing.
	Error string `json:"error"`
	// NotListening is true if the host refused the connection, as it does if the broker has no sidecar.
	NotListening bool `json:"notListening,omitempty"`
	// Unauthorized is true if the peer is running, but rejected the queried instance's credentials or lack of them.
	Unauthorized bool `json:"unauthorized,omitempty"`
	// Covered is true if no groups are missing, because the broker leads no partition of __consumer_offsets. Only
	// /v1/status lists such instances.
	Covered bool `json:"covered,omitempty"`
	// Hidden is true if the entry stands for topics or groups that ACLs may hide, and not for an instance. [Missing.Broker] is then
	// -1. Only /v1/whatif lists such an entry, at most once.
	Hidden bool `json:"hidden,omitempty"`
}

// NewCompleteness returns the completeness, at the given time, of a response from v's instance alone.
func NewCompleteness(v *pipeline.View, now time.Time) Completeness {
	c := Completeness{
		Missing: []Missing{}, Loading: NewLoading(v, now), OffsetsPartitions: []int32{},
		NotCurrent: NewNotCurrent(v, v.Freshness(now)), PolledMetadata: polledImage(v.Image),
	}
	if !v.Assignment.Known {
		c.Missing = append(c.Missing, Missing{Broker: v.NodeID, Error: NotKnown(v)})
	}
	if since := v.Metadata.SilentSince; !since.IsZero() && len(c.NotCurrent) > 0 && v.MetadataKnown() {
		// The silence does not show what has failed: an instance that reads the log from disk queries the quorum through a broker.
		c.Missing = append(c.Missing, Missing{Broker: v.NodeID,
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

// Add merges in the completeness of another instance's response.
func (c *Completeness) Add(other Completeness) {
	c.Missing = list(c.Missing)
	for _, m := range other.Missing {
		if !m.Hidden || !slices.ContainsFunc(c.Missing, func(known Missing) bool { return known.Hidden }) {
			c.Missing = append(c.Missing, m)
		}
	}
	c.Loading = append(c.Loading, other.Loading...)
	c.PolledMetadata = cmp.Or(c.PolledMetadata, other.PolledMetadata)
	c.NotCurrent = JoinNotCurrent(c.NotCurrent, other.NotCurrent)
	c.OffsetsPartitions = append(list(c.OffsetsPartitions), other.OffsetsPartitions...)
	sorting.Func(c.Missing, func(a, b Missing) int { return cmp.Compare(a.Broker, b.Broker) })
	sorting.Func(c.Loading, func(a, b Loading) int { return cmp.Compare(a.Partition, b.Partition) })
	slices.Sort(c.OffsetsPartitions)
	c.OffsetsPartitions = slices.Compact(c.OffsetsPartitions)
}

// Groups is one page of a list with an entry per group.
//
// G is the entry type or its encoded form.
type Groups[G any] struct {
	// Groups holds one entry per group, sorted by group ID.
	Groups []G `json:"groups"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// TopicList is the response of /v1/topics.
//
// T is Topic or its encoded form.
type TopicList[T any] struct {
	// Topics lists the topics, sorted by name.
	Topics []T `json:"topics"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// OneTopic is the response of /v1/topics/{topic}.
type OneTopic struct {
	*Topic
	Completeness
}

// SubscriptionList is the response of /v1/subscriptions.
type SubscriptionList struct {
	// Topics maps each topic to the IDs of this instance's groups that subscribe to it.
	Topics Subscriptions `json:"topics"`
	// OffsetsOnly maps each topic to the IDs of this instance's groups that have offsets in it, but do not subscribe to it.
	OffsetsOnly Subscriptions `json:"offsetsOnly,omitempty"`
	// Sizes holds the sizes of the partitions that the local broker leads, if the request has the parameter measure.
	Sizes LeaderSizes `json:"sizes,omitempty"`
	Completeness
}

// Error is the body of every error response.
type Error struct {
	// Error describes the error.
	Error ErrorBody `json:"error"`
}

// ErrorBody describes an error.
type ErrorBody struct {
	// Code identifies the error for programs.
	Code string `json:"code"`
	// Message describes the error for people.
	Message string `json:"message"`
	// Details holds further sentences for people, such as what would refuse a group that does not exist.
	Details []string `json:"details,omitempty"`
	// Missing lists the instances that did not respond, if the code is incomplete.
	Missing []Missing `json:"missing,omitempty"`
}
