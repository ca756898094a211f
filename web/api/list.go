package api

import "github.com/kraftside/kraftside/kafka"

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
	// Batches describes the partitions of the first topic that the local broker leads, if the request has the parameter producers.
	Batches *BatchSample `json:"batches,omitempty"`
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
