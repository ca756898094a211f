// Package health derives cluster problems from a metadata image: brokers that are down, leaderless partitions, and
// brokers that cannot safely be restarted.
package health

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

// Health lists the problems of a cluster. The zero value is a healthy cluster.
type Health struct {
	// Down lists the registered brokers that are fenced or in controlled shutdown, sorted by ID.
	Down []kafka.NodeID
	// Leaderless partitions cannot be read or written.
	Leaderless Partitions
	// UnderReplicated partitions have replicas that are not in sync.
	UnderReplicated Partitions
	// UnderMinISR partitions reject produce requests with acks=all. Their high watermark does not advance, so consumers
	// receive no new records (Partition.maybeIncrementLeaderHW).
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

func (p *Partitions) add(topic string, number int32) {
	p.Count++
	if len(p.First) < maxNamed {
		p.First = append(p.First, Partition{Topic: topic, Number: number})
	}
}

// Of computes the Health of an image by scanning all partitions. reported is the configuration reported by the brokers
// and may be nil.
func Of(m *image.MetadataImage, reported *brokerconfig.Told) *Health {
	return newWalk(m, reported).through(m.Topics().All()).health(m)
}

// findings holds the partition problems found in a set of topics.
type findings struct {
	partitions Health // only the partition fields are set
	restarts   map[kafka.NodeID]*Restart
}

// restart returns the entry that accumulates the impact of stopping a broker, creating the entry if needed.
func (f *findings) restart(id kafka.NodeID) *Restart {
	if f.restarts[id] == nil {
		if f.restarts == nil {
			f.restarts = make(map[kafka.NodeID]*Restart)
		}
		f.restarts[id] = &Restart{Broker: id}
	}
	return f.restarts[id]
}

// health returns the Health of image m. f must cover all topics in m.
func (f *findings) health(m *image.MetadataImage) *Health {
	h := f.partitions
	for b := range m.Cluster().Brokers() {
		if !runs(b) {
			h.Down = append(h.Down, b.ID)
		}
		if r := f.restarts[b.ID]; r != nil {
			h.Restarts = append(h.Restarts, *r)
		}
	}
	h.Upgrade = upgrade(m)
	return &h
}

func runs(b *image.Broker) bool { return b != nil && !b.Fenced && !b.InControlledShutdown }

type walk struct {
	configs *brokerconfig.MinISR
	brokers map[kafka.NodeID]*image.Broker
	found   *findings
	topic   image.Topic
	minISR  int // of the current partition
}

func newWalk(m *image.MetadataImage, reported *brokerconfig.Told) *walk {
	w := &walk{
		configs: brokerconfig.Configs{Log: m.Configs(), Told: reported}.MinISR(),
		brokers: make(map[kafka.NodeID]*image.Broker),
	}
	for b := range m.Cluster().Brokers() {
		w.brokers[b.ID] = b
	}
	return w
}

func (w *walk) through(topics iter.Seq[image.Topic]) *findings {
	w.found = new(findings)
	for w.topic = range topics {
		for number, p := range w.topic.Partitions() {
			w.partition(number, p)
		}
	}
	return w.found
}

func (w *walk) partition(number int32, p *image.Partition) {
	h, name := &w.found.partitions, w.topic.Name()
	known := false
	w.minISR, known = w.configs.Needed(name, p)
	h.AssumedMinISR = h.AssumedMinISR || !known && len(p.Replicas) > 1
	if p.Leader == kafka.NoNode {
		h.Leaderless.add(name, number)
		if n := h.Leaderless.Count; n <= maxNamed {
			named := &h.Leaderless.First[n-1]
			named.Mends, named.AfterCrash = w.recovery(p)
		}
	}
	if len(p.Isr) < len(p.Replicas)-len(p.AddingReplicas) {
		h.UnderReplicated.add(name, number)
	}
	if len(p.Isr) < w.minISR || p.Leader == kafka.NoNode {
		h.UnderMinISR.add(name, number)
		if name == kafka.OffsetsTopic {
			h.OffsetsUnderMinISR.add(name, number)
		}
	}
	if slices.ContainsFunc(p.AddingReplicas, func(id kafka.NodeID) bool { return !runs(w.brokers[id]) }) {
		h.Waiting.add(name, number)
	}
	for i, id := range p.Replicas {
		if b := w.brokers[id]; runs(b) && i < len(p.Directories) && b.HasLost(p.Directories[i]) {
			h.OfflineDirectory.add(name, number)
			break
		}
	}
	w.restart(number, p)
}

// restart records how partition p would be affected if one more of its brokers stopped.
func (w *walk) restart(number int32, p *image.Partition) {
	left := len(p.Isr) - 1
	if left >= w.minISR || left < 0 {
		return
	}
	for _, id := range p.Isr {
		if !runs(w.brokers[id]) {
			continue
		}
		if r := w.found.restart(id); left == 0 {
			r.Leaderless.add(w.topic.Name(), number)
		} else if len(p.Isr) >= w.minISR { // otherwise it is already below the minimum
			r.BelowMinISR.add(w.topic.Name(), number)
		}
	}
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
