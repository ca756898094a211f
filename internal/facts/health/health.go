// Package health derives cluster problems from a metadata image: brokers that are down, leaderless partitions, and
// brokers that cannot safely be restarted.
package health

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// Health lists the problems of a cluster. The zero value is a healthy cluster.
type Health struct {
	// Down lists the registered brokers that are fenced or in controlled shutdown, sorted by ID.
	Down []kafka.NodeID
	// Outages describes the partitions that lack each broker in Down. It omits the brokers that no partition lacks.
	Outages []Outage
	// Leaderless partitions cannot be read or written.
	Leaderless Partitions
	// UnderReplicated partitions have replicas that are not in sync.
	UnderReplicated Partitions
	// UnderMinISR partitions reject produce requests with acks=all. Their high watermark does not advance, so consumers
	// receive no new records (Partition.maybeIncrementLeaderHW, since Kafka 3.7).
	UnderMinISR Partitions
	// OffsetsUnderMinISR holds the UnderMinISR partitions of __consumer_offsets, whose groups can neither commit nor
	// rebalance.
	OffsetsUnderMinISR Partitions
	// OfflineDirectory partitions have a replica in a failed log directory of a running broker.
	OfflineDirectory Partitions
	// Waiting partitions have a reassignment that is blocked on a broker that is down.
	Waiting Partitions
	// Restarts lists the running brokers that cannot safely be restarted now, sorted by ID.
	Restarts []Restart
	// Upgrade describes what limits metadata.version.
	Upgrade Upgrade
	// AssumedMinISR is set if Kafka's default min.insync.replicas was used for a partition with more than one replica,
	// because no broker reported its own value.
	AssumedMinISR bool

	outOfSync []image.TopicBlock // the blocks that OutOfSync searches
}

// Partitions holds the number of partitions that have a given problem, and identifies the first few.
type Partitions struct {
	Count int
	First []Partition // at most 5
}

// Partition identifies an affected partition.
type Partition struct {
	Topic  string
	Number int32
	// Mends lists the brokers any one of which can bring an offline partition back online, provided that it shut down
	// cleanly. These are the eligible leader replicas (ELR, KIP-966), or the last in-sync replica.
	Mends []kafka.NodeID
	// AfterCrash lists the brokers that must all be started if no broker in Mends shut down cleanly. It is empty if
	// Kafka is not known to elect a leader in that case.
	AfterCrash []kafka.NodeID
}

// Outage holds the partitions that have a problem, and a replica on a broker that is down. The fields are as in Health.
type Outage struct {
	Broker                                                       kafka.NodeID
	Leaderless, UnderMinISR, OffsetsUnderMinISR, UnderReplicated Partitions
}

// Restart describes the impact of stopping a broker now.
type Restart struct {
	Broker kafka.NodeID
	// Leaderless partitions would have no in-sync replica left. BelowMinISR partitions would fall below
	// min.insync.replicas.
	Leaderless, BelowMinISR Partitions
	// LosesQuorum is set if the controller quorum would lose its majority. Only RestartsWith sets it.
	LosesQuorum bool
}

// Upgrade describes how far metadata.version can be raised.
type Upgrade struct {
	// Level is the finalized level, and Supported is the highest level that all registered nodes support. Each is 0 if
	// unknown.
	Level, Supported int16
	// HeldBackBy lists the brokers and controllers whose maximum is Supported, if other nodes support a higher level.
	HeldBackBy []Node
}

// Node identifies a broker or a controller.
type Node struct {
	ID         kafka.NodeID
	Controller bool
}

const maxNamed = 5

// Of computes the Health of an image by scanning all partitions. reported is the configuration reported by the brokers
// and may be nil.
func Of(m *image.MetadataImage, reported *brokerconfig.Told) *Health {
	w := newWalk(m, reported)
	all := w.through(m.Topics().All())
	if !all.hasOutOfSync(w.brokers) {
		return all.health(m)
	}
	for block := range m.Topics().Blocks() {
		if w.through(block.Topics).hasOutOfSync(w.brokers) {
			all.partitions.outOfSync = append(all.partitions.outOfSync, block)
		}
	}
	return all.health(m)
}

// upgrade determines how far metadata.version can be raised, from the ranges that the nodes support.
func upgrade(m *image.MetadataImage) Upgrade {
	u := Upgrade{Level: m.Features().MetadataVersion()}
	if m.Provenance().Polled() {
		return u // polls do not show what the controllers support
	}
	highest := int16(0)
	each := func(visit func(Node, int16)) {
		for b := range m.Cluster().Brokers() {
			visit(Node{ID: b.ID}, supports(b.Features))
		}
		for c := range m.Cluster().Controllers() {
			visit(Node{c.ID, true}, supports(c.Features))
		}
	}
	each(func(_ Node, level int16) {
		if level > 0 && (u.Supported == 0 || level < u.Supported) {
			u.Supported = level
		}
		highest = max(highest, level)
	})
	if highest > u.Supported {
		each(func(n Node, level int16) {
			if level == u.Supported {
				u.HeldBackBy = append(u.HeldBackBy, n)
			}
		})
	}
	return u
}

func supports(features []image.SupportedFeature) int16 {
	for _, f := range features {
		if f.Name == image.MetadataVersionFeature {
			return f.Max
		}
	}
	return 0
}
