package brokerconfig

import (
	"strings"

	"github.com/kraftside/kraftside/image"
)

// AutoLeaderRebalance is the configuration that LeadersReturn needs to be told.
const AutoLeaderRebalance = "auto.leader.rebalance.enable"

// LeadersReturn reports whether the controller has preferred replicas lead again by itself. That
// stands in its own file, for which it is not asked. It is taken to be switched off there if it is
// in the files of all brokers.
func (t *Told) LeadersReturn(cluster *image.ClusterImage) bool {
	for b := range cluster.Brokers() {
		if told := t.Of(b.ID, AutoLeaderRebalance); len(told) == 0 || !strings.EqualFold(strings.TrimSpace(told[0].Value), "false") {
			return true
		}
	}
	return false
}
