package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// These clauses explain why a group's hash after a planned change is unknown, or when it takes effect.
const (
	PlanHashClassic             = "a classic group has no hash"
	PlanHashNotStored           = "the coordinator stores no hash in this Kafka version"
	PlanHashDeferred            = "the hash takes effect at the topic's next metadata change, or when the coordinator moves"
	PlanHashNeedsRegexes        = "kraftside cannot determine which topics the group's regular expressions match"
	PlanHashApplicationFails    = "the application shuts down"
	PlanHashNeedsInternalTopics = "the coordinator creates the topology's internal topics"
	PlanHashNeedsTiming         = "the hash depends on when members heartbeat"
)

// PlanHashNeedsRacks returns a message stating that a hash cannot be predicted because the controller chooses the racks
// of the topic's new partitions.
func PlanHashNeedsRacks(topic string) string {
	return fmt.Sprintf("the controller chooses the racks of the new partitions of %s", humanize.Name(topic))
}

// PlanHashNeedsTopicID returns a message stating that a hash cannot be predicted because the controller chooses the ID
// of the new topic.
func PlanHashNeedsTopicID(topic string) string {
	return fmt.Sprintf("the controller chooses the ID of topic %s", humanize.Name(topic))
}
