// Package health tells from an image what is wrong with a cluster: brokers that are down,
// partitions without a leader, and which brokers cannot be restarted now.
package health

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

// Health is what is wrong with a cluster. The zero Health is a cluster in order.
type Health struct {
	// Down are the registered brokers that are fenced or in controlled shutdown, by id.
	Down []kafka.NodeID
	// Leaderless partitions cannot be read or written.
	Leaderless Partitions
	// UnderReplicated partitions have replicas that are not in sync.
	UnderReplicated Partitions
	// UnderMinISR partitions refuse producers that ask for acks=all.
	UnderMinISR Partitions
	// OfflineDirectory are partitions with a replica in a log directory that its broker,
	// which runs, has lost.
	OfflineDirectory Partitions
	// Waiting are partitions whose reassignment waits for a broker that is down.
	Waiting Partitions
	// Restarts are the brokers that run and cannot be restarted now without harm, by id.
	Restarts []Restart
	// Upgrade is what keeps metadata.version from being raised.
	Upgrade Upgrade
	// AssumedMinISR says that Kafka's default of min.insync.replicas was taken for partitions
	// with more than one replica, since no broker told its own.
	AssumedMinISR bool
}

// Partitions counts partitions, and names the first ones.
type Partitions struct {
	Count int
	First []Partition // 5 at most
}

// Partition is one of them.
type Partition struct {
	Topic  string
	Number int32
	// Mends are the brokers of which one brings it back, if that is known: those of
	// the ELR (KIP-966).
	Mends []kafka.NodeID
}

// Restart is what stopping a broker would do now.
type Restart struct {
	Broker kafka.NodeID
	// Leaderless partitions would have no replica in sync left, BelowMinISR would fall
	// under min.insync.replicas.
	Leaderless, BelowMinISR Partitions
}

// Upgrade says how far metadata.version can be raised.
type Upgrade struct {
	// Level is the finalized level, and Supported the highest one that every registered
	// node supports; 0 if it is not known.
	Level, Supported int16
	// HeldBackBy are the brokers and controllers that support no more than Supported
	// where others do.
	HeldBackBy []Node
}

// Node is a broker or a controller.
type Node struct {
	ID         kafka.NodeID
	Controller bool
}

const maxNamed = 5

func (p *Partitions) add(topic string, number int32, mends []kafka.NodeID) {
	p.Count++
	if len(p.First) < maxNamed {
		p.First = append(p.First, Partition{topic, number, slices.Clone(mends)})
	}
}

// Of looks at all of an image. What brokers told of their configuration may be nil.
func Of(m *image.MetadataImage, told *brokerconfig.Told) *Health {
	return newWalk(m, told).through(m.Topics().All()).health(m)
}

// findings are what is wrong with the partitions of some topics.
type findings struct {
	partitions Health // without what is about brokers
	restarts   map[kafka.NodeID]*Restart
}

// restart is that of a broker, to add to.
func (f *findings) restart(id kafka.NodeID) *Restart {
	if f.restarts[id] == nil {
		if f.restarts == nil {
			f.restarts = make(map[kafka.NodeID]*Restart)
		}
		f.restarts[id] = &Restart{Broker: id}
	}
	return f.restarts[id]
}

// health is that of an image, if the findings are of all its topics.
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
	minISR  int // of the partition
}

func newWalk(m *image.MetadataImage, told *brokerconfig.Told) *walk {
	w := &walk{configs: brokerconfig.Configs{Log: m.Configs(), Told: told}.MinISR(), brokers: make(map[kafka.NodeID]*image.Broker)}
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
		h.Leaderless.add(name, number, w.mends(p))
	}
	if len(p.Isr) < len(p.Replicas)-len(p.AddingReplicas) {
		h.UnderReplicated.add(name, number, nil)
	}
	if len(p.Isr) < w.minISR || p.Leader == kafka.NoNode {
		h.UnderMinISR.add(name, number, nil)
	}
	if slices.ContainsFunc(p.AddingReplicas, func(id kafka.NodeID) bool { return !runs(w.brokers[id]) }) {
		h.Waiting.add(name, number, nil)
	}
	for i, id := range p.Replicas {
		if b := w.brokers[id]; runs(b) && i < len(p.Directories) && b.HasLost(p.Directories[i]) {
			h.OfflineDirectory.add(name, number, nil)
			break
		}
	}
	w.restart(number, p)
}

// mends are the brokers of which one brings the partition back when it starts: the eligible leaders,
// or without KIP-966 the last one in the ISR, which stays there. Not one whose disk with the replica has failed.
func (w *walk) mends(p *image.Partition) (ids []kafka.NodeID) {
	for _, id := range slices.Concat(p.Elr, p.Isr) {
		at := slices.Index(p.Replicas, id)
		if b := w.brokers[id]; b == nil || at < 0 || at >= len(p.Directories) || !b.HasLost(p.Directories[at]) {
			ids = append(ids, id)
		}
	}
	return ids
}

// restart notes what the partition would lose with one more broker.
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
			r.Leaderless.add(w.topic.Name(), number, nil)
		} else if len(p.Isr) >= w.minISR { // else it is under it already
			r.BelowMinISR.add(w.topic.Name(), number, nil)
		}
	}
}

// upgrade compares the ranges of metadata.version that the nodes support.
func upgrade(m *image.MetadataImage) Upgrade {
	u := Upgrade{Level: m.Features().MetadataVersion()}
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
