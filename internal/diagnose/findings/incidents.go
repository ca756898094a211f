package findings

import (
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/pipeline"
)

// UpdateIncidents diagnoses the cluster, its brokers and every group that the Checker's view is responsible for, and starts, continues or ends its
// incidents in the view. When it first sees a __consumer_offsets partition, it also adds the past incidents that the records
// show. visit, if not nil, is called with each group's diagnosis once the group's incidents reflect it. The diagnosis is valid
// only during that call.
func (c *Checker) UpdateIncidents(visit func(*pipeline.Group, *incident.Observation)) {
	c.rules.UpdateIncidents(visit)
}

// ObserveCluster is the part of UpdateIncidents that concerns the cluster and its brokers. It runs once per Checker, and returns the
// diagnoses of those that have or had a problem. isComplete is false if the metadata is not current, which hides most.
func (c *Checker) ObserveCluster() (all []incident.Observation, isComplete bool) {
	return c.rules.ObserveCluster()
}
