package cluster

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

var reassignmentBlocked = defineForCluster(rule{
	Kind: "reassignmentBlocked", Place: rootcause.InCluster, Rank: 110,
	Needs: engine.Health, Was: "had a blocked reassignment{for}",
	Check: (*diagnosis).checkReassignmentBlocked,
	Manual: engine.Manual{
		Meaning: "A reassignment waits for a broker that is down or unregistered.",
		Confirm: "`kafka-reassign-partitions.sh --list` shows the new replicas.",
		Fix:     "Start that broker, or cancel the reassignment.",
	},
})

func (d *diagnosis) checkReassignmentBlocked() {
	waiting := &d.cluster.Waiting
	if waiting.Count == 0 {
		return
	}
	f := engine.Finding{Severity: engine.Warning}
	awaited := d.findAwaitedBrokers(&f)
	f.InvolveBrokers(awaited)
	target, start := "a broker that is down", "Start that broker"
	if len(awaited) > 0 {
		brokers := engine.SomeNodes("broker", awaited)
		target, start = "unavailable "+brokers, "Start "+brokers
	}
	d.Add(f, wording.Diagnosis{
		Summary: describePartitions(waiting, "is being reassigned to "+target, "are being reassigned to "+target),
		Remedy:  start + ", or cancel the reassignment.",
	})
}

// findAwaitedBrokers returns the sorted brokers that block a reassignment, and adds its topics to the finding.
func (d *diagnosis) findAwaitedBrokers(f *engine.Finding) (awaited []kafka.NodeID) {
	for p := range d.cluster.OutOfSync {
		for _, id := range p.AddingReplicas {
			if _, isRegistered := d.Image.Cluster().Broker(id); isRegistered && !d.cluster.isDown(id) {
				continue
			}
			f.InvolveTopic(p.Topic)
			if !slices.Contains(awaited, id) {
				awaited = append(awaited, id)
			}
		}
	}
	slices.Sort(awaited)
	return awaited
}
