package wording

import "github.com/kraftside/kraftside/internal/text/humanize"

// These explain why the unconsumed messages in a topic that a plan deletes cannot be counted.
const (
	PlanNotCounted       = "an instance did not count unconsumed messages"
	PlanLagNotMeasured   = "consumer lag is not measured"
	PlanNoLagYet         = "the group has no committed offsets, or its lag has not been measured yet"
	PlanOffsetOutOfRange = "a committed offset is outside the log"
)

// PlanUncommittedPartitions explains that a count of unconsumed messages omits some partitions.
func PlanUncommittedPartitions(count int) string {
	return "the group has no committed offset in " + humanize.Count(count, "partition")
}
