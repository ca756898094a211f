package diagnose

import (
	"github.com/kraftside/kraftside/internal/facts/subject"
)

var _ = define(rule{
	Kind: "topicReplicasMissing", About: subject.Topic, Stage: Infrastructure, Place: inCluster, Rank: 9,
	Needs: Health, Overlaps: Cluster, Was: "lacked replicas{for}",
	Check: (*diagnosis).checkTopicReplicas,
	Manual: manual{
		Meaning: "A topic has under-replicated partitions. This is critical if one is offline or below `min.insync.replicas`.",
		Confirm: "`kafka-topics.sh --describe --topic TOPIC` shows the leaders and ISRs.",
		Fix: "The topic itself is rarely at fault. Fix the problem with the broker or the cluster that the finding " +
			"names.",
	},
})

func (d *diagnosis) checkTopicReplicas() {
	name := d.subject.Name
	report := func(severity Severity, numbers []int32, state, effect string) {
		if len(numbers) > 0 {
			affected := partitions{name: numbers}
			f := Finding{Severity: severity, Partitions: affected}
			d.add(f, findingText{
				Summary: somePartitions(affected) + " " + isOrAre(len(numbers)) + " " + state, Impact: effect, Remedy: checkMissingReplicas,
			})
		}
	}
	a := d.availability.of(d.topics, name)
	report(Critical, a.offline, "offline", "Produce and fetch requests fail there.")
	report(Critical, a.belowMinISR, "below min.insync.replicas",
		"Producers with acks=all fail there, and consumers receive no new records (Kafka 3.7+).")
	if len(d.Findings) == 0 {
		report(Warning, d.underReplicatedIn(name), "under-replicated", "The topic tolerates fewer broker failures.")
	}
}

func (d *diagnosis) underReplicatedIn(name string) (numbers []int32) {
	topic, exists := d.topics.ByName(name)
	if !exists {
		return nil
	}
	for number, p := range topic.Partitions() {
		if len(p.Isr) < len(p.Replicas)-len(p.AddingReplicas) {
			numbers = append(numbers, number)
		}
	}
	return numbers
}
