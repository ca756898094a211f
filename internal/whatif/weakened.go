package whatif

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// weakenings words the ways in which a setting can make a partition less durable, most severe first.
var weakenings = []struct {
	kind   DurabilityKind
	effect string
}{
	{ReplicasBelowMinISR, "will have fewer replicas than min.insync.replicas, so brokers before Kafka 3.7 reject writes with acks=all"},
	{NoSpare, "will need every replica for a write with acks=all, so any restart blocks those writes"},
	{ElectsUncleanly, "will accept an out-of-sync leader, which discards acknowledged messages"},
	{NeedsEveryRack, "will reject writes with acks=all while one of the racks is down"},
	{AcknowledgesOneCopy, "will acknowledge writes with a single copy while the followers are out of sync"},
}

// weakened returns the partitions that the plan's settings expose to a failure that they used to survive.
func (p *Plan) weakened(reported *brokerconfig.Told) (list []DurabilityLoss) {
	topics := p.Reconfigured()
	if topics == nil {
		return nil
	}
	before, after := NewProber(p.Start(), reported), NewProber(p.End(), reported)
	found := make(map[DurabilityKind][]TopicPartition)
	var old image.Partition
	for _, topic := range topics {
		name := topic.Name()
		oldTopic, _ := p.Start().Topics().ByName(name)
		for number, partition := range topic.Partitions() {
			if !oldTopic.Partition(number, &old) {
				continue
			}
			replicas := TargetReplicas(partition)
			was, is := before.Probe(oldTopic, TargetReplicas(&old)), after.Probe(topic, replicas)
			oldMinISR, _ := before.minISR.Of(name, old.Leader)
			minISR, _ := after.minISR.Of(name, partition.Leader)
			note := func(kind DurabilityKind, applies bool) {
				if applies {
					found[kind] = append(found[kind], TopicPartition{name, number})
				}
			}
			note(ReplicasBelowMinISR, minISR > max(oldMinISR, len(replicas)) && enforcement(p.End(), replicas) != wording.MinISRCapped)
			note(NoSpare, is.Has(NoSpareReplica) && was.Worst() > NoSpareReplica)
			note(ElectsUncleanly, is.Has(UncleanElections) && !before.isUnclean)
			note(NeedsEveryRack, is.Worst() == RackMajority && was.Worst() > RackMajority)
			note(AcknowledgesOneCopy, is.Has(SingleCopyWrites) && !was.Has(SingleCopyWrites))
		}
	}
	for _, w := range weakenings {
		if names := found[w.kind]; names != nil {
			list = append(list, DurabilityLoss{
				Kind: w.kind, Partitions: len(names), First: names[:min(len(names), maxFirst)],
				Summary: humanize.Count(len(names), "partition") + " " + w.effect,
			})
		}
	}
	return list
}
