package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

var reassignmentBlocked = define(rule{
	Kind: "reassignmentBlocked", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: 8,
	Needs: Health, Was: "had a blocked reassignment{for}",
	Check: (*diagnosis).checkReassignmentBlocked,
	Manual: manual{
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
	f := Finding{Severity: Warning}
	awaited := d.findAwaitedBrokers(&f)
	f.involveBrokers(awaited)
	target, start := "a broker that is down", "Start that broker"
	if len(awaited) > 0 {
		brokers := someNodes("broker", awaited)
		target, start = "unavailable "+brokers, "Start "+brokers
	}
	d.add(f, findingText{
		Summary: describePartitions(waiting, "is being reassigned to "+target, "are being reassigned to "+target),
		Remedy:  start + ", or cancel the reassignment.",
	})
}

// findAwaitedBrokers returns the sorted brokers that block a reassignment, and adds its topics to the finding.
func (d *diagnosis) findAwaitedBrokers(f *Finding) (awaited []kafka.NodeID) {
	if d.checker == nil { // see CheckState
		return nil
	}
	for p := range d.cluster.OutOfSync {
		for _, id := range p.AddingReplicas {
			if _, isRegistered := d.surroundings.image.Cluster().Broker(id); isRegistered && !d.cluster.isDown(id) {
				continue
			}
			f.involveTopic(p.Topic)
			if !slices.Contains(awaited, id) {
				awaited = append(awaited, id)
			}
		}
	}
	slices.Sort(awaited)
	return awaited
}
