package whatif

import (
	"github.com/kraftside/kraftside/internal/protocol/clients"
)

// libraries returns the client libraries that the members of a classic group may use.
func (w *walk) libraries() clients.Set {
	if w.candidates == 0 {
		w.candidates = w.g.Clients(w.g.Members...).Identify()
	}
	return w.candidates
}

// everyMemberWatches reports whether the group is a classic group in which any member may rejoin when its topics change.
// Java clients are the most common, so a group that may use them is assumed to do so.
func (w *walk) everyMemberWatches() bool {
	return w.g.Classic != nil && w.libraries().Any(clients.EveryMemberWatches) && !w.libraries().MayBe(clients.Java)
}

// featureToNotice returns the feature that a client needs in order to rejoin because of the plan's net effect on a
// topic.
func (w *walk) featureToNotice(topic string) clients.Feature {
	switch before, after := w.p.partitions(topic, 0), w.p.partitions(topic, len(w.p.steps)); {
	case before == after:
		return clients.RejoinsOnRacks
	case before == 0:
		return clients.RejoinsOnCreation
	case before < after:
		return clients.RejoinsOnGrowth
	}
	return clients.RejoinsOnDeletion
}
