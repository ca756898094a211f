//go:build e2e && unix

package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestBrokerConfigs sets min.insync.replicas and a session timeout only in server.properties. The sidecar must use both
// values in its health checks and explanations.
func TestBrokerConfigs(t *testing.T) {
	parallel(t)
	if !hasNewest(t) {
		return
	}
	w := newWorld(t, realkafka.Config{Controllers: 1, Brokers: 2, Properties: map[string]string{
		"min.insync.replicas":               "2",
		"group.consumer.session.timeout.ms": "8000",
	}})
	w.minISRInFilesAlone(t)
	w.create(t, "orders", []int32{1, 2})
	eventually(t, "neither broker can be restarted", func() error {
		v := w.all.View()
		h := health.Of(v.Image, v.BrokerConfigs)
		if len(h.Restarts) != 2 || h.Restarts[0].BelowMinISR.Count != 1 || h.AssumedMinISR {
			return fmt.Errorf("%+v, not reported by any broker: %v", h, v.Untold)
		}
		return nil
	})

	g := &autoMember{kind: groups.Consumer, id: "g", topics: []string{"orders"}, member: "member", coordinator: -1}
	eventually(t, "a member joins", func() error { return (&autoMembers{w: w, last: map[string]error{}}).beat(within(t), g) })
	eventually(t, "the member is removed after the timeout in server.properties", func() error {
		list := w.all.View().Rebalances(g.id)
		if len(list) < 2 || !list[0].Settled {
			return fmt.Errorf("%d rebalances", len(list))
		}
		require.Len(t, list[0].Causes, 1)
		require.Regexp(t, `session timeout (is|of) 8 s`, list[0].Causes[0].Reason)
		require.NotContains(t, list[0].Causes[0].Reason, "default")
		return nil
	})
}

// minISRInFilesAlone removes min.insync.replicas from the metadata log. Since Kafka 4.1 it is written there on the
// first start and cannot be removed while ELR is enabled.
func (w *world) minISRInFilesAlone(t *testing.T) {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.TimeoutMillis = int32(patience.Milliseconds())
	elr := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
	elr.Feature, elr.MaxVersionLevel, elr.UpgradeType = "eligible.leader.replicas.version", 0, 2 // a safe downgrade
	req.FeatureUpdates = append(req.FeatureUpdates, elr)
	resp, err := req.RequestWith(within(t), w.client)
	require.NoError(t, err)
	require.NoError(t, kerr.ErrorForCode(resp.ErrorCode), "%+v", resp)
	w.alterConfig(t, kmsg.ConfigResourceTypeBroker, "", map[string]string{"min.insync.replicas": ""})
}
