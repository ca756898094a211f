package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// remedy is an action that prevents an outage if it is taken before the plan.
type remedy struct {
	means   means
	brokers []nodeID // for catchUp and startBroker
	isr     int      // for lowerMinISR: the smallest ISR size of any partition
}

type means int

const (
	catchUp            means = iota // bring brokers back into the ISR
	addReplica                      // add a replica on another broker
	lowerMinISR                     // lower min.insync.replicas
	startBroker                     // start the brokers that a reassignment is waiting for
	restoreLeader                   // bring a partition online, so that there is something to copy
	cancelReassignment              // cancel the reassignment in progress
)

// remedy returns the action that would prevent partition outage l, which begins in the plan image with the given index.
// before and after are the partition's states around the step that causes the outage.
func (w *outageTracker) remedy(l loss, image int, before, after *image.Partition) remedy {
	if l.kind == ReassignmentWaits {
		r, _ := w.unblock(image, after)
		return r
	}
	var behind []nodeID // out-of-sync replicas that could rejoin the ISR
	for _, id := range without(without(without(after.Replicas, after.AddingReplicas), before.Isr), after.Isr) {
		if _, registered := w.plan.images[image].Cluster().Broker(id); registered && !w.plan.failed[id] {
			behind = append(behind, id)
		}
	}
	r := remedy{means: addReplica, isr: len(after.Isr)}
	configured, _ := w.minISR[image].Of(l.Topic, after.Leader)
	needed, _ := w.minISR[image].Needed(l.Topic, after)
	refuses := l.kind == UnderMinISR || l.kind == CoordinatorUnderMinISR
	switch {
	case !refuses && len(behind) > 0, refuses && len(after.Isr)+len(behind) >= needed:
		r.means, r.brokers = catchUp, behind
	// Adding a replica would also raise the number of replicas that must be in sync.
	case refuses && (len(after.AddingReplicas) > 0 || configured > len(after.Replicas)):
		r.means = lowerMinISR
	}
	return r
}

// unblock returns what the reassignment of partition p needs, apart from the time to copy its new replicas. index identifies the plan
// image that p comes from.
func (w *outageTracker) unblock(index int, p *image.Partition) (_ remedy, isBlocked bool) {
	awaited := w.plan.awaited(changeOf(image.Topic{}, 0, p))
	down := slices.DeleteFunc(slices.Clone(awaited), func(id nodeID) bool {
		b, isRegistered := w.plan.images[index].Cluster().Broker(id)
		return isRegistered && !b.Fenced
	})
	switch lagging := without(awaited, p.AddingReplicas); {
	case len(awaited) == 0:
		return remedy{}, false
	case len(without(awaited, p.RemovingReplicas)) < len(awaited): // the controller waits for a replica that it is also removing
		return remedy{means: cancelReassignment}, true
	case len(down) > 0:
		return remedy{means: startBroker, brokers: down}, true
	case p.Leader == kafka.NoNode:
		return remedy{means: restoreLeader}, true
	case len(lagging) > 0:
		return remedy{means: catchUp, brokers: lagging}, true
	}
	return remedy{}, false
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
	case r.means == restoreLeader:
		return wording.OutageRestoreLeader
	case r.means == cancelReassignment:
		return wording.OutageCancelReassignment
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
