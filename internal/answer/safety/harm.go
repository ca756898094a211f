package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/wording"
	"github.com/kraftside/kraftside/web/api"
	"github.com/kraftside/kraftside/whatif"
)

// This file judges the harm that package whatif has predicted.

func (f *Facts) outages() (all []check) {
	for i := range f.Outages {
		o := &f.Outages[i]
		text := OutageSummary(o, f.Examined, f.isComplete())
		switch o.Kind {
		case whatif.QuorumLost:
			all = append(all, unsafe(quorum, text, humanize.Escape(o.Advice)))
		case whatif.ReassignmentWaits:
			if o.Until == nil { // otherwise a restart only delays it
				all = append(all, unknown(disks, "the reassignment of "+humanize.Count(o.Partitions.Count, "partition")+
					" cannot finish, and its disk space cannot be checked, while a destination broker is down", humanize.Escape(o.Advice)))
			}
		case whatif.NoCoordinator, whatif.CoordinatorUnderMinISR:
			all = append(all, unsafe(availability, text, humanize.Escape(o.Advice)))
		default:
			all = append(all, unsafe(availability, text+affecting(&o.Partitions), humanize.Escape(o.Advice)))
		}
	}
	if f.Assumed != "" {
		all = append(all, unknown(availability, "the value of min.insync.replicas is not known, so kraftside is "+humanize.Escape(f.Assumed), ""))
	}
	if len(f.AssumedVoters) > 0 {
		all = append(all, unknown(quorum, "the quorum's majority depends on dedicated controllers, and kraftside cannot see whether they are running",
			"check them with kafka-metadata-quorum.sh describe --replication"))
	}
	return append(all, safe(availability, "no partition loses its leader, or falls below min.insync.replicas"))
}

// OutageSummary describes an outage. It counts the affected groups only if isComplete is true, which means that examined covers the
// whole cluster and is current.
func OutageSummary(o *api.Outage, examined []api.Examined, isComplete bool) string {
	facts := wording.PredictedOutage{Kind: string(o.Kind), Partitions: o.Partitions.Count, Until: o.Until}
	for _, p := range o.Partitions.First {
		facts.Listed = append(facts.Listed, p.Partition)
	}
	if isComplete {
		facts.Groups = make(map[int32]int)
		for _, e := range examined {
			facts.Groups[e.OffsetsPartition] = e.Groups
		}
	}
	return wording.OutageSummary(facts)
}

// affecting returns a sentence that follows another without a period, and names some partitions.
func affecting(p *api.PartitionCount) string {
	named, shown := make(map[string][]int32), 0
	for _, one := range p.First {
		if _, isNamed := named[one.Topic]; !isNamed && len(named) == maxNamed {
			break
		}
		named[one.Topic] = append(named[one.Topic], one.Partition)
		shown++
	}
	if more := p.Count - shown; more > 0 {
		return fmt.Sprintf(". This affects %s and %d more", humanize.Partitions(named), more)
	}
	return ". This affects " + humanize.Partitions(named)
}

// maxNamed limits the topics or groups that one result names.
const maxNamed = 3

// durability accepts a lower replication factor or fewer racks, which may be the purpose of the plan. Cluster.Check finds the losses that
// leave no redundancy.
func (f *Facts) durability() (all []check) {
	for i := range f.DurabilityLosses {
		if l := &f.DurabilityLosses[i]; l.Kind == whatif.ReplicasBelowMinISR {
			all = append(all, unsafe(redundancy, describeLoss(l), "keep more replicas, or first lower min.insync.replicas"))
		}
	}
	return all
}

func describeLoss(l *api.DurabilityLoss) string {
	return humanize.Escape(l.Summary) + affecting(&l.Partitions)
}

// Stopped returns a result for Facts.Checked if the plan stops a group's application.
func Stopped(p *api.Prediction) (_ api.SafetyCheck, isStopped bool) {
	switch {
	case p.Ends:
		advice := ""
		if p.Advice != nil {
			advice = humanize.Escape(*p.Advice)
		}
		return unsafe(applications, "in Kafka Streams group "+humanize.Name(p.Group)+", "+humanize.Escape(p.Why[0]), advice), true
	case slices.Contains(p.Why, wording.PlanPreviewNotUpgradable):
		return unsafe(applications, "group "+humanize.Name(p.Group)+" will lose its members: "+wording.PlanPreviewNotUpgradable,
			wording.PlanLeavePreview), true
	}
	return check{}, false
}
