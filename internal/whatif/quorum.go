package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// metadataPartition is the partition that the controller quorum replicates.
var metadataPartition = TopicPartition{Topic: kafka.MetadataTopic}

// QuorumOutages returns an outage for each step that stops a combined node whose vote the controller quorum needs. q is
// the quorum before the plan. assumedUp lists the voters of unknown state on which the majority depends at some step.
func (p *Plan) QuorumOutages(q health.Quorum) (list []Outage, assumedUp []nodeID) {
	open := make(map[nodeID]int) // index in list, by stopped broker
	for number := range p.steps {
		next, after := q.After(p.images[number+1].Cluster()), p.steps[number].after
		for _, id := range next.In(health.VoterUp) {
			if i, ok := open[id]; ok {
				list[i].Until = after
				delete(open, id)
			}
		}
		for _, id := range next.In(health.VoterBrokerDown) {
			switch lost, unknown := q.Needs(id); {
			case lost:
				open[id] = len(list)
				list = append(list, Outage{
					Kind: QuorumLost, After: after, Partitions: 1, First: []TopicPartition{metadataPartition},
					Advice: quorumAdvice(q),
				})
			case unknown:
				assumedUp = q.In(health.VoterUnknown)
			}
		}
		q = next
	}
	return list, assumedUp
}

// quorumAdvice says how to make q tolerate the loss of one more voter.
func quorumAdvice(q health.Quorum) string {
	if !q.Survives(1) {
		return wording.OutageAddVoters
	}
	if lagging := slices.Concat(q.In(health.VoterNotFetching), q.In(health.VoterBehind)); len(lagging) > 0 {
		return wording.OutageAwaitVoters(lagging)
	}
	return wording.OutageStartVoters(q.In(health.VoterBrokerDown))
}
