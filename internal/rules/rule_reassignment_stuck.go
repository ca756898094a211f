package rules

import (
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/facts/testimony"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
	"github.com/kraftside/kraftside/rebalance"
)

var reassignmentStuck = define(rule{
	Kind: "reassignmentStuck", About: subject.Broker, Stage: Infrastructure, Place: inCluster, Rank: 8,
	Symptom: rootcause.OutOfSync, NamesCause: true,
	Needs: Health | Metadata, Was: "had a stuck reassignment{for}",
	Check: (*diagnosis).checkReassignmentStuck,
	Manual: manual{
		Meaning:  "A reassignment to a broker cannot finish.",
		Evidence: "The new replicas have not gained on their leaders for 5 min.",
		Confirm:  "`kafka-reassign-partitions.sh --list` keeps showing them.",
		Fix:      "Raise the throttle above the write rate, or cancel the reassignment.",
	},
})

func (d *diagnosis) checkReassignmentStuck() {
	lag := d.replicaReading().Adding
	if lag == nil || lag.Span < testimony.TrendSpan || lag.Lag == 0 || lag.Copied > lag.Written {
		return
	}
	adding := d.addingReplicas()
	// A follower's bandwidth may all go to the replicas that were not measured.
	if len(adding) == 0 || lag.IsPartial {
		return
	}
	moving := outageOfReplicas(adding).UnderReplicated
	checkFetches := "Check its log for errors in fetching from " + someNodes("broker", leadersOf(adding)) + "."
	text := findingText{
		Summary:  "The reassignment to " + d.subject.String() + " is stuck, and " + describePartitions(&moving, "is waiting", "are waiting"),
		Impact:   describeReplicaLag(lag),
		Evidence: joinSentences("No throttle is known to cover all of them.", d.describeLastChange(0)),
		Remedy:   joinSentences(checkFetches, "If that cannot be repaired, cancel the reassignment."),
	}
	if every(adding, func(one replica) bool { return one.isThrottled }) {
		text.Evidence = "Replication is throttled to " + d.describeThrottle(adding) + "."
		text.Remedy = joinSentences(checkFetches, "If it has none, raise the throttle.")
	}
	d.add(Finding{Severity: Warning, Confidence: rebalance.Likely}, text)
}

// reassignmentIsThrottled answers isThrottled for a stuck reassignment. Even the lowest rate lets some fetches through.
func (q *inquiry) reassignmentIsThrottled() fact {
	adding := q.addingReplicas()
	if q.replicaReading().Adding.Copied == 0 || !every(adding, func(one replica) bool { return one.isThrottled }) {
		return unknown("No throttle is known to hold back its new replicas.")
	}
	return event("replication is throttled to "+q.describeThrottle(adding), "Producers write at least as fast as it copies.").
		fixedBy("Raise the throttle: run kafka-reassign-partitions.sh --execute with the same plan, --additional and a higher --throttle.")
}

func (d *diagnosis) addingReplicas() []replica {
	return filterReplicas(d.replicas().adding, func(one replica) bool { return one.Follower == d.broker() })
}
