package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// These rules report the partitions of the whole cluster. They lead only if no finding about a broker accounts for them.

var offlinePartitions = defineForCluster(rule{
	Kind: "offlinePartitions", Place: rootcause.InCluster, Rank: 70, LacksCause: true,
	Needs: engine.Health, Was: "had offline partitions{for}",
	Check: (*diagnosis).checkOfflinePartitions,
	Manual: engine.Manual{
		Meaning: "Partitions have no leader.",
		Confirm: "`kafka-topics.sh --describe --unavailable-partitions` lists them.",
		Fix:     "Bring an in-sync replica back. An unclean leader election can lose records.",
	},
})

var underMinISRPartitions = defineForCluster(rule{
	Kind: "underMinIsrPartitions", Place: rootcause.InCluster, Rank: 80, LacksCause: true,
	Needs: engine.Health, Was: "had partitions below min.insync.replicas{for}",
	Check: (*diagnosis).checkUnderMinISRPartitions,
	Manual: engine.Manual{
		Meaning: "Partitions have fewer in-sync replicas than `min.insync.replicas`, so they reject writes with " +
			"`acks=all`.",
		Evidence: "The ISR is smaller than the setting. If kraftside cannot read the setting, the evidence is that only one of " +
			"three or more replicas is in sync.",
		Confirm: "`kafka-topics.sh --describe --under-min-isr-partitions` lists them.",
		Fix:     "Check the brokers that are missing from the ISR.",
	},
})

// catchUpTime is how long partitions may be under-replicated while all brokers are up, as they are after any restart.
const catchUpTime = 15 * minute

var underReplicated = defineForCluster(rule{
	Kind: "underReplicated", Place: rootcause.InCluster, Rank: 90, LacksCause: true,
	Needs: engine.Health, Alert: engine.Alerting{IsAlwaysSent: true, After: catchUpTime}, Was: "had under-replicated partitions{for}",
	Check: (*diagnosis).checkUnderReplicated,
	Manual: engine.Manual{
		Meaning: "Replicas are out of sync. That is normal for a while after a restart, so a notification is sent " +
			"only after 15 min.",
		Confirm: "`kafka-topics.sh --describe --under-replicated-partitions` lists them.",
		Fix:     "Check the brokers that are missing from the ISR.",
	},
})

func (d *diagnosis) checkOfflinePartitions() {
	all := d.cluster.allPartitions()
	if all.Leaderless.Count == 0 {
		return
	}
	f := engine.Finding{Severity: engine.Critical, Clause: describeWorst(&all),
		Reach: engine.Reach{Partition: isOffline, Finding: isOfKind("underMinIsrPartitions", "underReplicated")}}
	lastResort := "Bring back the replica with the newest records, which kafka-dump-log.sh shows. An unclean leader election loses " +
		"the records that the new leader lacks."
	d.Add(f, wording.Diagnosis{Summary: f.Clause, Impact: describeEffects(&all), Remedy: cmp.Or(describeRecovery(&all), lastResort)})
}

func (d *diagnosis) checkUnderMinISRPartitions() {
	all := d.cluster.allPartitions()
	if all.UnderMinISR.Count == 0 {
		d.checkLastReplicas()
	}
	if all.UnderMinISR.Count == all.Leaderless.Count {
		return
	}
	f := engine.Finding{Severity: engine.Critical,
		Clause: describePartitions(&all.UnderMinISR, "is below min.insync.replicas", "are below min.insync.replicas"),
		Reach:  engine.Reach{Partition: d.isBelowMinISR, Finding: isOfKind("underReplicated")}}
	text := wording.Diagnosis{Summary: f.Clause, Impact: describeEffects(&all), Evidence: d.describeTie(), Remedy: d.adviseOnMissingReplicas()}
	awaited := filterReplicas(d.replicas().adding, func(one replica) bool { return one.isBelowMinISR })
	if all.UnderReplicated.Count == 0 && len(awaited) > 0 {
		text.Evidence = "A reassignment is adding replicas to " + engine.SomeNodes("broker", followersOf(awaited)) +
			", which already count toward the minimum."
		text.Remedy = engine.JoinSentences("Cancel the reassignment, or raise its throttle if it has one.", warnOfRestart(awaited))
	}
	d.Add(f, text)
}

// checkLastReplicas reports a likely outage if the brokers do not reveal min.insync.replicas. Kafka's default of 1 would hide it, and
// most clusters with three replicas require two. No rolling restart leaves such a partition with only its leader.
func (d *diagnosis) checkLastReplicas() {
	if d.View.Untold == nil || !d.cluster.AssumedMinISR || d.cluster.UnderReplicated.Count == 0 {
		return
	}
	isLast := func(topic string, p *image.Partition) bool {
		if len(p.Isr) != 1 || len(p.Replicas)-len(p.AddingReplicas) < 3 {
			return false
		}
		_, isKnown := d.Availability.MinISR.Needed(topic, p)
		return !isKnown
	}
	count := 0
	for topic := range d.Topics.All() {
		for _, p := range topic.Partitions() {
			if isLast(topic.Name(), p) {
				count++
			}
		}
	}
	if count == 0 {
		return
	}
	f := engine.Finding{Severity: engine.Critical, Confidence: rebalance.Likely, NumPartitions: count,
		Clause: "only one replica is in sync in " + humanize.Count(count, "partition"),
		Reach:  engine.Reach{Partition: isLast, Finding: isOfKind("underReplicated")}}
	d.Add(f, wording.Diagnosis{
		Summary: engine.Capitalized(f.Clause), Impact: "Writes with acks=all probably fail there.",
		Evidence: "kraftside cannot read min.insync.replicas, which is usually 2.", Remedy: d.adviseOnMissingReplicas(),
	})
}

func (d *diagnosis) checkUnderReplicated() {
	if d.cluster.UnderReplicated.Count == 0 {
		return
	}
	f := engine.Finding{Severity: engine.Warning,
		Clause: describePartitions(&d.cluster.UnderReplicated, "is under-replicated", "are under-replicated")}
	d.Add(f, wording.Diagnosis{
		Summary: f.Clause, Impact: "Such partitions tolerate fewer broker failures.",
		Evidence: d.describeTie(), Remedy: d.adviseOnMissingReplicas(),
	})
}

// describeTie names the leader and the follower that fit the troubled partitions equally well, or returns "".
func (d *diagnosis) describeTie() string {
	link, isTie := d.replicas().tie()
	if !isTie {
		return ""
	}
	return fmt.Sprintf("Broker %d is out of sync only in partitions that broker %d leads, so either may be at fault.", link.Follower, link.Leader)
}

func (d *diagnosis) adviseOnMissingReplicas() string {
	link, isTie := d.replicas().tie()
	if !isTie {
		return engine.JoinSentences(engine.CheckMissingReplicas, checkBeforeRestart)
	}
	check := fmt.Sprintf("Check broker %d's log for errors in fetching from broker %d, and the network between them.", link.Follower, link.Leader)
	return engine.JoinSentences(check, checkBeforeRestart)
}

func isOffline(_ string, p *image.Partition) bool { return p.Leader == kafka.NoNode }

func (d *diagnosis) isBelowMinISR(topic string, p *image.Partition) bool {
	needed, _ := d.Availability.MinISR.Needed(topic, p)
	return len(p.Isr) < needed
}

func isOfKind(kinds ...engine.Kind) func(*engine.Finding) bool {
	return func(f *engine.Finding) bool { return slices.Contains(kinds, f.Kind) }
}
