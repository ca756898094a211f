package cluster

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/wording"
)

var _ = defineForBroker(rule{
	Kind: "leaderUnreachable", Place: rootcause.InCluster, Rank: 70, Problem: replication, LacksCause: true,
	Needs: engine.Health | engine.Metadata, Alert: replicationAlert, Was: "had followers out of sync{for}",
	Check: (*diagnosis).checkLeaderUnreachable,
	Manual: engine.Manual{
		Meaning: "Followers cannot replicate from one broker.",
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
	followers := engine.SomeNodes("broker", followersOf(led))
	f, outage := d.newReplicationFinding(fault)
	f.Clause = "followers are out of sync with " + d.Subject.String()
	evidence := engine.Capitalized(followers) + " left its ISRs, but follow other leaders."
	if len(led) < len(fault.replicas) {
		evidence = engine.Capitalized(followers) + " left its ISRs, and it is out of sync as a follower too."
	}
	summary := "Followers are out of sync with " + d.Subject.String()
	if f.Since != 0 {
		summary = "Followers have been out of sync with " + d.Subject.String() + d.describeLasted(f.Since, f.SinceIsBound)
	}
	d.addWithOptionalEvidence(f, wording.Diagnosis{
		Summary:  withWorst(summary, &outage),
		Impact:   describeReplicationImpact(&outage, nil),
		Evidence: engine.JoinSentences(evidence, d.describeLastChange(f.Since)),
		Remedy:   fmt.Sprintf("Check that %s can reach %s. %s", followers, d.describeListener(id), warnOfRestart(fault.replicas)),
	})
}
