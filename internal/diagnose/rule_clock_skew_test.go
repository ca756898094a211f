package diagnose

import (
	"testing"
)

func TestClockSkew(t *testing.T) {
	skew := func(behind int64) func(*testCluster) {
		return func(c *testCluster) { c.Revise = func(s *ClusterState) { s.ClocksBehind[2] = behind } }
	}
	testClusterRule(t, "clockSkew", clusterCases{
		"healthy": {func(*testCluster) {}, nil},
		"behind":  {skew(hour), []string{"warning clockSkew: broker 2"}},
		"ahead":   {skew(-3 * minute), []string{"warning clockSkew: broker 2"}},
	})
}
