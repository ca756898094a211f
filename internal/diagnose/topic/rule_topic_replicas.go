package topic

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/wording"
)

var _ = define(rule{
	Kind: "topicReplicasMissing", Place: rootcause.InCluster, Rank: 120,
	Needs: engine.Health, IsOutageEffect: true, Was: "lacked replicas{for}",
	Check: (*diagnosis).checkTopicReplicas,
	Manual: engine.Manual{
		Meaning: "A topic has under-replicated partitions. This is critical if one is offline or below `min.insync.replicas`.",
		Confirm: "`kafka-topics.sh --describe --topic TOPIC` shows the leaders and ISRs.",
		Fix: "The topic itself is rarely at fault. Fix the problem with the broker or the cluster that the finding " +
			"names.",
	},
})

func (d *diagnosis) checkTopicReplicas() {
	name := d.Subject.Name
	report := func(severity engine.Severity, numbers []int32, state, effect string) {
		if len(numbers) > 0 {
			affected := engine.Partitions{name: numbers}
			f := engine.Finding{Severity: severity, Partitions: affected}
			d.Add(f, wording.Diagnosis{
				Summary: engine.SomePartitions(affected) + " " + engine.IsOrAre(len(numbers)) + " " + state, Impact: effect,
				Remedy: engine.CheckMissingReplicas,
			})
		}
	}
	a := d.Availability.Of(d.Topics, name)
	report(engine.Critical, a.Offline, "offline", "Produce and fetch requests fail there.")
	report(engine.Critical, a.BelowMinISR, "below min.insync.replicas",
		"Producers with acks=all fail there, and consumers receive no new records (Kafka 3.7+).")
	if len(d.Findings) == 0 {
		report(engine.Warning, d.underReplicatedIn(name), "under-replicated", "The topic tolerates fewer broker failures.")
	}
}

func (d *diagnosis) underReplicatedIn(name string) (numbers []int32) {
	topic, exists := d.Topics.ByName(name)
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
