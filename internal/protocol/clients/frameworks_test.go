package clients

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFrameworks(t *testing.T) {
	member := func(clientID string) []Member { return []Member{{ID: "m", ClientID: clientID}} }
	for name, c := range map[string]struct {
		Group
		want, session string
		isProven      bool
	}{
		"worker":  {Group{ProtocolType: "connect", Members: member("x")}, "Kafka Connect worker", "session.timeout.ms", true},
		"streams": {Group{Type: "streams", Members: member("x")}, "Kafka Streams", "session.timeout.ms", true},
		"sink": {
			Group{Members: member("connector-consumer-a-b-3")}, "Kafka Connect sink",
			"consumer.override.session.timeout.ms (in the connector's config)", false,
		},
		"retry tier": {
			Group{ID: "g-retry-1000", Topics: []string{"t-retry-1000"}, Members: member("consumer-g-retry-1000-2")}, "Spring Kafka",
			"spring.kafka.consumer.properties.session.timeout.ms", false,
		},
		"quix": {
			Group{ID: "g", Topics: []string{"changelog__g--t--default", "t"}, Members: member("rdkafka")}, "Quix Streams",
			"session.timeout.ms (in consumer_extra_config)", false,
		},
		"a retry topic of another library": {
			Group{ID: "g-retry-1000", Topics: []string{"t-retry-1000"}, Members: member("rdkafka")}, "", "session.timeout.ms", false,
		},
		"a sink next to another consumer": {
			Group{ID: "g", Members: append(member("connector-consumer-a-0"), member("consumer-g-1")...)}, "", "session.timeout.ms", false,
		},
		"only a group name": {Group{ID: "connect-a", Members: member("consumer-connect-a-1")}, "", "session.timeout.ms", false},
	} {
		s := c.Identify()
		require.Equal(t, []any{c.want, c.session, c.isProven}, []any{s.FrameworkName(), s.Describe(SessionTimeout), c.ProvesFramework()}, name)
		require.NotEmpty(t, s.Name(), name)
		require.True(t, s.All(SendsPollInterval), name)
		require.Equal(t, name != "sink", s.Supports(InstanceID), name)
		require.Equal(t, s, Unknown.Narrow(s), name)
	}
}

func TestRetryTier(t *testing.T) {
	for topic, want := range map[string][2]any{
		"a-retry-60000": {"-retry-60000", int64(60000)}, "a-retry-5000-1": {"-retry-5000-1", int64(5000)},
		"a-retry": {"-retry", int64(0)}, "a-retry-2": {"-retry-2", int64(0)},
		"a-retrying": {"", int64(0)}, "a-retry-x": {"", int64(0)}, "-retry": {"", int64(0)}, "a-retry-99999999999": {"", int64(0)},
	} {
		suffix, delay := RetryTier(topic)
		require.Equal(t, want, [2]any{suffix, delay}, topic)
	}
}

func TestInternalTopics(t *testing.T) {
	for topic, want := range map[string]bool{
		"app-count-changelog": true, "changelog__app--orders--default": true,
		"app-changelog": false, "apple-count-changelog": false, "changelog__apple--orders--default": false,
	} {
		require.Equal(t, want, IsChangelog("app", topic) || IsQuixChangelog("app", topic), topic)
	}
}
