package cluster_test

import (
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestQuorumDegraded(t *testing.T) {
	withSilentVoter := func(c *clustertest.Cluster) {
		c.Revise = func(s *cluster.State) {
			s.Quorum.Voters = []health.Voter{{ID: 1, State: health.VoterUp}, {ID: 2, State: health.VoterNotFetching}, {ID: 3, State: health.VoterUp}}
		}
	}
	clustertest.CheckRule(t, "quorumDegraded", clustertest.Cases{
		"a voter is silent": {withSilentVoter, []string{"warning quorumDegraded: the cluster"}},
		"its broker is down too": {func(c *clustertest.Cluster) { withSilentVoter(c); c.Crash(2) }, []string{
			"warning brokerDown: broker 2", "warning underReplicated: the cluster (effect of brokerDown)",
			"warning quorumDegraded: the cluster (effect of brokerDown)",
		}},
	})
}
