package admin

import (
	"slices"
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

// An empty list of names selects every config, and values are trimmed.
func TestDescribeConfigsLikeConfigHelper(t *testing.T) {
	e := newEndpoint(t, nil)
	e.Metadata(append(slices.Clone(orders),
		`ConfigRecord {"resourceType":4,"resourceName":"","name":"log.retention.hours","value":" 1 "}`)...)
	e.serve(t)
	r := e.roundTrip(t, &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders", ConfigNames: []string{}},
	}}).(*kmsg.DescribeConfigsResponse)
	require.Len(t, r.Resources[0].Configs, 1)
	require.Equal(t, "3600000", *r.Resources[0].Configs[0].Value)
}
