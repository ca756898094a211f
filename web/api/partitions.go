package api

import "github.com/kraftside/kraftside/kafka"

// These are the roles that an instance can have for a partition of __consumer_offsets.
const (
	RoleAnswers = "answers" // responsible for the partition's groups
	RoleFollows = "follows" // only follows the partition, so that it can take over immediately
)

// OffsetsPartition is the status of a partition of __consumer_offsets.
type OffsetsPartition struct {
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Role is answers if the instance serves the partition's groups, or follows if it only reads the partition as a
	// standby.
	Role string `json:"role"`
	// Offset is the offset of the last record read, or null if there is none.
	Offset *kafka.Offset `json:"offset"`
	// EndOffset is the last known high watermark (exclusive), or null.
	EndOffset *kafka.Offset `json:"endOffset"`
	// Leader is the partition leader according to the metadata image, or null.
	Leader *kafka.NodeID `json:"leader"`
	// Loading is true until the partition has been read to the end.
	Loading bool `json:"loading"`
	// Percent is the loading progress. It is set while the partition is loading.
	Percent *int `json:"percent,omitempty"`
	// RemainingMs is the estimated time until the instance has loaded all partitions. It is set once an estimate is possible.
	RemainingMs *int64 `json:"remainingMs,omitempty"`
	// Problem is set if the partition cannot be read.
	Problem *GroupsProblem `json:"problem,omitempty"`
}

// GroupsProblem is an error that prevents the instance from reading a partition of __consumer_offsets, or from
// determining which partitions to read.
type GroupsProblem struct {
	// Kind is the type of problem.
	Kind string `json:"kind"`
	// Message describes the error.
	Message string `json:"message"`
	// Advice says how to fix the problem.
	Advice string `json:"advice"`
	// Since is when the problem began, or null if that is unknown.
	Since *Time `json:"since"`
	// Attempts is the number of failed attempts.
	Attempts int `json:"attempts"`
}

// Loading is a __consumer_offsets partition that has not been read to the end yet, so its groups are missing from the
// response or out of date.
type Loading struct {
	// Broker is the local broker of the instance that is reading the partition, or null if it has none.
	Broker *kafka.NodeID `json:"broker"`
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Percent is the loading progress.
	Percent int `json:"percent"`
	// RemainingMs is the estimated time until the instance has loaded all partitions, or null if unknown.
	RemainingMs *int64 `json:"remainingMs"`
	// Problem is set if the partition cannot be read.
	Problem *GroupsProblem `json:"problem,omitempty"`
}
