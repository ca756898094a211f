package alerts

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/rebalance"
)

// mayRunInPods reports whether there is a reason to believe that a group's consumers run on Kubernetes: this instance does, a group
// rule names their workload, or a member of the last rebalance has a pod's name in an ID.
func (o *Observation) mayRunInPods(group string, labels map[string]string) bool {
	if o.IsOnKubernetes || podfacts.NamesWorkload(labels[podfacts.WorkloadLabel]) {
		return true
	}
	list := o.view.Rebalances(group)
	return len(list) > 0 && slices.ContainsFunc(list[0].Members, func(m rebalance.Member) bool {
		identity := m.Identity()
		return podfacts.HasPodName(identity.ClientID) || podfacts.HasPodName(identity.InstanceID)
	})
}
