package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/health"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/web/api"
	"github.com/kraftside/kraftside/whatif"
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
	Findings []findings.Finding
	// IsCurrent is false if Image is only the last known metadata.
	IsCurrent bool
}

// Check returns results for Facts.Checked. simulated is the plan of the changes.
func (c *Cluster) Check(simulated *whatif.Plan, changes []whatif.Change) []api.SafetyCheck {
	if c.Health == nil {
		return []check{unknown(data, "the cluster's health is not known, because of an internal error", "run kraftside status to see why")}
	}
	p := plan(changes)
	all := slices.Concat(c.problems(p), c.voters(p), c.roll(p), c.newPartitions(p), lastCopies(simulated, p), c.competingCopies(p),
		directoryMoves(c.Image, p), c.alreadyDown(p))
	if !c.IsCurrent {
		all = append(all, outdated)
	}
	return all
}

// stopped returns the brokers that the plan stops, or all of them for an upgrade.
func (p plan) stopped(m *image.MetadataImage) (ids []kafka.NodeID) {
	for b := range m.Cluster().Brokers() {
		if p.rolls() || slices.ContainsFunc(p, func(c whatif.Change) bool { return stopsBroker(c) && *c.Broker == b.ID }) {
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

// blockingKinds are the findings during which the controllers cannot move a leader, or apply any other change.
var blockingKinds = []findings.Kind{"clusterUnreachable", "quorumLost", "brokerUnresponsive"}

// isUnreliable reports whether a finding is about a broker that the metadata shows as working, but that may fail at any time, or that
// clients cannot use.
func isUnreliable(f *findings.Finding) bool {
	switch f.Kind {
	case "brokerFlapping", "isrFlapping", "leaderUnreachable", "clientsCannotConnect":
		return true
	case "diskFilling", "certificateExpiring":
		return f.Severity == findings.Critical
	}
	return false
}

// problems judges the findings that the simulation cannot see. It does see the brokers that are down, and the replicas that are out
// of sync.
func (c *Cluster) problems(p plan) (all []check) {
	stopped, copies := p.stopped(c.Image), Copies(c.Image, p)
	var others []string
	for i := range c.Findings {
		f := &c.Findings[i]
		broker := kafka.NoNode
		if f.Subject.Kind == subject.Broker {
			broker = f.Subject.NodeID()
		}
		// Restarting a broker with a fault does not depend on it, but a broker with a full disk does not start again.
		standsIn := slices.ContainsFunc(stopped, func(id kafka.NodeID) bool { return id != broker || f.Kind == "diskFilling" })
		receives := slices.ContainsFunc(copies, func(one Copy) bool { return one.To == broker })
		takesOver := slices.ContainsFunc(p, func(c whatif.Change) bool { return c.Kind == whatif.MoveCoordinator && *c.Broker == broker })
		summary := humanize.Escape(f.Summary)
		switch {
		case slices.Contains(blockingKinds, f.Kind):
			all = append(all, unsafe(problems, summary+". The controllers cannot apply a change", "repair that first; see kraftside status"))
		case isUnreliable(f) && (standsIn || receives || takesOver):
			all = append(all, unknown(problems, summary+". The change relies on that broker",
				fmt.Sprintf("repair that first; see kraftside explain --broker %d", broker)))
		case f.Severity != findings.Info:
			others = append(others, summary)
		}
	}
	switch len(others) {
	case 0:
		return orSafe(all, problems, "the cluster has no known problem")
	case 1:
		return orSafe(all, problems, "the verdict takes this problem into account: "+others[0])
	}
	return orSafe(all, problems, fmt.Sprintf("the verdict takes %d problems into account, such as: %s", len(others), others[0]))
}

func (c *Cluster) voters(p plan) []check {
	switch {
	case !p.stopsBrokers() || !c.HasQuorum:
		return nil
	case len(c.Quorum.Voters) == 0:
		return []check{unknown(quorum, "the voters of the controller quorum are not known, and a broker may be one of them",
			"check them with kafka-metadata-quorum.sh describe --replication")}
	}
	if voter, isNeeded := c.neededFencedVoter(p); isNeeded {
		return []check{unknown(quorum, fmt.Sprintf("the quorum's majority depends on controller %d, whose broker is down. That process may be "+
			"exiting", voter), fmt.Sprintf("wait until broker %d is running", voter))}
	}
	return []check{safe(quorum, "the controller quorum keeps its majority")}
}

// neededFencedVoter returns a combined node that counts as up although its broker is fenced, if the plan needs such votes. A process
// that has just exited has fetched as recently as one that is starting.
func (c *Cluster) neededFencedVoter(p plan) (voter kafka.NodeID, isNeeded bool) {
	var fenced []kafka.NodeID
	running, stopped, stopsVoter := 0, p.stopped(c.Image), false
	for _, v := range c.Quorum.Voters {
		switch {
		case v.State != health.VoterUp:
		case v.Combined && slices.Contains(c.Health.Down, v.ID):
			fenced = append(fenced, v.ID)
		default:
			running++
			stopsVoter = stopsVoter || v.Combined && slices.Contains(stopped, v.ID)
		}
	}
	if len(fenced) == 0 || !stopsVoter || running-1 >= c.Quorum.Majority() {
		return kafka.NoNode, false
	}
	return fenced[0], true
}

// roll checks each restart of an upgrade, whose simulation covers only the groups.
func (c *Cluster) roll(p plan) (all []check) {
	if !p.rolls() {
		return nil
	}
	if len(c.Health.Down) > 0 {
		all = append(all, unsafe(availability, fmt.Sprintf("broker %d is down, and a rolling restart stops each of the others", c.Health.Down[0]),
			"start it first"))
	}
	if restarts := c.Health.RestartsWith(c.Quorum); len(restarts) > 0 {
		name := availability
		if restarts[0].LosesQuorum {
			name = quorum
		}
		all = append(all, unsafe(name, fmt.Sprintf("restarting broker %d causes an outage", restarts[0].Broker),
			fmt.Sprintf("run kraftside whatif --restart-broker %d for the details", restarts[0].Broker)))
	}
	if c.Health.AssumedMinISR {
		all = append(all, unknown(availability, "the verdict depends on min.insync.replicas, which no broker has reported", ""))
	}
	return all
}

// newPartitions allows for the controller placing new replicas on fenced brokers, which it does to spread them over racks
// (StripedReplicaPlacer).
func (c *Cluster) newPartitions(p plan) (all []check) {
	var existing image.Partition
	down := len(c.Health.Down)
	for _, change := range p {
		replicas, needed := 0, 0
		if topic, exists := c.Image.Topics().ByName(change.Topic); exists && change.Kind == whatif.AddPartitions && topic.Partition(0, &existing) {
			replicas = len(existing.Replicas)
			needed, _ = c.Configs.MinISR().Needed(change.Topic, &existing)
		} else if change.Kind == whatif.CreateTopic { // the plan has no replication factor, so assume the usual one
			replicas = min(3, c.Image.Cluster().NumBrokers())
			needed = min(2, replicas)
		}
		if down > 0 && max(1, replicas-down) < needed {
			all = append(all, unknown(availability, fmt.Sprintf("a new partition of %s may get a replica on broker %d, which is down, "+
				"and then reject writes with acks=all", humanize.Name(change.Topic), c.Health.Down[0]), "start that broker first"))
		}
	}
	return all
}

// competingCopies finds the destinations whose free space another reassignment is still using up.
func (c *Cluster) competingCopies(p plan) []check {
	own, isDestination := make(map[lag.Partition]bool), make(map[kafka.NodeID]bool)
	for _, one := range Copies(c.Image, p) {
		own[one.Partition], isDestination[one.To] = true, true
	}
	for other := range c.Health.OutOfSync {
		at := slices.IndexFunc(other.AddingReplicas, func(id kafka.NodeID) bool { return isDestination[id] })
		if at >= 0 && !own[lag.Partition{Topic: other.Topic, Number: other.Number}] {
			return []check{unknown(disks, fmt.Sprintf("another reassignment is still copying to broker %d, so its free space will shrink",
				other.AddingReplicas[at]), "wait until that reassignment has finished")}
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
