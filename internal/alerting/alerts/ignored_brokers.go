package alerts

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// isPlannedWork reports whether a finding of d concerns only brokers that brokers.rules ignores. The findings that it explains have no
// alerts of their own, so the same must hold for them. An unreachable cluster is never planned, because it hides every other failure.
func (o *Observation) isPlannedWork(d *incident.Observation, s *incident.Symptom, all []incident.Observation) bool {
	isWatched := func(id kafka.NodeID) bool { return !o.GroupRules().IgnoresBroker(id) }
	if s.Kind == string(cluster.ClusterUnreachable) || len(s.Brokers) == 0 || slices.ContainsFunc(s.Brokers, isWatched) {
		return false
	}
	for n := range all {
		for i := range all[n].Symptoms {
			effect := &all[n].Symptoms[i]
			isExplained := effect.ExplainedBy != nil && subject.FromAPI(&effect.ExplainedBy.Subject) == d.Subject && effect.ExplainedBy.Kind == s.Kind
			if isExplained && slices.ContainsFunc(effect.Brokers, isWatched) {
				return false
			}
		}
	}
	return s.Severity != string(diagnose.Critical) || !o.sharesPartitionWithFailure(s.Brokers, isWatched)
}

// effectNotice says why a group's problem has no alert, given the subject of the finding that explains it.
func (o *Observation) effectNotice(cause subject.ID) notice {
	effect := "it is an effect of the problem with " + cause.String()
	if o.plannedWork[cause] {
		return because(api.NotificationIgnored, effect+", and brokers.rules ignores that problem")
	}
	return because(api.NotificationHeld, effect+", which has its own alert")
}

// sharesPartitionWithFailure reports whether a partition lacks both one of some brokers and a broker that is watched. Its outage
// is attributed to the broker that is down, even if a replica that has fallen behind on another broker is what made it unavailable.
func (o *Observation) sharesPartitionWithFailure(brokers []kafka.NodeID, isWatched func(kafka.NodeID) bool) bool {
	for topic := range o.view.Image.Topics().All() {
		for _, p := range topic.Partitions() {
			isLacking := func(id kafka.NodeID) bool { return health.Lacks(p, id) }
			isUnplanned := func(id kafka.NodeID) bool { return isLacking(id) && isWatched(id) }
			if slices.ContainsFunc(brokers, isLacking) && slices.ContainsFunc(p.Replicas, isUnplanned) {
				return true
			}
		}
	}
	return false
}
