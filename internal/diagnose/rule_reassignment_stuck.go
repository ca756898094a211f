package diagnose

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/rebalance"
)

var reassignmentStuck = define(rule{
	Kind: "reassignmentStuck", About: subject.Broker, Stage: Infrastructure, Place: inCluster, Rank: 4,
	Symptom: rootcause.OutOfSync, NamesCause: true,
	Needs: Health | Metadata, Alert: Alerting{IsAlwaysSent: true, CriticalKind: "underMinIsr"}, Was: "had a stuck reassignment{for}",
	Check: (*diagnosis).checkReassignmentStuck,
	Manual: manual{
		Meaning: "A reassignment cannot finish, because the new replicas on a broker are not catching up. A " +
			"notification is sent even if this is only a warning.",
		Evidence: "For 5 min, the new replicas have copied data no faster than producers have written it.",
		Confirm:  "`kafka-reassign-partitions.sh --list` keeps showing the same partitions.",
		Fix:      "Raise the throttle above the write rate, or cancel the reassignment.",
	},
})

func (d *diagnosis) checkReassignmentStuck() {
	reading := d.replicaReading()
	if !isNotGaining(reading.Adding) {
		return
	}
	lag, adding := reading.Adding, d.addingReplicas()
	if len(adding) == 0 {
		return
	}
	outage := outageOfReplicas(adding)
	f := Finding{
		Severity: severityOfOutage(&outage), Confidence: rebalance.Likely, Since: reading.At - lag.Span, SinceIsBound: true,
		clause: "the reassignment to " + d.subject.String() + " is stuck", numPartitions: outage.UnderMinISR.Count,
	}
	for _, one := range adding {
		f.involveTopic(one.topic)
	}
	if f.Severity == Critical { // a new replica counts toward min.insync.replicas immediately (Partition.effectiveMinIsr)
		f.Since = 0
		f.reach = reach{
			partition: func(_ string, p *image.Partition) bool { return slices.Contains(p.AddingReplicas, d.broker()) },
			finding: func(effect *Finding) bool {
				return effect.Kind == underMinISRPartitions && outage.UnderMinISR.Count >= d.cluster.UnderMinISR.Count
			},
		}
	}
	checkFetches := "Check its log for errors in fetching from " + someNodes("broker", leadersOf(adding)) + "."
	text := findingText{
		Summary:  capitalized(f.clause) + ", and " + describePartitions(&outage.UnderReplicated, "is waiting", "are waiting"),
		Impact:   joinSentences(describeEffects(&outage), describeReplicaLag(lag)),
		Evidence: joinSentences("No throttle is known to cover all of them.", d.describeLastChange(0)),
		Remedy:   joinSentences(checkFetches, "If that cannot be repaired, cancel the reassignment."),
	}
	if every(adding, func(one replica) bool { return one.isThrottled }) {
		text.Evidence = "Replication is throttled to " + d.describeThrottle(adding) + "."
		text.Remedy = joinSentences(checkFetches, "If it has none, raise the throttle.")
	}
	d.addWithOptionalEvidence(f, text)
}

// reassignmentIsThrottled answers isThrottled for a stuck reassignment. Even the lowest rate lets some fetches through.
func (q *inquiry) reassignmentIsThrottled() fact {
	adding := q.addingReplicas()
	if q.replicaReading().Adding.Copied == 0 || !every(adding, func(one replica) bool { return one.isThrottled }) {
		return unknown("No throttle is known to hold back its new replicas.")
	}
	isRate := func(c change) bool { return strings.HasSuffix(c.Name, "replication.throttled.rate") }
	if slices.ContainsFunc(q.changesBetween(q.now-maxReadingAge, q.now, delta.ConfigChanged), isRate) {
		return unknown("The throttle has changed since its progress was measured.")
	}
	return event("replication is throttled to "+q.describeThrottle(adding), "Producers write at least as fast as it copies.").
		fixedBy("Raise the throttle: run kafka-reassign-partitions.sh --execute with the same plan, --additional and a higher --throttle.")
}

func (d *diagnosis) addingReplicas() []replica {
	return filterReplicas(d.replicas().adding, func(one replica) bool { return one.Follower == d.broker() })
}
