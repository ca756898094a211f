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

// Check returns results for Facts.Checked. The changes must be valid.
func (c *Cluster) Check(changes []whatif.Change) []api.SafetyCheck {
	if c.Health == nil {
		return []check{unknown(data, "the cluster's health is not known, because of an internal error", "run kraftside status to see why")}
	}
	p := plan(changes)
	all := slices.Concat(c.problems(p), c.voters(p), c.roll(p), c.newPartitions(p), c.redundancy(p), c.competingCopies(p))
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
	others := 0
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
			others++
		}
	}
	if others > 0 {
		return orSafe(all, problems, "the prediction includes the cluster's "+humanize.Count(others, "present problem")+"; see kraftside status")
	}
	return orSafe(all, problems, "the cluster has no known problem")
}

func (c *Cluster) voters(p plan) []check {
	switch {
	case !p.stopsBrokers() || !c.HasQuorum:
		return nil
	case len(c.Quorum.Voters) == 0:
		return []check{unknown(quorum, "the voters of the controller quorum are not known, and a broker may be one of them",
			"check them with kafka-metadata-quorum.sh describe --replication")}
	}
	return []check{safe(quorum, "the controller quorum keeps its majority")}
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
		name := map[bool]string{true: quorum, false: availability}[restarts[0].LosesQuorum]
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
	for _, change := range p {
		topic, exists := c.Image.Topics().ByName(change.Topic)
		if change.Kind != whatif.AddPartitions || !exists || len(c.Health.Down) == 0 || !topic.Partition(0, &existing) {
			continue
		}
		needed, _ := c.Configs.MinISR().Needed(change.Topic, &existing)
		if inSync := max(1, len(existing.Replicas)-len(c.Health.Down)); inSync < needed {
			all = append(all, unknown(availability, fmt.Sprintf("a new partition of %s may get a replica on broker %d, which is down, "+
				"and would then reject writes with acks=all", humanize.Name(change.Topic), c.Health.Down[0]), "start that broker first"))
		}
	}
	return all
}

// redundancy finds the partitions that a plan leaves without a spare replica, although no client notices that.
func (c *Cluster) redundancy(p plan) (all []check) {
	var stranded, single, lastInSync api.PartitionCount
	add := func(to *api.PartitionCount, name lag.Partition) {
		const maxListed = 50
		if to.Count++; len(to.First) < maxListed {
			to.First = append(to.First, api.NamedPartition{Topic: name.Topic, Partition: name.Number})
		}
	}
	targets := make(map[lag.Partition][]kafka.NodeID)
	eachReassigned(c.Image, p, func(_ *whatif.Change, name lag.Partition, now *image.Partition, target []kafka.NodeID) {
		if targets[name] = target; len(target) == 1 && len(now.Replicas)-len(now.AddingReplicas) > 1 {
			add(&single, name)
		}
	})
	stopped := p.stopped(c.Image)
	isStopped := func(id kafka.NodeID) bool { return slices.Contains(stopped, id) }
	isUnregistered := func(id kafka.NodeID) bool {
		return slices.ContainsFunc(p, func(c whatif.Change) bool { return c.Kind == whatif.UnregisterBroker && *c.Broker == id })
	}
	if len(stopped) > 0 {
		for _, topic := range c.Image.Topics().Sorted() {
			if slices.ContainsFunc(p, func(c whatif.Change) bool { return c.Kind == whatif.DeleteTopic && c.Topic == topic.Name() }) {
				continue
			}
			for number, now := range topic.Partitions() {
				name := lag.Partition{Topic: topic.Name(), Number: number}
				replicas, isReassigned := targets[name]
				if !isReassigned {
					replicas = now.Replicas
				}
				lacksReplica := len(now.Isr) < len(now.Replicas)-len(now.AddingReplicas)
				switch {
				case slices.ContainsFunc(replicas, isUnregistered):
					add(&stranded, name)
				case !isReassigned && lacksReplica && len(now.Isr) == 2 && slices.ContainsFunc(now.Isr, isStopped):
					add(&lastInSync, name)
				}
			}
		}
	}
	report := func(found *api.PartitionCount, singular, plural, rest, advice string) {
		if found.Count > 0 {
			all = append(all, unsafe(redundancy, humanize.Plural(found.Count, singular, plural)+rest+affecting(found), advice))
		}
	}
	report(&stranded, "partition keeps", "partitions keep", " a replica on an unregistered broker, and cannot be fully replicated again",
		"first reassign the broker's partitions")
	report(&single, "partition is", "partitions are", " left with one replica, so any restart or disk failure then causes an outage",
		"keep at least two replicas")
	report(&lastInSync, "partition is", "partitions are", " already under-replicated, and will have only one in-sync replica",
		"wait until the other replicas are in sync")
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
