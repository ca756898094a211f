package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// These clauses describe the steps of a planned change. They are worded to follow "after" or "until" in a sentence.
const (
	PlanReassignmentBegins      = "the reassignment begins"
	PlanReplicasInSync          = "the new replicas are in the ISR"
	PlanPreferredLeadersElected = "the preferred leaders are re-elected"
	PlanBrokersUpgraded         = "the brokers are upgraded"
)

// PlanBrokerRegisters returns the clause for the plan step in which a broker registers again in the same rack.
func PlanBrokerRegisters(broker kafka.NodeID) string {
	return fmt.Sprintf("broker %d registers", broker)
}

// PlanBrokerRegistersIn returns the clause for the plan step in which a broker registers in a different rack, or
// without a rack if rack is nil.
func PlanBrokerRegistersIn(broker kafka.NodeID, rack *string) string {
	if rack == nil {
		return fmt.Sprintf("broker %d registers without a rack", broker)
	}
	return fmt.Sprintf("broker %d registers in %s", broker, humanize.Name(*rack))
}

// PlanBrokerUnfenced describes the step in which a restarted broker starts serving clients.
func PlanBrokerUnfenced(broker kafka.NodeID) string {
	return fmt.Sprintf("broker %d is unfenced", broker)
}

// PlanBrokerRejoinsISR describes the step in which a restarted broker's replicas catch up.
func PlanBrokerRejoinsISR(broker kafka.NodeID) string {
	return fmt.Sprintf("broker %d is back in the ISR", broker)
}

// PlanBrokerLeavesISR describes a broker's controlled shutdown.
func PlanBrokerLeavesISR(broker kafka.NodeID) string {
	return fmt.Sprintf("broker %d leaves the ISR", broker)
}

// PlanBrokerUnregistered describes the removal of a broker's registration.
func PlanBrokerUnregistered(broker kafka.NodeID) string {
	return fmt.Sprintf("broker %d is unregistered", broker)
}

// PlanCoordinatorMoves describes a leader election for a partition of the offsets topic.
func PlanCoordinatorMoves(partition int32, broker kafka.NodeID) string {
	return fmt.Sprintf("the coordinator of partition %d moves to broker %d", partition, broker)
}

// PlanCoordinatorRuns describes the plan step in which a coordinator starts running the given Kafka version. If orLater
// is true, it appends "or later".
func PlanCoordinatorRuns(release string, orLater bool) string {
	if orLater {
		release += " or later"
	}
	return "the coordinator runs Kafka " + release
}

// PlanTopicGrown describes the step that adds partitions to a topic.
func PlanTopicGrown(topic string, partitions int32) string {
	return fmt.Sprintf("topic %s grows to %s", humanize.Name(topic), humanize.Count(partitions, "partition"))
}

// PlanTopicCreated returns a clause stating that a topic is created. It serves both as a plan step and as the reason
// for a predicted rebalance.
func PlanTopicCreated(topic string) string {
	return fmt.Sprintf("topic %s is created", humanize.Name(topic))
}

// PlanTopicDeleted returns a clause stating that a topic is deleted. It serves both as a plan step and as the reason
// for a predicted rebalance.
func PlanTopicDeleted(topic string) string {
	return fmt.Sprintf("topic %s is deleted", humanize.Name(topic))
}
