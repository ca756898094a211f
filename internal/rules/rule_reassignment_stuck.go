package rules

import (
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/facts/testimony"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "reassignmentStuck", About: subject.Broker, Stage: Infrastructure, Place: inCluster, Rank: 8,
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
	id, lag := d.broker(), d.replicaReading().Adding
	if lag == nil || lag.Span < testimony.TrendSpan || lag.Lag == 0 || lag.Copied > lag.Written {
		return
	}
	adding := filterReplicas(d.replicas().adding, func(one replica) bool { return one.Follower == id })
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
		text.Evidence = "Probably because replication is throttled to " + d.describeThrottle(adding) + ", which is no more than producers write."
		text.Remedy = "Raise the throttle: run kafka-reassign-partitions.sh --execute with the same plan, --additional and a higher --throttle."
		if lag.Copied == 0 { // even the lowest rate lets some fetches through
			text.Evidence = "Replication is throttled to " + d.describeThrottle(adding) + ", but that rarely stops it completely."
			text.Remedy = joinSentences(checkFetches, "If it has none, raise the throttle.")
		}
	}
	d.add(Finding{Severity: Warning, Confidence: rebalance.Likely}, text)
}
