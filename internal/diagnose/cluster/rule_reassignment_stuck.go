package cluster

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
)

var reassignmentStuck = defineForBroker(rule{
	Kind: "reassignmentStuck", Place: rootcause.InCluster, Rank: 70, LacksCause: true,
	Symptom: rootcause.OutOfSync, NamesCause: true,
	Needs: engine.Health | engine.Metadata, Alert: engine.Alerting{IsAlwaysSent: true}, Was: "had a stuck reassignment{for}",
	Check: (*diagnosis).checkReassignmentStuck,
	Manual: engine.Manual{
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
	f := engine.Finding{
		Severity: severityOfOutage(&outage), Confidence: rebalance.Likely, Since: reading.At - lag.Span, SinceIsBound: true,
		Clause: "the reassignment to " + d.Subject.String() + " is stuck", NumPartitions: outage.UnderMinISR.Count,
	}
	for _, one := range adding {
		f.InvolveTopic(one.topic)
	}
	if f.Severity == engine.Critical { // a new replica counts toward min.insync.replicas immediately (Partition.effectiveMinIsr)
		f.Since = 0
		f.Reach = engine.Reach{
			Partition: func(_ string, p *image.Partition) bool { return slices.Contains(p.AddingReplicas, d.broker()) },
			Finding: func(effect *engine.Finding) bool {
				return effect.Kind == underMinISRPartitions && outage.UnderMinISR.Count >= d.cluster.UnderMinISR.Count
			},
		}
	}
	checkFetches := "Check its log for errors in fetching from " + engine.SomeNodes("broker", leadersOf(adding)) + "."
	text := wording.Diagnosis{
		Summary:  engine.Capitalized(f.Clause) + ", and " + describePartitions(&outage.UnderReplicated, "is waiting", "are waiting"),
		Impact:   engine.JoinSentences(describeEffects(&outage), describeReplicaLag(lag)),
		Evidence: engine.JoinSentences("No throttle is known to cover all of them.", d.describeLastChange(0)),
		Remedy:   engine.JoinSentences(checkFetches, "If that cannot be repaired, cancel the reassignment."),
	}
	if engine.Every(adding, func(one replica) bool { return one.isThrottled }) {
		text.Evidence = "Replication is throttled to " + d.describeThrottle(adding) + "."
		text.Remedy = engine.JoinSentences(checkFetches, "If it has none, raise the throttle.")
	}
	d.addWithOptionalEvidence(f, text)
}

// reassignmentIsThrottled answers isThrottled for a stuck reassignment. Even the lowest rate lets some fetches through.
func (q *inquiry) reassignmentIsThrottled() infer.Fact {
	adding := q.addingReplicas()
	if q.replicaReading().Adding.Copied == 0 || !engine.Every(adding, func(one replica) bool { return one.isThrottled }) {
		return infer.Unknown("No throttle is known to hold back its new replicas.")
	}
	isRate := func(c engine.Change) bool { return strings.HasSuffix(c.Name, "replication.throttled.rate") }
	if slices.ContainsFunc(q.ChangesBetween(q.Now-maxReadingAge, q.Now, delta.ConfigChanged), isRate) {
		return infer.Unknown("The throttle has changed since its progress was measured.")
	}
	return infer.Recorded("replication is throttled to "+q.describeThrottle(adding), "Producers write at least as fast as it copies.").
		FixedBy("Raise the throttle: run kafka-reassign-partitions.sh --execute with the same plan, --additional and a higher --throttle.")
}

func (d *diagnosis) addingReplicas() []replica {
	return filterReplicas(d.replicas().adding, func(one replica) bool { return one.Follower == d.broker() })
}
