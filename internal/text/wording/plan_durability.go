package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file describes changes that make partitions less durable.

// MinISREnforcement is how a partition leader treats a min.insync.replicas that exceeds the replica count.
type MinISREnforcement int

// These are the values of MinISREnforcement.
const (
	MinISRDependsOnVersion MinISREnforcement = iota // the brokers' versions are unknown or mixed
	MinISRCapped                                    // Kafka 3.7 and later
	MinISRStrict                                    // before Kafka 3.7
)

// Redundancy is the number of a partition's replicas, or of their racks, before and after a plan.
type Redundancy struct {
	Before, After int
	// Stranded is how many of the After replicas are on unregistered brokers.
	Stranded int
	// MinISR is the partition's min.insync.replicas. Enforcement matters only if MinISR exceeds After.
	MinISR      int
	Enforcement MinISREnforcement
}

// PlanFewerReplicas returns a message stating that partitions lose replicas, and how that affects producers and data.
func PlanFewerReplicas(partitions int, r Redundancy) string {
	text := fmt.Sprintf("the replication factor of %s will drop from %d to %d",
		humanize.Count(partitions, "partition"), r.Before, r.After)
	if r.After < r.MinISR {
		text += fmt.Sprintf(", below min.insync.replicas=%d. %s", r.MinISR, r.belowMinISR())
	}
	switch {
	case r.After == 1:
		return text + ". With a single replica, a broker restart takes a partition offline, and a disk failure loses its data"
	case r.After <= r.MinISR && r.Enforcement != MinISRStrict:
		return text + ". Producers with acks=all will fail whenever one replica is out of sync, such as during a broker restart"
	}
	return text
}

// belowMinISR returns a sentence about the effect on producers of having fewer replicas than min.insync.replicas.
func (r Redundancy) belowMinISR() string {
	capped := "will acknowledge acks=all writes with only " + humanize.Plural(r.After, "copy", "copies") +
		", because the minimum is capped at the replica count"
	const strict = "will reject every acks=all write with NOT_ENOUGH_REPLICAS"
	switch r.Enforcement {
	case MinISRCapped:
		return "Kafka " + capped
	case MinISRStrict:
		return "These brokers are older than Kafka 3.7, so they " + strict
	}
	return "A leader on Kafka 3.7 or later " + capped + ". An older leader " + strict
}

// PlanStrandedReplicas returns a message stating that partitions stay assigned to an unregistered broker. Kafka does not
// replace such a replica. The message omits the effect on producers, which is an outage of its own.
func PlanStrandedReplicas(partitions int, r Redundancy) string {
	text := fmt.Sprintf("%s will stay assigned to an unregistered broker, with %d of %s left",
		humanize.Count(partitions, "partition"), r.After-r.Stranded, humanize.Count(r.After, "replica"))
	if r.After < r.Before {
		text += fmt.Sprintf(", after the replication factor drops from %d to %d", r.Before, r.After)
	}
	if r.After < r.MinISR {
		text += fmt.Sprintf(", below min.insync.replicas=%d", r.MinISR)
	}
	return text + ". Kafka does not replace a replica, so reassign first"
}

// PlanFewerRacks returns a message stating that the replicas of partitions will be spread over fewer racks.
func PlanFewerRacks(partitions int, r Redundancy) string {
	text := fmt.Sprintf("the replicas of %s will be in %s instead of %d",
		humanize.Count(partitions, "partition"), humanize.Count(r.After, "rack"), r.Before)
	if r.After == 1 {
		text += ", so one rack failure affects every replica of a partition"
	}
	return text
}
