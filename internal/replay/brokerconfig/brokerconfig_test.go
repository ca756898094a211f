package brokerconfig_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// configs combines the given ConfigRecords with the configuration reported by brokers.
func configs(t *testing.T, reported *brokerconfig.Told, records ...string) brokerconfig.Configs {
	d := delta.New(image.Empty())
	for _, line := range records {
		m, err := delta.ParseRecord("ConfigRecord " + line)
		require.NoError(t, err)
		require.NoError(t, d.Replay(m))
	}
	return brokerconfig.Configs{Log: d.Apply(image.Provenance{}).Configs(), Told: reported}
}

// reported describes two brokers: broker 1 has static configuration, and broker 2 has only defaults.
var reported = new(brokerconfig.Told).
	With(2, []brokerconfig.Config{{Name: "min.insync.replicas", Value: "1", Default: true}, {Name: "group.consumer.session.timeout.ms", Value: "45000", Default: true}}).
	With(1, []brokerconfig.Config{
		{Name: "min.insync.replicas", Value: "2"}, {Name: "group.consumer.session.timeout.ms", Value: "30000"}, {Name: "min.insync.replicas", Value: "1", Default: true},
		{Name: "group.consumer.max.session.timeout.ms", Value: "60000", Default: true}, {Name: "group.consumer.min.session.timeout.ms", Value: "20000"},
	})

// Dynamic configuration overrides static configuration, which overrides the default. A broker that has not reported its
// configuration is assumed to be configured like a broker that has.
func TestBroker(t *testing.T) {
	value := func(c brokerconfig.Configs, id kafka.NodeID) string {
		value, _ := c.Broker(id, "min.insync.replicas")
		return value
	}
	c := configs(t, reported)
	require.Equal(t, []string{"2", "1", "2"}, []string{value(c, 1), value(c, 2), value(c, 3)})
	c = configs(t, reported,
		`{"resourceType":4,"resourceName":"","name":"min.insync.replicas","value":"3"}`,
		`{"resourceType":4,"resourceName":"2","name":"min.insync.replicas","value":"4"}`)
	require.Equal(t, []string{"3", "4", "3"}, []string{value(c, 1), value(c, 2), value(c, 3)})

	_, known := configs(t, nil).Broker(1, "min.insync.replicas")
	require.False(t, known)
	_, known = c.Broker(1, "absent")
	require.False(t, known)
	require.Equal(t, []brokerconfig.Config{{Name: "min.insync.replicas", Value: "2"}, {Name: "min.insync.replicas", Value: "1", Default: true}}, reported.Of(1, "min.insync.replicas"))

	require.Equal(t, "1", value(configs(t, reported.Without(1)), 1), "broker 1 is forgotten")
	require.Equal(t, "2", value(configs(t, reported), 1), "the reported configuration is not modified")
}

func TestGroup(t *testing.T) {
	const key = "consumer.session.timeout.ms"
	timeout := func(c brokerconfig.Configs, id kafka.NodeID, group string) int64 {
		ms, known := c.Group(id, group, key)
		require.True(t, known)
		return ms
	}
	c := configs(t, reported,
		`{"resourceType":32,"resourceName":"own","name":"`+key+`","value":"25000"}`,
		`{"resourceType":32,"resourceName":"long","name":"`+key+`","value":"90000"}`,
		`{"resourceType":32,"resourceName":"short","name":"`+key+`","value":"1000"}`)
	require.Equal(t, int64(30_000), timeout(c, 1, "g"))
	require.Equal(t, int64(45_000), timeout(c, 2, "g"))
	require.Equal(t, int64(25_000), timeout(c, 1, "own"))
	require.Equal(t, int64(60_000), timeout(c, 1, "long"), "capped at the broker's maximum")
	require.Equal(t, int64(20_000), timeout(c, 1, "short"), "raised to the broker's minimum")
	require.Equal(t, int64(1000), timeout(c, 2, "short"), "the allowed range is unknown")
	_, known := configs(t, nil).Group(1, "g", key)
	require.False(t, known)
}

func TestMinISR(t *testing.T) {
	records := []string{
		`{"resourceType":2,"resourceName":"own","name":"min.insync.replicas","value":"3"}`,
		`{"resourceType":2,"resourceName":"odd","name":"min.insync.replicas","value":"many"}`,
	}
	type answer struct {
		n     int
		known bool
	}
	of := func(m *brokerconfig.MinISR, topic string, leader kafka.NodeID) answer {
		n, known := m.Of(topic, leader)
		return answer{n, known}
	}
	m := configs(t, reported, records...).MinISR()
	require.Equal(t, answer{2, true}, of(m, "orders", 1))
	require.Equal(t, answer{1, true}, of(m, "orders", 2))
	require.Equal(t, answer{3, true}, of(m, "own", 1))
	require.Equal(t, answer{2, true}, of(m, "odd", 1))
	m = configs(t, nil, records...).MinISR()
	require.Equal(t, answer{1, false}, of(m, "orders", 1))
	require.Equal(t, answer{3, true}, of(m, "own", 1))
}

func TestMinISRChanges(t *testing.T) {
	set := func(kind int8, name, key, value string) string {
		return fmt.Sprintf(`{"resourceType":%d,"resourceName":%q,"name":%q,"value":%q}`, kind, name, key, value)
	}
	const key, topic, broker = "min.insync.replicas", image.TopicConfig, image.BrokerConfig
	one := configs(t, nil, set(topic, "a-only", key, "1"), set(topic, "differs", key, "1"), set(topic, "same", key, "2"), set(broker, "1", key, "2")).Log
	two := configs(t, nil, set(topic, "b-only", key, "1"), set(topic, "differs", key, "2"), set(topic, "same", key, "2"), set(topic, "same", "retention.ms", "5")).Log
	want := []image.ConfigResource{{Type: topic, Name: "a-only"}, {Type: topic, Name: "b-only"}, {Type: topic, Name: "differs"}, {Type: broker, Name: "1"}}
	require.Equal(t, want, slices.Collect(brokerconfig.MinISRChanges(one, two)))
	require.Equal(t, want, slices.Collect(brokerconfig.MinISRChanges(two, one)))
	require.Empty(t, slices.Collect(brokerconfig.MinISRChanges(one, one)))
}

func TestValuesAreTrimmed(t *testing.T) {
	c := configs(t, new(brokerconfig.Told).With(1, []brokerconfig.Config{{Name: "offsets.retention.minutes", Value: "60 "}}),
		`{"resourceType":4,"resourceName":"","name":"min.insync.replicas","value":" 2"}`,
		`{"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"3\t"}`,
		`{"resourceType":32,"resourceName":"g","name":"consumer.session.timeout.ms","value":" 50000 "}`)
	value, _ := c.Broker(1, "offsets.retention.minutes")
	require.Equal(t, "60", value)
	for topic, want := range map[string]int{"orders": 3, "other": 2} {
		n, _ := c.MinISR().Of(topic, 1)
		require.Equal(t, want, n, topic)
	}
	timeout, _ := c.Group(1, "g", "consumer.session.timeout.ms")
	require.EqualValues(t, 50000, timeout)
}
