package diagnose

import (
	"testing"

	"github.com/kraftside/kraftside/internal/facts/health"
)

func TestQuorumDegraded(t *testing.T) {
	withSilentVoter := func(c *testCluster) {
		c.Revise = func(s *ClusterState) {
			s.Quorum.Voters = []health.Voter{{ID: 1, State: health.VoterUp}, {ID: 2, State: health.VoterNotFetching}, {ID: 3, State: health.VoterUp}}
		}
	}
	testClusterRule(t, quorumDegraded, clusterCases{
		"a voter is silent": {withSilentVoter, []string{"warning quorumDegraded: the cluster"}},
		"its broker is down too": {func(c *testCluster) { withSilentVoter(c); c.crash(2) }, []string{
			"warning brokerDown: broker 2", "warning underReplicated: the cluster (effect of brokerDown)",
			"warning quorumDegraded: the cluster (effect of brokerDown)",
		}},
	})
}
