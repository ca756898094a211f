package diagnose

import (
	"fmt"
	"testing"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

func TestClientsCannotConnect(t *testing.T) {
	lockOut := func(isCritical bool, brokers ...kafka.NodeID) func(*testCluster) {
		return func(c *testCluster) {
			for _, id := range brokers {
				v := &readings.Victims{
					Cause: "certificateExpired", Clause: fmt.Sprintf("the certificate of broker %d's listener EXTERNAL has expired", id),
					Fix: renewCertificate, Groups: []string{"billing"}, Count: 1, Since: c.Now().UnixMilli(), IsCritical: isCritical,
				}
				c.Readings.Update(id, func(n *readings.Node) { n.Victims = v })
			}
		}
	}
	testClusterRule(t, "clientsCannotConnect", clusterCases{
		"a stall that is not critical yet": {lockOut(false, 2), []string{"warning clientsCannotConnect: broker 2"}},
		"the same cause on two brokers": {lockOut(true, 2, 3), []string{
			"critical clientsCannotConnect: broker 2", "critical clientsCannotConnect: broker 3 (effect of clientsCannotConnect)",
		}},
	})
}
