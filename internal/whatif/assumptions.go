package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/throttle"
)

// Some steps depend on a fact that the metadata does not have. A plan assumes the favorable value, and lists that assumption. Its worst
// case is the same plan with the other value.

// AssumptionKind says what a plan takes for granted.
type AssumptionKind int

// These are the kinds of assumption.
const (
	// OutrunsThrottle assumes that a replica catches up, although a replication throttle may be below its partition's write rate.
	OutrunsThrottle AssumptionKind = iota
	// RestartRepairs assumes that a replica catches up after a restart, although it was out of sync, or its broker was down.
	RestartRepairs
	// FinishesFirst assumes that a replica which a replaced reassignment was adding catches up before the new one completes, although
	// the controller no longer lists it as being added.
	FinishesFirst
	// ElectsCleanly assumes Kafka's default for unclean.leader.election.enable, which no controller has reported.
	ElectsCleanly
)

// Assumption is something that a plan takes for granted about the replicas on one broker.
type Assumption struct {
	Kind   AssumptionKind
	Broker nodeID
}

// Assumptions returns what the plan takes for granted, in the order of its steps.
func (p *Plan) Assumptions() []Assumption { return p.assumptions }

// WorstCase returns the plan in which none of the assumptions holds. The error says which change is then not possible.
func (p *Plan) WorstCase() (*Plan, error) { return p.cluster.plan(p.planned, true) }

// assume lists an assumption, and reports whether it holds in this plan.
func (b *builder) assume(kind AssumptionKind, broker nodeID) bool {
	if a := (Assumption{kind, broker}); !slices.Contains(b.plan.assumptions, a) {
		b.plan.assumptions = append(b.plan.assumptions, a)
	}
	return !b.isWorstCase
}

// isThrottled reports whether a replication throttle applies to a follower while it is out of sync.
func (b *builder) isThrottled(c *partitionChange, follower nodeID) bool {
	return b.throttled[c.name()] || throttle.Between(b.plan.configs, c.topic.Name(), c.number, c.leader, follower) > 0
}

// catchesUpAfterRestart reports whether a follower rejoins the ISR. before is the image from before its broker stopped.
func (b *builder) catchesUpAfterRestart(c *partitionChange, follower nodeID, before *image.MetadataImage) bool {
	var was image.Partition
	topic, _ := before.Topics().ByID(c.topic.ID())
	topic.Partition(c.number, &was)
	switch {
	case b.isThrottled(c, follower):
		return b.assume(OutrunsThrottle, follower)
	case !slices.Contains(was.Isr, follower):
		return b.assume(RestartRepairs, follower)
	}
	return true
}

// electsUncleanly reports whether the controller makes a replica that lacks committed messages the leader of an offline partition.
func (b *builder) electsUncleanly(c *partitionChange, candidate nodeID) bool {
	isEnabled, isCertain := b.plan.configs.UncleanElection(c.topic.Name(), b.image().Cluster())
	return isEnabled || !isCertain && !b.assume(ElectsCleanly, candidate)
}
