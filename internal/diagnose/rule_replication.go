package diagnose

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

// These rules report the partitions of the whole cluster. They lead only if no finding about a broker accounts for them.

var offlinePartitions = define(rule{
	Kind: "offlinePartitions", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: 4,
	Needs: Health, Alert: Alerting{Kind: "partitionsOffline"}, Was: "had offline partitions{for}",
	Check: (*diagnosis).checkOfflinePartitions,
	Manual: manual{
		Meaning: "Partitions have no leader. The notification has the kind `partitionsOffline`.",
		Confirm: "`kafka-topics.sh --describe --unavailable-partitions` lists them.",
		Fix:     "Bring an in-sync replica back. An unclean leader election can lose records.",
	},
})

var underMinISRPartitions = define(rule{
	Kind: "underMinIsrPartitions", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: 5,
	Needs: Health, Alert: Alerting{Kind: "underMinIsr"}, Was: "had partitions below min.insync.replicas{for}",
	Check: (*diagnosis).checkUnderMinISRPartitions,
	Manual: manual{
		Meaning: "Partitions have fewer in-sync replicas than `min.insync.replicas`, so they reject writes with " +
			"`acks=all`. The notification has the kind `underMinIsr`.",
		Confirm: "`kafka-topics.sh --describe --under-min-isr-partitions` lists them.",
		Fix:     "Check the brokers that are missing from the ISR.",
	},
})

// catchUpTime is how long partitions may be under-replicated while all brokers are up, as they are after any restart.
const catchUpTime = 15 * minute

var underReplicated = define(rule{
	Kind: "underReplicated", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: 6,
	Needs: Health, Alert: Alerting{IsAlwaysSent: true, After: catchUpTime}, Was: "had under-replicated partitions{for}",
	Check: (*diagnosis).checkUnderReplicated,
	Manual: manual{
		Meaning: "Replicas are out of sync. That is normal for a while after a restart, so a notification is sent " +
			"only after 15 min.",
		Confirm: "`kafka-topics.sh --describe --under-replicated-partitions` lists them.",
		Fix:     "Check the brokers that are missing from the ISR.",
	},
})

const checkMissingReplicas = "Check the logs, disks and network of the brokers that are missing from the ISR."

func (d *diagnosis) checkOfflinePartitions() {
	all := d.cluster.allPartitions()
	if all.Leaderless.Count == 0 {
		return
	}
	f := Finding{Severity: Critical, clause: describeWorst(&all)}
	f.reach = reach{partition: isOffline, finding: isOfKind("underMinIsrPartitions", "underReplicated")}
	lastResort := "Bring back the replica with the newest records, which kafka-dump-log.sh shows. An unclean leader election loses " +
		"the records that the new leader lacks."
	d.add(f, findingText{Summary: f.clause, Impact: describeEffects(&all), Remedy: cmp.Or(describeRecovery(&all), lastResort)})
}

func (d *diagnosis) checkUnderMinISRPartitions() {
	all := d.cluster.allPartitions()
	if all.UnderMinISR.Count == all.Leaderless.Count {
		return
	}
	f := Finding{Severity: Critical}
	f.clause = describePartitions(&all.UnderMinISR, "is below min.insync.replicas", "are below min.insync.replicas")
	f.reach = reach{partition: d.isBelowMinISR, finding: isOfKind("underReplicated")}
	text := findingText{Summary: f.clause, Impact: describeEffects(&all), Evidence: d.describeTie(), Remedy: d.adviseOnMissingReplicas()}
	awaited := filterReplicas(d.replicas().adding, func(one replica) bool { return one.isBelowMinISR })
	if all.UnderReplicated.Count == 0 && len(awaited) > 0 {
		text.Evidence = "A reassignment is adding replicas to " + someNodes("broker", followersOf(awaited)) + ", which already count toward the minimum."
		text.Remedy = joinSentences("Cancel the reassignment, or raise its throttle if it has one.", warnOfRestart(awaited))
	}
	d.add(f, text)
}

func (d *diagnosis) checkUnderReplicated() {
	if d.cluster.UnderReplicated.Count == 0 {
		return
	}
	f := Finding{Severity: Warning}
	f.clause = describePartitions(&d.cluster.UnderReplicated, "is under-replicated", "are under-replicated")
	d.add(f, findingText{
		Summary: f.clause, Impact: "Such partitions tolerate fewer broker failures.",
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
		return joinSentences(checkMissingReplicas, checkBeforeRestart)
	}
	check := fmt.Sprintf("Check broker %d's log for errors in fetching from broker %d, and the network between them.", link.Follower, link.Leader)
	return joinSentences(check, checkBeforeRestart)
}

func isOffline(_ string, p *image.Partition) bool { return p.Leader == kafka.NoNode }

func (d *diagnosis) isBelowMinISR(topic string, p *image.Partition) bool {
	needed, _ := d.availability.minISR.Needed(topic, p)
	return len(p.Isr) < needed
}

func isOfKind(kinds ...Kind) func(*Finding) bool {
	return func(f *Finding) bool { return slices.Contains(kinds, f.Kind) }
}
