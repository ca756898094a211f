package whatif

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// OutageKind describes what clients cannot do during an outage.
type OutageKind string

// These are the kinds of outage, most severe first.
const (
	// QuorumLost means that the controller quorum has no majority, so no partition can elect a leader or change its ISR.
	QuorumLost OutageKind = "quorumLost"
	// Leaderless partitions can be neither read nor written.
	Leaderless OutageKind = "leaderless"
	// NoCoordinator is a leaderless __consumer_offsets partition. Its groups can neither heartbeat nor commit.
	NoCoordinator OutageKind = "noCoordinator"
	// UnderMinISR partitions reject produce requests with acks=all, and deliver no new records to consumers (Kafka 3.7+).
	UnderMinISR OutageKind = "underMinIsr"
	// CoordinatorUnderMinISR is a __consumer_offsets partition below min.insync.replicas. Its groups can neither commit
	// nor rebalance, because the high watermark does not advance past the coordinator's writes
	// (Partition.maybeIncrementLeaderHW).
	CoordinatorUnderMinISR OutageKind = "coordinatorUnderMinIsr"
	// ReassignmentWaits is not yet an outage: partitions keep their old replicas because a target replica is down or out of sync.
	ReassignmentWaits OutageKind = "reassignmentWaits"
)

var outageKinds = []OutageKind{Leaderless, NoCoordinator, UnderMinISR, CoordinatorUnderMinISR, ReassignmentWaits}

// Outage is a set of partitions that are impaired in the same way during the same plan steps.
type Outage struct {
	Kind OutageKind
	// After is the step that starts the outage. Until is the step that ends it, or empty if the plan does not.
	After, Until string
	// Partitions is the number of affected partitions. First lists the first of them, ordered by topic and partition.
	Partitions int
	First      []TopicPartition
	// Advice says what to do before running the plan to avoid the outage.
	Advice string
}

// TopicPartition identifies a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

func (a TopicPartition) compare(b TopicPartition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// maxFirst bounds the length of Outage.First. It equals the default partition count of __consumer_offsets.
const maxFirst = 50

// Outages returns the partition outages that the plan causes, most severe first. reported is the configuration reported
// by the brokers and may be nil. assumed is true if Kafka's default min.insync.replicas was used for a partition whose
// ISR shrinks, because no broker reported its own value.
func (p *Plan) Outages(reported *brokerconfig.Told) (list []Outage, assumed bool) {
	w := outageTracker{
		plan: p, open: make(map[loss]onset), found: make(map[outageKey]*outage),
	}
	for _, m := range p.images {
		w.minISR = append(w.minISR, brokerconfig.Configs{Log: m.Configs(), Told: reported}.MinISR())
	}
	for number := range p.steps {
		for _, name := range append(slices.Sorted(maps.Keys(p.steps[number].touched)), p.steps[number].reconfigured...) {
			w.topic(number, name)
		}
	}
	for l := range w.open {
		w.end(l, len(p.steps))
	}
	return w.outages(), w.assumed
}

// outageTracker tracks partition outages through the steps of a plan. A plan step can change only the partitions of the
// topics that its records refer to, or reconfigure.
type outageTracker struct {
	plan    *Plan
	minISR  []*brokerconfig.MinISR // by plan image
	assumed bool
	open    map[loss]onset
	found   map[outageKey]*outage
}

// loss identifies one kind of outage, such as having no leader, on one partition.
type loss struct {
	kind OutageKind
	TopicPartition
}

// onset holds the plan step at which a partition's outage began, and the remedy that would have prevented the outage.
type onset struct {
	step int
	remedy
}

// outageKey is the key by which per-partition losses of availability are grouped into outages. The field named until
// equals the number of plan steps if the plan does not end the outage.
type outageKey struct {
	kind        OutageKind
	from, until int
	means       means
}

// outage accumulates the partitions and the remedy for an Outage.
type outage struct {
	partitions []TopicPartition
	remedy
}

func (w *outageTracker) topic(step int, name string) {
	before, existed := w.plan.images[step].Topics().ByName(name)
	after, exists := w.plan.images[step+1].Topics().ByName(name)
	if !exists {
		w.deleted(step, before)
		return
	}
	var was image.Partition
	for number, is := range after.Partitions() {
		switch {
		case !existed || !before.Partition(number, &was):
			was = image.Partition{} // a new partition has nothing to lose
		case was.PartitionEpoch == is.PartitionEpoch && w.plan.steps[step].reconfigured == nil:
			continue
		}
		w.partition(step, TopicPartition{name, number}, &was, is)
	}
}

// partition starts or ends a partition's outages by comparing its state before and after a plan step.
func (w *outageTracker) partition(step int, name TopicPartition, was, is *image.Partition) {
	if len(is.Isr) < len(was.Isr) && len(is.Replicas) > 1 {
		_, known := w.minISR[step+1].Of(name.Topic, is.Leader)
		w.assumed = w.assumed || !known
	}
	for _, kind := range kindsOf(name.Topic) {
		l := loss{kind, name}
		switch {
		case !w.lacks(l, step+1, is):
			w.end(l, step)
		case !w.lacks(l, step, was):
			w.open[l] = onset{step, w.remedy(l, step+1, was, is)}
		}
	}
}

func (w *outageTracker) deleted(step int, t image.Topic) {
	for number := range t.Partitions() {
		for _, kind := range kindsOf(t.Name()) {
			w.end(loss{kind, TopicPartition{t.Name(), number}}, step)
		}
	}
}

func kindsOf(topic string) []OutageKind {
	if topic == kafka.OffsetsTopic {
		return []OutageKind{NoCoordinator, CoordinatorUnderMinISR, ReassignmentWaits}
	}
	return []OutageKind{Leaderless, UnderMinISR, ReassignmentWaits}
}

// lacks reports whether partition p has the kind of outage that l describes. image is the index of the plan image that
// p comes from.
func (w *outageTracker) lacks(l loss, image int, p *image.Partition) bool {
	switch l.kind {
	case Leaderless, NoCoordinator:
		return p.Leader == kafka.NoNode
	case ReassignmentWaits:
		_, isBlocked := w.unblock(image, p)
		return isBlocked
	}
	return lacksInSyncReplicas(w.minISR[image], l.Topic, p)
}

func lacksInSyncReplicas(minISR *brokerconfig.MinISR, topic string, p *image.Partition) bool {
	needed, _ := minISR.Needed(topic, p)
	return len(p.Isr) < needed
}

// end records that a partition's outage ends at the given plan step, if the plan caused the outage.
func (w *outageTracker) end(l loss, step int) {
	began, ok := w.open[l]
	if !ok {
		return
	}
	delete(w.open, l)
	s := outageKey{l.kind, began.step, step, began.means}
	if w.found[s] == nil {
		w.found[s] = &outage{means: began.means, isr: began.isr}
	}
	o := w.found[s]
	o.partitions = append(o.partitions, l.TopicPartition)
	o.join(&began.remedy)
}

func (w *outageTracker) outages() (list []Outage) {
	keys := sorting.Collect(maps.Keys(w.found), func(a, b outageKey) int {
		return cmp.Or(cmp.Compare(slices.Index(outageKinds, a.kind), slices.Index(outageKinds, b.kind)),
			cmp.Compare(a.from, b.from), cmp.Compare(a.until, b.until), cmp.Compare(a.means, b.means))
	})
	for _, s := range keys {
		o := w.found[s]
		sorting.Func(o.partitions, TopicPartition.compare)
		ends := s.until < len(w.plan.steps)
		one := Outage{
			Kind: s.kind, After: w.plan.steps[s.from].after, Partitions: len(o.partitions),
			First: o.partitions[:min(len(o.partitions), maxFirst)], Advice: o.advice(s.kind, ends),
		}
		if ends {
			one.Until = w.plan.steps[s.until].after
		}
		list = append(list, one)
	}
	return list
}
