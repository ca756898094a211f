package admin

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The sidecar queries brokers for the configs that affect topics and groups, and never for secrets.
func TestBrokerConfigs(t *testing.T) {
	names := BrokerConfigs()
	t.Logf("%d names", len(names))
	require.Subset(t, names, []string{
		"min.insync.replicas", "log.retention.hours", "log.cleaner.delete.retention.ms",
		"group.consumer.session.timeout.ms", "group.share.max.heartbeat.interval.ms",
	})
	require.NotContains(t, names, "broker.rack")
	for _, name := range names {
		require.False(t, configKey{kmsg.ConfigResourceTypeBroker, name}.sensitive(), name)
	}
}
