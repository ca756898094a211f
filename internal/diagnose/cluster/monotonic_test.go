package cluster_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

func TestLosingMoreReplicasIsNeverMilder(t *testing.T) {
	for seed := range uint64(20) {
		r, c := rand.New(rand.NewPCG(seed, 0)), clustertest.New(t)
		var harms []string
		verdicts := make(map[subject.ID][]engine.Severity)
		for _, n := range r.Perm(3) {
			id := kafka.NodeID(n + 1)
			if r.IntN(2) == 0 {
				c.Crash(id)
				harms = append(harms, fmt.Sprint("broker ", id, " crashes"))
			} else {
				c.DropFromISR(id, "orders")
				harms = append(harms, fmt.Sprint("broker ", id, " leaves the ISR"))
			}
			c.Pass(time.Duration(ruletest.LogUniform(r, 1, 1800)) * time.Second)
			for _, s := range []subject.ID{subject.OfCluster(), subject.OfTopic("orders")} {
				report, _ := c.Checker().CheckSubject(s)
				verdicts[s] = append(verdicts[s], ruletest.VerdictOf(report.Findings))
			}
		}
		for s, all := range verdicts {
			ruletest.RequireMonotonic(t, all, harms, fmt.Sprint(s, ", seed ", seed))
		}
	}
}
