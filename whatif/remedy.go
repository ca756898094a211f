package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/wording"
)

// remedy is an action that prevents an outage if it is taken before the plan.
type remedy struct {
	means   means
	brokers []nodeID // for catchUp and startBroker
	isr     int      // for lowerMinISR: the smallest ISR size of any partition
}

type means int

const (
	catchUp     means = iota // bring brokers back into the ISR
	addReplica               // add a replica on another broker
	lowerMinISR              // lower min.insync.replicas
	startBroker              // start the brokers that a reassignment is waiting for
)

// remedy returns the action that would prevent partition outage l, which begins in the plan image with the given index.
// before and after are the partition's states around the step that causes the outage.
func (w *outageTracker) remedy(l loss, image int, before, after *image.Partition) remedy {
	var behind []nodeID // out-of-sync replicas that could rejoin the ISR
	for _, id := range without(without(without(after.Replicas, after.AddingReplicas), before.Isr), after.Isr) {
		if _, registered := w.plan.images[image].Cluster().Broker(id); registered {
			behind = append(behind, id)
		}
	}
	r := remedy{means: addReplica, isr: len(after.Isr)}
	configured, _ := w.minISR.Of(l.Topic, after.Leader)
	needed, _ := w.minISR.Needed(l.Topic, after)
	refuses := l.kind == UnderMinISR || l.kind == CoordinatorUnderMinISR
	switch {
	case l.kind == ReassignmentWaits:
		r.means, r.brokers = startBroker, w.awaited(image, after)
	case !refuses && len(behind) > 0, refuses && len(after.Isr)+len(behind) >= needed:
		r.means, r.brokers = catchUp, behind
	// Adding a replica would also raise the number of replicas that must be in sync.
	case refuses && (len(after.AddingReplicas) > 0 || configured > len(after.Replicas)):
		r.means = lowerMinISR
	}
	return r
}

// join merges the remedy for another partition of the same outage into r.
func (r *remedy) join(other *remedy) {
	r.isr = min(r.isr, other.isr)
	for _, id := range other.brokers {
		if i, has := slices.BinarySearch(r.brokers, id); !has {
			r.brokers = slices.Insert(r.brokers, i, id)
		}
	}
}

func (r *remedy) advice(kind OutageKind, ends bool) string {
	minISR := max(r.isr, 1)
	switch {
	case r.means == catchUp:
		return wording.OutageCatchUp(r.brokers)
	case r.means == startBroker:
		return wording.OutageStartBrokers(r.brokers)
	case r.means == lowerMinISR:
		return wording.OutageLowerMinISR(minISR, ends)
	case kind == UnderMinISR, kind == CoordinatorUnderMinISR:
		return wording.OutageAddReplicaOrLowerMinISR(minISR)
	}
	return wording.OutageAddReplica
}

// instead returns advice on how to keep a Kafka Streams application running despite topic mismatch m, which occurs in
// the plan image with the given index.
func (w *walk) instead(m *mismatch, image int) string {
	switch {
	case m.gone:
		return wording.PlanKeepSource(m.topic)
	case w.p.partitions(m.topic, image) != w.p.partitions(m.topic, 0):
		return wording.PlanKeepInternalTopic(m.topic)
	}
	return wording.PlanResetApplication(w.topology() != nil)
}
