package diagnose

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/facts/subject"
)

var leaderUnreachable = define(rule{
	Kind: "leaderUnreachable", About: subject.Broker, Stage: Infrastructure, Place: inCluster, Rank: 4, Problem: replication,
	Needs: Health | Metadata, Alert: replicationAlert, Was: "had followers out of sync{for}",
	Check: (*diagnosis).checkLeaderUnreachable,
	Manual: manual{
		Meaning: "Followers cannot replicate from one broker. Its notification has the kind `underMinIsr` if it is " +
			"critical, and otherwise `underReplicated`.",
		Evidence: "Several followers have dropped out of the ISRs of the partitions that this broker leads, but are " +
			"in sync with other leaders.",
		Confirm: "The followers log `ReplicaFetcher` errors.",
		Fix: "Repair the broker's inter-broker listener or its network. Do not restart the broker while it holds the " +
			"only in-sync replica of a partition.",
	},
})

func (d *diagnosis) checkLeaderUnreachable() {
	id := d.broker()
	fault := d.replicas().faults[id]
	if fault == nil || !fault.isLeader {
		return
	}
	led := filterReplicas(fault.replicas, func(one replica) bool { return one.Leader == id })
	followers := someNodes("broker", followersOf(led))
	f, outage := d.newReplicationFinding(fault)
	f.clause = "followers are out of sync with " + d.subject.String()
	evidence := capitalized(followers) + " left its ISRs, but follow other leaders."
	if len(led) < len(fault.replicas) {
		evidence = capitalized(followers) + " left its ISRs, and it is out of sync as a follower too."
	}
	summary := "Followers are out of sync with " + d.subject.String()
	if f.Since != 0 {
		summary = "Followers have been out of sync with " + d.subject.String() + d.describeLasted(f.Since, f.SinceIsBound)
	}
	d.addWithOptionalEvidence(f, findingText{
		Summary:  withWorst(summary, &outage),
		Impact:   describeReplicationImpact(&outage, nil),
		Evidence: joinSentences(evidence, d.describeLastChange(f.Since)),
		Remedy:   fmt.Sprintf("Check that %s can reach %s. %s", followers, d.describeListener(id), warnOfRestart(fault.replicas)),
	})
}
