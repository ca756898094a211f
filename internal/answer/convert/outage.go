package convert

import (
	"slices"

	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Harm returns the outages and durability losses that p would cause if applied to v's image.
func Harm(v *pipeline.View, p *whatif.Plan) api.Harm {
	ofQuorum, assumedVoters := p.QuorumOutages(QuorumOf(v))
	ofPartitions, assumed := p.Outages(v.BrokerConfigs)
	h := api.Harm{Outages: whatif.OutagesToAPI(slices.Concat(ofQuorum, ofPartitions)), AssumedVoters: assumedVoters}
	losses, assumedForLosses := p.DurabilityLosses(v.BrokerConfigs)
	for _, l := range losses {
		h.DurabilityLosses = append(h.DurabilityLosses, api.DurabilityLoss{Kind: string(l.Kind), Partitions: whatif.PlannedCount(l.Partitions, l.First), Summary: l.Summary})
	}
	if assumed || assumedForLosses {
		h.Assumed = assumedMinISR(v)
	}
	return h
}
