package diagnose_test

import (
	"fmt"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/stretchr/testify/require"
	"testing"
	"time"
)

func TestUnobservedOutagesAreReconstructed(t *testing.T) {
	for name, outage := range map[string]struct {
		brokers []kafka.NodeID
		lasts   time.Duration
		want    []string
	}{
		"a restart":    {[]kafka.NodeID{1}, time.Minute, nil},
		"some brokers": {[]kafka.NodeID{1, 2}, time.Hour, []string{"warning: Broker 1 was down", "warning: Broker 2 was down"}},
		"all, briefly": {[]kafka.NodeID{1, 2, 3}, time.Minute, []string{"critical: Brokers 1, 2 and 3 were down"}},
		"all":          {[]kafka.NodeID{1, 2, 3}, time.Hour, []string{"critical: Brokers 1, 2 and 3 were down"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := clustertest.New(t)
			for _, id := range outage.brokers {
				c.Crash(id)
			}
			c.Pass(outage.lasts)
			for _, id := range outage.brokers {
				c.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"fenced":-1}`, id))
			}
			c.Pass(time.Second)
			c.Checker().UpdateIncidents(nil)
			var got []string
			for _, i := range c.View().Incidents.All() {
				if i.Reconstructed && i.Peak.ExplainedBy == nil {
					got = append(got, i.Peak.Severity+": "+i.Peak.Summary)
				}
			}
			require.ElementsMatch(t, outage.want, got)
		})
	}
}
