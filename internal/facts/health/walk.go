package health

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// findings holds the partition problems found in a set of topics. Every count is a sum over partitions, so a
// partition's contribution can be subtracted again.
type findings struct {
	partitions Health // only the Partitions fields and outOfSync are set
	// restarts includes the brokers that are down, so that it does not depend on which brokers are running.
	restarts map[kafka.NodeID]*restart
	// outages likewise includes the running brokers.
	outages map[kafka.NodeID]*Outage
	total   int // partitions
	assumed int // partitions for which min.insync.replicas is assumed
	adding  int // partitions that a reassignment is adding replicas to
	// strays counts the partitions with an adding replica that is not a replica, which only polled metadata can have.
	strays int
}

// restart accumulates the impact of stopping a broker.
type restart struct {
	Restart
	affected int // partitions that are below min.insync.replicas without the broker, even if they already are
}

// restart returns a broker's entry, creating it if needed.
func (f *findings) restart(id kafka.NodeID) *restart {
	r := f.restarts[id]
	if r == nil {
		if f.restarts == nil {
			f.restarts = make(map[kafka.NodeID]*restart)
		}
		r = &restart{Broker: id}
		f.restarts[id] = r
	}
	return r
}

// outage returns a broker's entry, creating it if needed.
func (f *findings) outage(id kafka.NodeID) *Outage {
	o := f.outages[id]
	if o == nil {
		if f.outages == nil {
			f.outages = make(map[kafka.NodeID]*Outage)
		}
		o = &Outage{Broker: id}
		f.outages[id] = o
	}
	return o
}

func (o *Outage) isEmpty() bool { return o.UnderMinISR.Count == 0 && o.UnderReplicated.Count == 0 }

// health returns the Health of image m. f must cover all topics in m.
func (f *findings) health(m *image.MetadataImage) *Health {
	h := f.partitions
	for b := range m.Cluster().Brokers() {
		if r := f.restarts[b.ID]; !runs(b) {
			h.Down = append(h.Down, b.ID)
			if o := f.outages[b.ID]; o != nil && !o.isEmpty() {
				h.Outages = append(h.Outages, *o)
			}
		} else if r != nil && r.affected > 0 {
			h.Restarts = append(h.Restarts, r.Restart)
		}
	}
	h.AssumedMinISR, h.Upgrade = f.assumed > 0, upgrade(m)
	return &h
}

func runs(b *image.Broker) bool { return b != nil && !b.Fenced && !b.InControlledShutdown }

// isOffline reports whether a running broker has lost a log directory.
func isOffline(b *image.Broker, directory kafka.UUID) bool { return runs(b) && b.HasLost(directory) }

// walk evaluates partitions against the brokers and configs of an image.
type walk struct {
	configs *brokerconfig.MinISR
	brokers map[kafka.NodeID]*image.Broker
	seen    usage // the directories of the evaluated replicas
	// online lists some directories of each broker that are in seen and not offline. Most replicas need no other check.
	online map[kafka.NodeID][]kafka.UUID

	found  *findings
	step   int  // 1 to add partitions to found, or -1 to subtract them
	naming bool // list the first partitions with each problem, in addition to counting them

	evaluated int // number of partitions so far

	// These describe the current partition.
	topic   string
	number  int32
	minISR  int
	scratch image.Partition
}

func newWalk(m *image.MetadataImage, reported *brokerconfig.Told) *walk {
	w := &walk{
		configs: brokerconfig.Configs{Log: m.Configs(), Told: reported}.MinISR(),
		brokers: make(map[kafka.NodeID]*image.Broker),
		seen:    make(usage),
		online:  make(map[kafka.NodeID][]kafka.UUID),
	}
	for b := range m.Cluster().Brokers() {
		w.brokers[b.ID] = b
	}
	return w
}

// through returns the problems of all partitions of the topics, with names.
func (w *walk) through(topics iter.Seq[image.Topic]) *findings {
	w.found, w.step, w.naming = new(findings), 1, true
	for topic := range topics {
		for number, p := range topic.Partitions() {
			w.partition(topic.Name(), number, p)
		}
	}
	return w.found
}

// adjust adds one partition to the counts of f if step is 1, and subtracts it if step is -1.
func (w *walk) adjust(f *findings, step int, topic image.Topic, number int32) {
	w.found, w.step, w.naming = f, step, false
	if topic.Partition(number, &w.scratch) {
		w.partition(topic.Name(), number, &w.scratch)
	}
}

// count counts the current partition in list, and reports whether it was also named.
func (w *walk) count(list *Partitions) (named bool) {
	list.Count += w.step
	if named = w.naming && len(list.First) < maxNamed; named {
		list.First = append(list.First, Partition{Topic: w.topic, Number: w.number})
	}
	return named
}

func (w *walk) partition(topic string, number int32, p *image.Partition) {
	f, h, known := w.found, &w.found.partitions, false
	w.topic, w.number = topic, number
	w.evaluated++
	f.total += w.step
	if w.minISR, known = w.configs.Needed(topic, p); !known && len(p.Replicas) > 1 {
		f.assumed += w.step
	}
	if w.countReplication(p, &h.Leaderless, &h.UnderMinISR, &h.OffsetsUnderMinISR, &h.UnderReplicated) {
		for _, id := range p.Replicas {
			if Lacks(p, id) {
				o := f.outage(id)
				w.countReplication(p, &o.Leaderless, &o.UnderMinISR, &o.OffsetsUnderMinISR, &o.UnderReplicated)
			}
		}
	}
	if len(p.AddingReplicas) > 0 {
		f.adding += w.step
	}
	if slices.ContainsFunc(p.AddingReplicas, func(id kafka.NodeID) bool { return !slices.Contains(p.Replicas, id) }) {
		f.strays += w.step
	}
	if slices.ContainsFunc(p.AddingReplicas, func(id kafka.NodeID) bool { return !runs(w.brokers[id]) }) {
		w.count(&h.Waiting)
	}
	if w.hasOfflineReplica(p) {
		w.count(&h.OfflineDirectory)
	}
	w.restart(p)
}

// countReplication counts the current partition in each list that applies, and reports whether any does.
func (w *walk) countReplication(p *image.Partition, leaderless, underMinISR, offsets, underReplicated *Partitions) bool {
	if p.Leader == kafka.NoNode && w.count(leaderless) {
		named := &leaderless.First[len(leaderless.First)-1]
		named.Mends, named.AfterCrash = w.recovery(p)
	}
	isUnderReplicated := len(p.Isr) < len(p.Replicas)-len(p.AddingReplicas)
	if isUnderReplicated {
		w.count(underReplicated)
	}
	isUnavailable := len(p.Isr) < w.minISR || p.Leader == kafka.NoNode
	if isUnavailable {
		w.count(underMinISR)
	}
	if isUnavailable && w.topic == kafka.OffsetsTopic {
		w.count(offsets)
	}
	return isUnderReplicated || isUnavailable
}

// Lacks reports whether a partition has an established replica on a broker, and that replica is out of sync or offline.
func Lacks(p *image.Partition, broker kafka.NodeID) bool {
	isEstablished := slices.Contains(p.Replicas, broker) && !slices.Contains(p.AddingReplicas, broker)
	return isEstablished && (p.Leader == kafka.NoNode || !slices.Contains(p.Isr, broker))
}

// maxOnline limits each list in walk.online, which is searched linearly.
const maxOnline = 32

// hasOfflineReplica reports whether p has a replica in a failed log directory, and adds p's directories to w.seen.
func (w *walk) hasOfflineReplica(p *image.Partition) (offline bool) {
	for i, id := range p.Replicas[:min(len(p.Replicas), len(p.Directories))] {
		directory, online := p.Directories[i], w.online[id]
		if slices.Contains(online, directory) {
			continue
		}
		w.seen.add(id, directory)
		if isOffline(w.brokers[id], directory) {
			offline = true
		} else if len(online) < maxOnline {
			w.online[id] = append(online, directory)
		}
	}
	return offline
}

// restart records how partition p would be affected if one more of its brokers stopped.
func (w *walk) restart(p *image.Partition) {
	left := len(p.Isr) - 1
	if left >= w.minISR || left < 0 {
		return
	}
	for _, id := range p.Isr {
		r := w.found.restart(id)
		if r.affected += w.step; left == 0 {
			w.count(&r.Leaderless)
		} else if len(p.Isr) >= w.minISR { // otherwise it is already below the minimum
			w.count(&r.BelowMinISR)
		}
	}
}
