package cluster_test

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestClientsCannotConnect(t *testing.T) {
	lockOut := func(isCritical bool, brokers ...kafka.NodeID) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			for _, id := range brokers {
				v := &readings.Victims{
					Cause: "certificateExpired", Clause: fmt.Sprintf("the certificate of broker %d's listener EXTERNAL has expired", id),
					Fix: engine.RenewCertificate, Groups: []string{"billing"}, Count: 1, Since: c.Now().UnixMilli(), IsCritical: isCritical,
				}
				c.Readings.Update(id, func(n *readings.Node) { n.Victims = v })
			}
		}
	}
	clustertest.CheckRule(t, "clientsCannotConnect", clustertest.Cases{
		"a stall that is not critical yet": {lockOut(false, 2), []string{"warning clientsCannotConnect: broker 2"}},
		"the same cause on two brokers": {lockOut(true, 2, 3), []string{
			"critical clientsCannotConnect: broker 2", "critical clientsCannotConnect: broker 3 (effect of clientsCannotConnect)",
		}},
	})
}
