//go:build e2e && linux

package safety

import (
	"fmt"
	"slices"
)

// replicasLeft returns the number of replicas on registered brokers, for each partition of a topic.
func (tr *trial) replicasLeft(topic string) (counts []int) {
	for _, p := range tr.describe(topic) {
		counts = append(counts, len(without(p.Replicas, tr.unregistered)))
	}
	return counts
}

// riskOf says why an applied plan is risky by design, or returns "". Like harm, that is read from Kafka, and not from the verdict.
// before is the result of replicasLeft before the plan.
func (tr *trial) riskOf(p *plan, before []int) string {
	if p.isDeleted {
		return ""
	}
	if slices.Contains(voters, p.unregistered) {
		return "the quorum loses a voter"
	}
	reassignments, err := tr.admin.ListPartitionReassignments(tr.ctx(), map[string]map[int32]struct{}{p.topic.name: {0: {}, 1: {}}})
	tr.must(err)
	for _, r := range reassignments[p.topic.name] {
		if slices.Contains(r.Replicas, tr.down) {
			return "the reassignment waits for a broker that is down"
		}
	}
	for i, after := range tr.replicasLeft(p.topic.name) {
		switch {
		case i >= len(before):
		case after < before[i] && after < max(2, p.topic.minISR):
			return fmt.Sprintf("partition %d is left with %d of %d replicas", i, after, before[i])
		case after < before[i] && len(tr.partitions(p.topic.name)[i].ISR) == 1:
			return fmt.Sprintf("partition %d loses a replica, and has one in sync", i)
		case before[i] < p.topic.minISR && p.isCopied:
			return fmt.Sprintf("partition %d is below min.insync.replicas for as long as the copy takes", i)
		}
	}
	return ""
}
