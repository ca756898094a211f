package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/throttle"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks that no step makes a partition unavailable.

func (f *Facts) outages() (all []check) {
	for i := range f.Outages {
		o := &f.Outages[i]
		text, advice := OutageSummary(o, f.Examined, f.isComplete()), humanize.Escape(o.Advice)
		switch whatif.OutageKind(o.Kind) {
		case whatif.QuorumLost:
			all = append(all, unsafe(quorum, text, advice))
		case whatif.ReassignmentWaits:
			if o.Until == nil { // otherwise a restart only delays it
				all = append(all, unknown(completion, "the reassignment of "+humanize.Count(o.Partitions.Count, "partition")+
					" is blocked, so the old replicas stay"+affecting(&o.Partitions), advice))
			}
		case whatif.NoCoordinator, whatif.CoordinatorUnderMinISR:
			all = append(all, unsafe(availability, text, advice))
		default:
			all = append(all, unsafe(availability, text+affecting(&o.Partitions), advice))
		}
	}
	if f.Assumed != "" {
		all = append(all, unknown(availability, "the value of min.insync.replicas is not known, so kraftside is "+humanize.Escape(f.Assumed), ""))
	}
	return append(all, safe(availability, "no partition loses its leader, or falls below min.insync.replicas"))
}

// OutageSummary describes an outage. It counts the affected groups only if isComplete is true, which means that examined covers the
// whole cluster and is current.
func OutageSummary(o *api.Outage, examined []api.Examined, isComplete bool) string {
	facts := wording.PredictedOutage{Kind: o.Kind, Partitions: o.Partitions.Count, Until: o.Until}
	for _, p := range o.Partitions.First {
		facts.Listed = append(facts.Listed, p.Partition)
	}
	if isComplete && examined != nil {
		facts.Groups = make(map[int32]int)
		for _, e := range examined {
			facts.Groups[e.OffsetsPartition] = e.Groups
		}
	}
	return wording.OutageSummary(facts)
}

// roll checks each restart of an upgrade, whose simulation covers only the groups.
func (c *Cluster) roll(p plan) (all []check) {
	if !p.rolls() {
		return nil
	}
	if c.Health.Leaderless.Count > 0 { // the order in which their brokers return decides which replica leads
		all = append(all, unknown(messages, humanize.Plural(c.Health.Leaderless.Count, "partition is", "partitions are")+" offline",
			"first bring them back online"))
	}
	if restarts := c.Health.RestartsWith(c.Quorum); len(restarts) > 0 {
		name := availability
		if restarts[0].LosesQuorum {
			name = quorum
		}
		all = append(all, unsafe(name, fmt.Sprintf("broker %d cannot be restarted safely", restarts[0].Broker),
			fmt.Sprintf("run kraftside whatif --restart-broker %d for the details", restarts[0].Broker)))
	}
	if broker, isThrottled := c.throttledReplica(); isThrottled {
		doubt, advice := describeAssumption(whatif.OutrunsThrottle, broker)
		all = append(all, unknown(availability, doubt+", which the next restart relies on", advice))
	}
	if c.Health.AssumedMinISR {
		all = append(all, unknown(availability, "the verdict depends on min.insync.replicas, which no broker has reported", ""))
	}
	return all
}

// throttledReplica returns a broker with a replica that a throttle applies to. A rolling restart can make any replica the leader, so
// either side counts.
func (c *Cluster) throttledReplica() (_ kafka.NodeID, isThrottled bool) {
	for _, topic := range c.Image.Topics().Sorted() {
		name := topic.Name()
		if throttle.Follower.Replicas(c.Configs, name) == "" && throttle.Leader.Replicas(c.Configs, name) == "" {
			continue
		}
		for number, p := range topic.Partitions() {
			for _, id := range p.Replicas {
				limitsIt := func(leader kafka.NodeID) bool {
					return leader != id && throttle.Between(c.Configs, name, number, leader, id) > 0
				}
				if slices.ContainsFunc(p.Replicas, limitsIt) {
					return id, true
				}
			}
		}
	}
	return kafka.NoNode, false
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
			byDefault, _ := c.Configs.MinISR().Of(change.Topic, kafka.NoNode)
			needed = min(max(2, byDefault), replicas)
		}
		if down > 0 && max(1, replicas-down) < needed {
			all = append(all, unknown(availability, fmt.Sprintf("a new partition of %s may get a replica on broker %d, which is down, "+
				"and then reject writes with acks=all", humanize.Name(change.Topic), c.Health.Down[0]), "start that broker first"))
		}
	}
	return all
}
