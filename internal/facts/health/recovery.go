package health

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// recovery returns the brokers to start to bring offline partition p back online: any one of anyOf if it shut down
// cleanly, or all of afterCrash otherwise. A broker reveals how it stopped only when it registers again.
//
// It follows the election rules of PartitionChangeBuilder in Kafka 4.4.0:
//   - The controller elects an ISR member or, if the ISR is empty, an ELR member (isValidNewLeader).
//   - A broker that registers after an unclean shutdown leaves the ELR (maybePopulateTargetElr).
//   - Once the ELR is empty, the controller elects the last known leader, which it keeps as the only entry of
//     LastKnownElr (canElectLastKnownLeader). That election is unclean, but needs no configuration.
//   - Without KIP-966, the last in-sync replica stays in the ISR, however it stopped.
func (w *walk) recovery(p *image.Partition) (anyOf, afterCrash []kafka.NodeID) {
	diskFailed := func(id kafka.NodeID) bool {
		b, at := w.brokers[id], slices.Index(p.Replicas, id)
		return b != nil && at >= 0 && at < len(p.Directories) && b.HasLost(p.Directories[at])
	}
	anyOf = slices.DeleteFunc(slices.Concat(p.Elr, p.Isr), diskFailed)
	if len(p.Isr) > 0 {
		return anyOf, anyOf
	}
	needed := slices.Concat(p.Elr, p.LastKnownElr)
	if len(p.LastKnownElr) != 1 || slices.ContainsFunc(needed, diskFailed) {
		return anyOf, nil
	}
	slices.Sort(needed)
	return anyOf, slices.DeleteFunc(slices.Compact(needed), func(id kafka.NodeID) bool { return runs(w.brokers[id]) })
}
