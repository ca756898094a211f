package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
)

// completionRule says which replicas a reassignment waits for (PartitionReassignmentReplicas.maybeCompleteReassignment).
type completionRule int

// These are the rules, newest first.
const (
	// awaitsAllIfFewer waits for the added replicas, and for the retained ones too if the replication factor drops (KAFKA-19975).
	awaitsAllIfFewer completionRule = iota
	// awaitsAll waits for every target replica, as do Kafka 3.8 to 4.2 and the ZooKeeper controller.
	awaitsAll
	// awaitsAdded waits only for the added replicas, as does Kafka up to 3.7.
	awaitsAdded
)

// supports38 is 3.8-IV0.
const supports38 = 20

// completionRules returns the rules that the active controller may follow, newest first. Polls and the oldest releases do not list the
// controllers, which are then assumed to run the brokers' releases.
func completionRules(cluster *image.ClusterImage) (rules []completionRule) {
	var levels []int16
	for c := range cluster.Controllers() {
		levels = append(levels, highestLevel(c.Features))
	}
	if len(levels) == 0 || slices.Contains(levels, 0) {
		levels = nil
		for b := range cluster.Brokers() {
			levels = append(levels, supported(b))
		}
	}
	for _, level := range levels {
		switch {
		case level >= newest43:
			rules = append(rules, awaitsAllIfFewer)
		case level >= supports38:
			rules = append(rules, awaitsAll)
		case level > 0:
			rules = append(rules, awaitsAdded)
		}
	}
	if len(rules) == 0 {
		return []completionRule{awaitsAllIfFewer, awaitsAll, awaitsAdded}
	}
	slices.Sort(rules)
	return slices.Compact(rules)
}

// awaited returns the replicas that must join the ISR before a reassignment completes, which are none once it can complete. No rule
// drops the last in-sync replica.
func (rule completionRule) awaited(c *partitionChange) []nodeID {
	if !c.isReassigning() {
		return nil
	}
	target, inSync := without(c.replicas, c.removing), without(c.isr, c.removing)
	needsAll := rule == awaitsAll || rule == awaitsAllIfFewer && len(c.adding) < len(c.removing)
	switch {
	case rule == awaitsAll && len(inSync) > 0:
		return without(target, inSync)
	case needsAll, len(c.adding) == 0 && len(inSync) == 0:
		return without(slices.Concat(target, without(c.adding, target)), inSync)
	}
	return without(c.adding, inSync)
}

// awaited applies the newest rule that the controller may follow.
func (p *Plan) awaited(c *partitionChange) []nodeID { return p.completionRules[0].awaited(c) }

// completeReassignment drops the old replicas if the controller would, and reports whether it has.
func (b *builder) completeReassignment(c *partitionChange) bool {
	if !c.isReassigning() {
		return false
	}
	completes := len(b.plan.awaited(c)) == 0
	disagrees := func(rule completionRule) bool { return completes != (len(rule.awaited(c)) == 0) }
	b.plan.dependsOnRelease = b.plan.dependsOnRelease || slices.ContainsFunc(b.plan.completionRules, disagrees)
	if completes {
		c.replicas, c.isr, c.elr = without(c.replicas, c.removing), without(c.isr, c.removing), without(c.elr, c.removing)
		c.adding, c.removing = nil, nil
	}
	return completes
}

// DependsOnRelease reports whether a reassignment completes under some of the releases that the active controller may run, but not under
// all of them. The plan then follows the newest.
func (p *Plan) DependsOnRelease() bool { return p.dependsOnRelease }
