package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// The Java client caches each partition's leader epoch by topic name. When a topic is re-created, the client resets the
// epochs only of the partitions that the new topic starts with. A partition added later starts at epoch 0, and its
// metadata is ignored as stale until the epoch catches up (Metadata.updateLatestMetadata). No record shows which epochs
// a client has cached.

// deletedTopics returns the names of the topics that were deleted or re-created within the retained metadata history.
func (c Cluster) deletedTopics() map[string]bool {
	if c.History == nil {
		return nil
	}
	names := make(map[string]bool)
	for e := range c.History {
		for i := range e.Changes {
			if change := &e.Changes[i]; change.Kind == delta.TopicDeleted || change.Kind == delta.TopicRecreated {
				names[change.Topic] = true
			}
		}
	}
	return names
}

// remembers reports whether a classic group's leader may have cached partition leader epochs from a deleted topic that
// had the same name as the given topic.
func (w *walk) remembers(topic string) bool {
	return w.g.Type == groups.Classic && w.p.deleted()[topic] && w.libraries().MayBe(clients.Java) &&
		w.p.partitions(topic, 0) > 0
}

// mayOverlook reports whether a classic group's leader may miss some of the partitions that a re-created topic has
// after the plan.
func (w *walk) mayOverlook(topic string) bool {
	return w.remembers(topic) && w.numAssigned(topic) < w.p.partitions(topic, len(w.p.steps))
}

func (w *walk) numAssigned(topic string) (n int) {
	for _, m := range w.g.Members {
		for _, t := range m.Assigned {
			if t.Topic == topic {
				n += len(t.Partitions)
			}
		}
	}
	return n
}

// revealedBy returns the number of partitions of re-created topics that the group leader is currently unaware of and
// may discover because of the given plan step. It adds the reason to out.
func (w *walk) revealedBy(out *Prediction, stepIndex int) (n int) {
	step := &w.p.steps[stepIndex]
	for _, name := range w.topics() {
		if !w.remembers(name) || !step.touches(name) && !step.rolls {
			continue
		}
		if hidden := w.p.partitions(name, 0) - w.numAssigned(name); hidden > 0 {
			n += hidden
			out.Why = add(out.Why, wording.PlanOverlookedPartitions(name))
		}
	}
	return n
}

// overlooked returns a re-created topic that the group subscribes to and whose partitions the group leader may not all
// discover after the plan. It returns "" if there is no such topic. See mayOverlook.
func (w *walk) overlooked() string {
	topics := w.topics()
	if at := slices.IndexFunc(topics, w.mayOverlook); at >= 0 {
		return topics[at]
	}
	return ""
}
