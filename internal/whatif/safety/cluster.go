package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks a plan against the present state of the cluster.

// Cluster is what a server knows about the cluster before a plan.
type Cluster struct {
	Image   *image.MetadataImage
	Configs brokerconfig.Configs
	// Health is nil if the health check is quarantined.
	Health *health.Health
	Quorum health.Quorum
	// HasQuorum is false in ZooKeeper mode.
	HasQuorum bool
	// Findings holds the problems of the cluster and its brokers.
	Findings []diagnose.Finding
	// IsCurrent is false if Image is only the last known metadata.
	IsCurrent bool
	// Now is in Unix milliseconds.
	Now int64
	// QueriesBrokers is false for log files and the demo.
	QueriesBrokers bool
}

// Check returns results for Facts.Checked. simulated is the plan of the changes.
func (c *Cluster) Check(simulated *whatif.Plan, changes []whatif.Change) []api.SafetyCheck {
	if c.Health == nil {
		return []check{unknown(data, "the cluster's health is not known, because of an internal error", "run kraftside status to see why")}
	}
	p := plan(changes)
	all := slices.Concat(
		c.roll(p), c.newPartitions(p), lostMessages(simulated, p), c.keys(p), c.voters(p),
		c.assumptions(simulated, p), controllerRelease(simulated), lastCopies(simulated, p), c.stranded(simulated, p),
		c.problems(simulated, p), directoryMoves(c.Image, p), c.alreadyDown(p), c.settings(simulated, p))
	if !c.IsCurrent {
		all = append(all, outdated)
	}
	return all
}

// stopped returns the brokers that the plan stops, or all of them for an upgrade.
func (p plan) stopped(m *image.MetadataImage) (ids []kafka.NodeID) {
	for b := range m.Cluster().Brokers() {
		stops := func(c whatif.Change) bool {
			failsItsRack := c.Kind == whatif.FailRack && b.Rack != nil && *b.Rack == *c.Rack
			return failsItsRack || stopsBroker(c) && *c.Broker == b.ID
		}
		if p.rolls() || slices.ContainsFunc(p, stops) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// alreadyDown names a broker that the plan stops although it is not running. Its partitions may be offline, which is not due to the plan.
func (c *Cluster) alreadyDown(p plan) []check {
	for _, change := range p {
		if stopsBroker(change) && slices.Contains(c.Health.Down, *change.Broker) {
			return []check{safe(brokers, fmt.Sprintf("broker %d is already down", *change.Broker))}
		}
	}
	return nil
}

// MovedCoordinators returns the partitions of __consumer_offsets that get another leader during a plan, in ascending order.
func MovedCoordinators(p *whatif.Plan, changes []whatif.Change) (moved []int32) {
	before, _ := p.Start().Topics().ByName(kafka.OffsetsTopic)
	after, exists := p.End().Topics().ByName(kafka.OffsetsTopic)
	if !exists {
		return nil
	}
	stopped := plan(changes).stopped(p.Start())
	var was image.Partition
	for number, is := range after.Partitions() {
		if before.Partition(number, &was) && (was.Leader != is.Leader || slices.Contains(stopped, was.Leader)) {
			moved = append(moved, number)
		}
	}
	return moved
}
