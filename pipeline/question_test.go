package pipeline

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
)

// Group configuration overrides broker configuration, which overrides Kafka's default.
func TestWindow(t *testing.T) {
	m := image.Empty()
	var reported *brokerconfig.Told
	window := func(id string) int64 {
		return window(brokerconfig.Configs{Log: m.Configs(), Told: reported}, 1, &groups.Group{
			ID: id, Type: groups.Consumer,
		})
	}
	require.Equal(t, int64(brokerconfig.DefaultSessionTimeout), window("g"))
	reported = reported.With(1, []brokerconfig.Config{{Name: "group.consumer.session.timeout.ms", Value: "30000"}})
	require.Equal(t, int64(30_000), window("g"), "as set in the broker's server.properties")
	m, _ = imageOf(t, m, 1,
		`ConfigRecord {"resourceType":4,"resourceName":"","name":"group.consumer.session.timeout.ms","value":"50000"}`,
		`ConfigRecord {"resourceType":32,"resourceName":"g","name":"consumer.session.timeout.ms","value":"60000"}`,
		`ConfigRecord {"resourceType":32,"resourceName":"slow","name":"consumer.heartbeat.interval.ms","value":"30000"}`)
	require.Equal(t, int64(60_000), window("g"))
	require.Equal(t, int64(50_000), window("h"))
	require.Equal(t, int64(60_000), window("slow"), "two heartbeats take longer than the session timeout")
}
