package brokerconfig

import (
	"strings"

	"github.com/kraftside/kraftside/image"
)

// AutoLeaderRebalance is the broker setting that LeadersReturn depends on.
const AutoLeaderRebalance = "auto.leader.rebalance.enable"

// LeadersReturn reports whether the controller automatically re-elects preferred leaders. The setting is in the
// controller's static configuration, which is not queried, so the setting is assumed to be disabled on the controller
// if it is disabled on all brokers.
func (t *Told) LeadersReturn(cluster *image.ClusterImage) bool {
	for b := range cluster.Brokers() {
		if reported := t.Of(b.ID, AutoLeaderRebalance); len(reported) == 0 ||
			!strings.EqualFold(strings.TrimSpace(reported[0].Value), "false") {
			return true
		}
	}
	return false
}
