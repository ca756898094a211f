package cluster_test

import (
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
	"time"
)

func TestCertificateExpiring(t *testing.T) {
	const day = 24 * time.Hour
	show := func(lifetime, left time.Duration, isRejected bool, brokers ...kafka.NodeID) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			checked := c.Now().Add(clustertest.UntilChecked)
			l := readings.Listener{
				Name: "EXTERNAL", State: readings.Responds, At: checked.UnixMilli(), IsRejected: isRejected,
				Certificate: readings.Validity{NotBefore: checked.Add(left - lifetime).UnixMilli(), NotAfter: checked.Add(left).UnixMilli()},
			}
			for _, id := range brokers {
				c.Readings.Update(id, func(n *readings.Node) { n.Listeners = []readings.Listener{l} })
			}
		}
	}
	clustertest.CheckRule(t, "certificateExpiring", clustertest.Cases{
		"a month is left of a year":    {show(365*day, 30*day, false, 1), nil},
		"8 hours are left of a day":    {show(day, 8*time.Hour, false, 1), nil},
		"an hour is left of a day":     {show(day, time.Hour, false, 1), []string{"warning certificateExpiring: broker 1"}},
		"it has expired":               {show(day, -time.Hour, false, 2), []string{"critical certificateExpiring: broker 2"}},
		"20 hours are left of a year":  {show(365*day, 20*time.Hour, false, 2), []string{"critical certificateExpiring: broker 2"}},
		"kraftside cannot connect too": {show(365*day, -time.Hour, true, 2), []string{"critical certificateExpiring: broker 2"}},
		"three days are left on two brokers": {show(365*day, 3*day, false, 1, 3), []string{
			"warning certificateExpiring: broker 1", "warning certificateExpiring: broker 3 (effect of certificateExpiring)",
		}},
	})
}
