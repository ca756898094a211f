package whatif

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
)

// Java's client remembers the leader epoch of each partition by the name of its topic. When the topic
// is made again, it forgets only those of the partitions that the new one has at first. A partition
// that is added later begins at epoch 0, and is taken for old news until its epoch has caught up
// (Metadata.updateLatestMetadata). No record tells which epochs a client remembers.

// deletedTopics are the names of the topics that the history saw go.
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

// remembers reports whether the leader of a classic group may have leader epochs of a former topic of that name.
func (w *walk) remembers(topic string) bool {
	return w.g.Type == groups.Classic && w.p.deleted()[topic] && !w.g.EachWatches() && w.p.partitions(topic, 0) > 0
}

// mayOverlook reports whether the leader may not see all partitions that a topic has after the plan.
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

// revealedBy is how many partitions a step may show to a leader that overlooks them now. It adds why.
func (w *walk) revealedBy(out *Prediction, number int) (n int) {
	step := &w.p.steps[number]
	for _, name := range w.topics() {
		if !w.remembers(name) || !step.touches(name) && !step.rolls {
			continue
		}
		if hidden := w.p.partitions(name, 0) - w.numAssigned(name); hidden > 0 {
			n += hidden
			out.Why = add(out.Why, fmt.Sprintf("nobody reads some partitions of %s, and its leader may see them when they get a new leader epoch", name))
		}
	}
	return n
}

// overlooked is a topic of which the leader may not see all partitions; empty if there is none.
func (w *walk) overlooked() string {
	topics := w.topics()
	if at := slices.IndexFunc(topics, w.mayOverlook); at >= 0 {
		return topics[at]
	}
	return ""
}
