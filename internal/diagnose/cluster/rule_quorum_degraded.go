package cluster

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

var quorumDegraded = defineForCluster(rule{
	Kind: "quorumDegraded", Place: rootcause.InCluster, Rank: 100, LacksCause: true,
	Needs: engine.Health, Alert: engine.Alerting{IsAlwaysSent: true}, Was: "had a degraded controller quorum{for}",
	Check: (*diagnosis).checkQuorumDegraded,
	Manual: engine.Manual{
		Meaning: "A controller that votes in the quorum does not keep up with the quorum's leader.",
		Confirm: "`kafka-metadata-quorum.sh describe --replication` shows its lag.",
		Fix:     "Bring that controller back before you restart another one.",
	},
})

// missingVoters returns the voters that are known not to keep up with the quorum's leader.
func missingVoters(q health.Quorum) []kafka.NodeID {
	return slices.Sorted(slices.Values(slices.Concat(q.In(health.VoterNotFetching), q.In(health.VoterBehind))))
}

func (d *diagnosis) checkQuorumDegraded() {
	q := d.cluster.Quorum
	missing := missingVoters(q)
	if len(missing) == 0 {
		return
	}
	needs := fmt.Sprintf("The quorum needs %d of its %s, and %d %s known to be up.", q.Majority(), humanize.Count(len(q.Voters), "voter"),
		len(q.In(health.VoterUp)), engine.IsOrAre(len(q.In(health.VoterUp))))
	f := engine.Finding{Severity: engine.Warning}
	f.InvolveBrokers(missing) // a combined node has one ID for both roles
	d.Add(f, wording.Diagnosis{
		Summary: engine.Capitalized(engine.SomeNodes("controller", missing)) + " " + engine.IsOrAre(len(missing)) +
			" not keeping up with the metadata quorum",
		Impact: needs,
		Remedy: "Check the quorum with kafka-metadata-quorum.sh before restarting another controller.",
	})
}
