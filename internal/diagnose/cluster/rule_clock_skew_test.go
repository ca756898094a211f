package cluster_test

import (
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestClockSkew(t *testing.T) {
	skew := func(behind int64) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) { c.Revise = func(s *cluster.State) { s.ClocksBehind[2] = behind } }
	}
	clustertest.CheckRule(t, "clockSkew", clustertest.Cases{
		"healthy": {func(*clustertest.Cluster) {}, nil},
		"behind":  {skew(hour), []string{"warning clockSkew: broker 2"}},
		"ahead":   {skew(-3 * minute), []string{"warning clockSkew: broker 2"}},
	})
}
