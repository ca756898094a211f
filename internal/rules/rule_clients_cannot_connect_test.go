package rules

import (
	"fmt"
	"testing"

	"github.com/kraftside/kraftside/internal/facts/testimony"
	"github.com/kraftside/kraftside/internal/kafka"
)

func TestClientsCannotConnect(t *testing.T) {
	lockOut := func(isCritical bool, brokers ...kafka.NodeID) func(*testCluster) {
		return func(c *testCluster) {
			for _, id := range brokers {
				v := &testimony.Victims{
					Cause: "certificateExpired", Clause: fmt.Sprintf("the certificate of broker %d's listener EXTERNAL has expired", id),
					Fix: renewCertificate, Groups: []string{"billing"}, Count: 1, Since: c.Now().UnixMilli(), IsCritical: isCritical,
				}
				c.Testimony.Update(id, func(n *testimony.Node) { n.Victims = v })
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
