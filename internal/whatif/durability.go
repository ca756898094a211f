package whatif

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// DurabilityKind describes how a plan makes partitions less durable.
type DurabilityKind string

// These are the kinds of durability loss, most severe first. A partition is reported only with the first that applies.
const (
	// ReplicasBelowMinISR partitions lose replicas, and are left with fewer than min.insync.replicas.
	ReplicasBelowMinISR DurabilityKind = "replicasBelowMinIsr"
	// FewerReplicas partitions get a lower replication factor, or keep a replica on a broker that the plan unregisters.
	FewerReplicas DurabilityKind = "fewerReplicas"
	// FewerRacks partitions have their replicas in fewer racks than before.
	FewerRacks DurabilityKind = "fewerRacks"
)

// These are the kinds that only a setting causes. See weakenings.
const (
	NoSpare             DurabilityKind = "noSpareReplica"
	ElectsUncleanly     DurabilityKind = "uncleanElection"
	NeedsEveryRack      DurabilityKind = "rackMajority"
	AcknowledgesOneCopy DurabilityKind = "singleCopyWrites"
)

var durabilityKinds = []DurabilityKind{ReplicasBelowMinISR, FewerReplicas, FewerRacks}

// DurabilityLoss is a set of partitions that a plan makes less durable in the same way.
type DurabilityLoss struct {
	Kind DurabilityKind
	// Partitions is the number of affected partitions. First lists the first of them, ordered by topic and partition.
	Partitions int
	First      []TopicPartition
	// Summary describes the change and its consequences, without a final period.
	Summary string
}

// durabilityKey holds everything that a DurabilityLoss says about its partitions.
type durabilityKey struct {
	kind DurabilityKind
	wording.Redundancy
}

// supports37 is 3.7-IV0. Since Kafka 3.7, a leader caps min.insync.replicas at the partition's replica count
// (Partition.effectiveMinIsr).
const supports37 = 15

// DurabilityLosses returns the partitions that have fewer replicas, replicas in fewer racks or weaker settings once the plan has
// completed. reported is the configuration reported by the brokers and may be nil.
// assumed is true if Kafka's default min.insync.replicas was used for a partition that loses replicas.
func (p *Plan) DurabilityLosses(reported *brokerconfig.Told) (list []DurabilityLoss, assumed bool) {
	minISR := brokerconfig.Configs{Log: p.End().Configs(), Told: reported}.MinISR()
	found := make(map[durabilityKey][]TopicPartition)
	reracked, unregistered := p.changedBrokers()
	isUnregistered := func(id nodeID) bool { return slices.Contains(unregistered, id) }
	p.eachMoved(slices.Concat(reracked, unregistered), func(name TopicPartition, was, is *image.Partition) {
		// A reassignment in progress lists both the old and the new replicas.
		before, after := without(was.Replicas, was.AddingReplicas), without(is.Replicas, is.RemovingReplicas)
		if !p.reassigned[name] { // only a broker changes, and a reassignment in progress is not the plan's
			before = after
		}
		key := durabilityKey{FewerReplicas, wording.Redundancy{Before: len(before), After: len(after)}}
		if slices.ContainsFunc(after, isUnregistered) {
			key.Stranded = len(after) - countRegistered(p.End(), after)
		}
		switch {
		case len(after) < len(before):
			var known bool
			key.MinISR, known = minISR.Of(name.Topic, is.Leader)
			assumed = assumed || !known
			if len(after) < key.MinISR {
				key.kind, key.Enforcement = ReplicasBelowMinISR, enforcement(p.End(), after)
			}
		case key.Stranded == len(after): // Outages reports a partition without any replica left
			return
		case key.Stranded > 0:
			key.Before = key.After // a higher replication factor is no loss
		default:
			key = durabilityKey{FewerRacks, wording.Redundancy{Before: countRacks(p.Start(), before), After: countRacks(p.End(), after)}}
			if key.After == 0 || key.After >= key.Before {
				return
			}
		}
		found[key] = append(found[key], name)
	})
	for _, key := range sorting.Collect(maps.Keys(found), durabilityKey.compare) {
		names := found[key]
		list = append(list, DurabilityLoss{
			Kind: key.kind, Partitions: len(names), First: names[:min(len(names), maxFirst)], Summary: key.summary(len(names)),
		})
	}
	return append(list, p.weakened(reported)...), assumed
}

// changedBrokers returns the brokers that the plan puts in another rack, and those that it unregisters.
func (p *Plan) changedBrokers() (reracked, unregistered []nodeID) {
	for b := range p.Start().Cluster().Brokers() {
		_, isRegistered := p.End().Cluster().Broker(b.ID)
		from, _ := p.Start().Cluster().Rack(b.ID)
		to, hasRack := p.End().Cluster().Rack(b.ID)
		switch {
		case !isRegistered:
			unregistered = append(unregistered, b.ID)
		case hasRack && to != from:
			reracked = append(reracked, b.ID)
		}
	}
	return reracked, unregistered
}

func countRegistered(m *image.MetadataImage, brokers []nodeID) (n int) {
	for _, id := range brokers {
		if _, ok := m.Cluster().Broker(id); ok {
			n++
		}
	}
	return n
}

// eachMoved calls visit for each existing partition whose replicas the plan changes, or that has a replica on one of the changed
// brokers, ordered by topic and partition.
func (p *Plan) eachMoved(changed []nodeID, visit func(name TopicPartition, was, is *image.Partition)) {
	isChanged := func(id nodeID) bool { return slices.Contains(changed, id) }
	touched := make(map[string]struct{})
	for i := range p.steps {
		maps.Copy(touched, p.steps[i].touched)
	}
	if len(changed) > 0 { // a broker that is out of sync restarts without a change to its partitions
		for topic := range p.Start().Topics().All() {
			touched[topic.Name()] = struct{}{}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(touched)) {
		before, existed := p.Start().Topics().ByName(name)
		after, exists := p.End().Topics().ByName(name)
		if !existed || !exists || before.ID() != after.ID() {
			continue
		}
		var was image.Partition
		for number, is := range after.Partitions() {
			if before.Partition(number, &was) && (!slices.Equal(was.Replicas, is.Replicas) || slices.ContainsFunc(is.Replicas, isChanged)) {
				visit(TopicPartition{name, number}, &was, is)
			}
		}
	}
}

// countRacks returns the number of distinct racks of the given brokers, or 0 if the rack of any broker is unknown.
func countRacks(m *image.MetadataImage, brokers []nodeID) int {
	var racks []string
	for _, id := range brokers {
		rack, ok := m.Cluster().Rack(id)
		if !ok {
			return 0
		}
		if !slices.Contains(racks, rack) {
			racks = append(racks, rack)
		}
	}
	return len(racks)
}

// enforcement returns how the given brokers, any of which may become the leader, treat a min.insync.replicas that exceeds
// the replica count.
func enforcement(m *image.MetadataImage, brokers []nodeID) wording.MinISREnforcement {
	var capped, strict int
	for _, id := range brokers {
		broker, registered := m.Cluster().Broker(id)
		switch {
		case !registered || supported(broker) == 0:
		case supported(broker) >= supports37:
			capped++
		default:
			strict++
		}
	}
	switch len(brokers) {
	case capped:
		return wording.MinISRCapped
	case strict:
		return wording.MinISRStrict
	}
	return wording.MinISRDependsOnVersion
}

func (k durabilityKey) compare(o durabilityKey) int {
	return cmp.Or(cmp.Compare(slices.Index(durabilityKinds, k.kind), slices.Index(durabilityKinds, o.kind)),
		cmp.Compare(k.After-k.Stranded, o.After-o.Stranded), cmp.Compare(o.Before, k.Before), cmp.Compare(k.After, o.After),
		cmp.Compare(o.MinISR, k.MinISR), cmp.Compare(k.Enforcement, o.Enforcement))
}

func (k durabilityKey) summary(partitions int) string {
	switch {
	case k.kind == FewerRacks:
		return wording.PlanFewerRacks(partitions, k.Redundancy)
	case k.Stranded > 0:
		return wording.PlanStrandedReplicas(partitions, k.Redundancy)
	}
	return wording.PlanFewerReplicas(partitions, k.Redundancy)
}
