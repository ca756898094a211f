package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "underMinIsr", Place: inCluster, Rank: 30, Problem: engine.ProgressProblem,
	Needs: engine.State | engine.Metadata, IsOutageEffect: true,
	Was:   "had partitions below min.insync.replicas{for}",
	Check: (*diagnosis).checkUnderMinISR,
	Manual: engine.Manual{
		Stage:   engine.Availability,
		Meaning: "The group may receive no new messages from a partition, because too few replicas are in sync.",
		Evidence: "A partition that the group consumes has fewer in-sync replicas than `min.insync.replicas`. Since " +
			"Kafka 3.7, the partition's high watermark does not advance in that state.",
		Confirm: "`kafka-topics.sh --describe --under-min-isr-partitions` lists the partition.",
		Fix:     "Bring the missing replicas back into the ISR.",
	},
})

func (d *diagnosis) checkUnderMinISR() {
	u := d.unavailable()
	if u.belowMinISR != nil {
		d.add(engine.Finding{Severity: d.ifActive(engine.Warning), Partitions: u.belowMinISR.Sorted()}, describeUnderMinISR(d.ID, u.belowMinISR))
	}
	if u.minISRUnknown {
		d.NotChecked("min.insync.replicas", "no broker has reported its value")
	}
}

// describeUnderMinISR describes consumed partitions that are below min.insync.replicas. Before Kafka 3.7
// (KAFKA-15583), consumers still receive the messages that are produced with acks=0 or acks=1.
func describeUnderMinISR(group string, partitions map[string][]int32) findingText {
	return findingText{
		Summary: humanize.Name(group) + " may receive no new messages from " + engine.SomePartitions(partitions) +
			", because too few replicas are in sync",
		Evidence: "Since Kafka 3.7, the high watermark does not advance while the ISR is smaller than min.insync.replicas.",
		Remedy:   "Bring the missing replicas back into the ISR.",
	}
}
