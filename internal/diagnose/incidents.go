package diagnose

import (
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/pipeline"
)

// UpdateIncidents diagnoses the cluster, its brokers and every group that the Checker's view is responsible for, and starts, continues or
// ends their incidents in the view. When it first sees a log, it also adds the past incidents that the records show. visit, if not nil, is
// called with each group's diagnosis once the group's incidents reflect it. The diagnosis is valid only during that call.
func (c *Checker) UpdateIncidents(visit func(*pipeline.Group, *incident.Observation)) {
	v, current := c.shared.View, make(map[int32]bool)
	for i := range v.Partitions {
		p := &v.Partitions[i]
		current[p.Partition] = p.Answers && c.shared.Freshness.IsCurrent(p.Partition)
	}
	_, current[incident.NoPartition] = c.ObserveCluster()
	wasCurrent := v.Incidents.Watch(current)
	if current[incident.NoPartition] && !wasCurrent[incident.NoPartition] {
		cluster.ReconstructOutages(c.shared)
	}
	c.groups.UpdateIncidents(current, wasCurrent, visit)
}

// ObserveCluster starts, continues and ends the incidents of the cluster, its brokers and its topics, once per Checker. It returns the diagnoses
// of those that have or had a problem. isComplete is false if the metadata is not current: the diagnoses then have only the
// findings that rest on probes, and end no incident.
//
// Every sidecar has the whole metadata, so each keeps its own record of these incidents, and they outlive any one sidecar.
func (c *Checker) ObserveCluster() (all []incident.Observation, isComplete bool) {
	if c.state() == nil {
		return nil, false
	}
	diagnosed, log := c.diagnoseInfrastructure(), c.shared.View.Incidents
	isComplete = !c.shared.OutdatedMetadata
	if diagnosed.observations != nil {
		return diagnosed.observations, isComplete
	}
	c.addVictims()
	all, unsettled := []incident.Observation{}, log.Unsettled()
	for _, r := range diagnosed.results {
		if len(r.Findings) > 0 || unsettled[r.Subject] {
			all = append(all, r.Observe())
		}
		delete(unsettled, r.Subject)
	}
	for id := range unsettled {
		_, isTopic := c.shared.Topics.ByName(id.Name)
		switch {
		case id.IsGroup() || !isComplete:
		case id.Kind == subject.Topic && isTopic:
			all = append(all, diagnosed.topics.Check(id.Name).Observe())
		default:
			all = append(all, incident.Observation{Subject: id, Partition: incident.NoPartition, At: c.shared.Now, Outcome: incident.Deleted})
		}
	}
	for i := range all {
		log.Observe(&all[i])
	}
	diagnosed.observations = all
	return all, isComplete
}
