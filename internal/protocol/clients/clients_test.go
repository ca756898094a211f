package clients

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/text/wording"
)

func subscription(t *testing.T, version int16, userData []byte) []byte {
	m := record.ConsumerProtocolSubscription{Topics: []string{"t"}, UserData: userData, GenerationID: -1}
	b, err := m.Append([]byte{0, byte(version)}, version)
	require.NoError(t, err)
	return b
}

func assignment(t *testing.T, userData []byte) []byte {
	b, err := (&record.ConsumerProtocolAssignment{UserData: userData}).Append([]byte{0, 0}, 0)
	require.NoError(t, err)
	return b
}

// kafkaGo is a subscription that kafka-go sent.
var kafkaGo = []byte("\x00\x01\x00\x00\x00\x01\x00\x09search-in\xff\xff\xff\xff")

func classic(assignor string, members ...Member) *Group {
	for i := range members {
		members[i].Classic = true
	}
	return &Group{ID: "g", Type: "classic", ProtocolType: "consumer", Assignor: assignor, Leader: "l", Members: members}
}

func TestIdentifyClassic(t *testing.T) {
	empty, sticky := []byte{}, []byte("\x00\x00\x00\x00\x00\x00\x00\x02")
	for _, c := range []struct {
		client, assignor string
		subscription     []byte
		want             Set
	}{
		{"app", "range", kafkaGo, KafkaGo},
		{"app", "RoundRobinAssigner", subscription(t, 0, empty), KafkaJS},
		{"app", "stream", subscription(t, 3, sticky), Java},
		{"app", "range", subscription(t, 3, empty), Librdkafka},
		{"app", "range", subscription(t, 3, nil), Java | FranzGo},
		{"app", "range", subscription(t, 1, nil), Java | FranzGo | Sarama},
		{"app", "cooperative-sticky", subscription(t, 3, []byte{0, 0, 0, 7}), Java},
		{"app", "cooperative-sticky", subscription(t, 3, []byte{0, 0, 0, 0}), Java | Librdkafka | FranzGo},
		{"app", "range", []byte("{}"), Unknown},
		{"consumer-g-1", "range", subscription(t, 3, nil), Java},
		{"consumer-other-1", "range", subscription(t, 3, nil), Java | FranzGo},
		{"consumer-g-1", "range", subscription(t, 3, empty), Librdkafka},
		{"kafkajs", "range", subscription(t, 3, empty), Librdkafka},
		{"kgo", "range", subscription(t, 3, nil), FranzGo},
		{"sarama", "range", subscription(t, 1, nil), Sarama},
		{"kafka-python-3.0.13", "range", subscription(t, 0, empty), KafkaPython},
		{"aiokafka-0.15.0", "roundrobin", subscription(t, 0, empty), Aiokafka},
		{"aiokafka-1", "roundrobin", nil, Unknown},
	} {
		got := classic(c.assignor, Member{ClientID: c.client, Subscription: c.subscription}).Identify()
		require.Equal(t, c.want.Names(), got.Names(), "%s with %s and %x", c.client, c.assignor, c.subscription)
	}
	leader := Member{ID: "l", Subscription: subscription(t, 3, sticky), Assignment: assignment(t, sticky)}
	require.Equal(t, Librdkafka|Unconfirmed, classic("cooperative-sticky", leader).Identify())
}

func TestIdentifyGroup(t *testing.T) {
	require.Equal(t, Unknown, classic("range").Identify())
	require.Equal(t, Sarama, classic("range", Member{ClientID: "sarama"}, Member{ClientID: "app"}).Identify())
	mixed := classic("range", Member{ClientID: "sarama"}, Member{ClientID: "kgo"}).Identify()
	require.Equal(t, Sarama|FranzGo, mixed)
	require.Empty(t, mixed.Name())
	for id, want := range map[string]Set{
		"3q2-7wAAQACAAAAAAAAAAA==": FranzGo, "3q2+7wAAQACAAAAAAAAAAA": Librdkafka, "3q2A7wAAQACAAAAAAAAAAA": Java | Librdkafka,
	} {
		g := Group{Type: "consumer", Members: []Member{{ID: id, ClientID: "sarama"}}}
		require.Equal(t, want|Unconfirmed, g.Identify(), id)
	}
}

func TestUnknownLibraryIsNotNamed(t *testing.T) {
	padded := Group{Type: "consumer", Members: []Member{{ID: "3q2-7wAAQACAAAAAAAAAAA==", ClientID: "app"}}}
	require.Empty(t, padded.Identify().Name())
	require.Equal(t, "group.instance.id (in Java; kgo.InstanceID in franz-go)", padded.Identify().Describe(InstanceID))
	padded.Members[0].ClientID = "kgo"
	require.Equal(t, "kgo.InstanceID", padded.Identify().Describe(InstanceID))

	other := classic("range", Member{ClientID: "ruby-kafka", Subscription: subscription(t, 3, []byte{})}).Identify()
	require.False(t, other.IsConfirmed())
	require.NotContains(t, other.PartitionDiscovery(), "the librdkafka client")
}

func TestSettings(t *testing.T) {
	require.Equal(t, "group.instance.id", (Java | Librdkafka).Describe(InstanceID))
	require.Empty(t, (KafkaGo | KafkaJS).Describe(InstanceID))
	require.Equal(t, "group.instance.id (in Java; kgo.InstanceID in franz-go; not available in KafkaJS)",
		(Java | FranzGo | KafkaJS).Describe(InstanceID))
	require.Equal(t, Unknown.Describe(Rack), Set(0).Describe(Rack))
	require.False(t, Set(0).All(RejoinsOnGrowth))
	require.NotContains(t, KafkaGo.PartitionDiscovery(), "metadata")
	require.Contains(t, Unknown.PartitionDiscovery(), "WatchPartitionChanges")
	require.NotContains(t, Java.PartitionDiscovery(), "kafka-go")
	require.Contains(t, Sarama.PartitionDiscovery(), "two refresh intervals")
	require.NotContains(t, Java.PartitionDiscovery(), "two refresh intervals")
	require.Equal(t, []string{"Java", "franz-go"}, (Java | FranzGo).Names())
}

// Following the advice must not make a library refuse to create its consumer.
func TestAdviceRespectsClientValidation(t *testing.T) {
	for _, s := range []Set{Librdkafka, KafkaPython, KafkaPython | Aiokafka} {
		require.False(t, s.AssignorMigration().MayRoll, s.Names())
	}
	for _, s := range []Set{Java, FranzGo, Sarama} {
		require.Equal(t, wording.AssignorMigration{MayRoll: true}, s.AssignorMigration(), s.Names())
	}
	require.Equal(t, []string{"librdkafka", "kafka-python"}, Unknown.AssignorMigration().MustStop)

	const pollInterval = "max.poll.interval.ms"
	require.Contains(t, wording.AdviseLongerSession(Librdkafka.Session(60_000), 45_000, 20_000), pollInterval)
	require.NotContains(t, wording.AdviseLongerSession(Librdkafka.Session(300_000), 45_000, 20_000), pollInterval)
	require.NotContains(t, wording.AdviseLongerSession(Java.Session(60_000), 45_000, 20_000), pollInterval)
}

func TestMigrationBlockers(t *testing.T) {
	plain := Member{Subscription: subscription(t, 0, []byte("ignored")), Assignment: assignment(t, []byte{})}
	require.Empty(t, classic("range", plain).MigrationBlockers("bidirectional"))
	require.Empty(t, classic("range").MigrationBlockers("disabled"), "an empty group is always converted")
	require.Equal(t, []string{BlockedByPolicy}, classic("range", plain).MigrationBlockers("DISABLED"))
	require.Equal(t, []string{BlockedByMalformedData}, classic("range", Member{Subscription: kafkaGo}).MigrationBlockers(""))
	plain.Assignment = assignment(t, []byte{1})
	require.Equal(t, []string{BlockedByUserData}, classic("sticky", plain, plain).MigrationBlockers(""))
}

func TestEveryLibraryIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/clients.md")
	require.NoError(t, err)
	for _, p := range Unknown.all() {
		require.Contains(t, string(page), "| "+p.name)
		for _, setting := range []Setting{InstanceID, SessionTimeout, PollInterval, MetadataRefresh} {
			require.Contains(t, string(page), p.settings[setting], p.name)
		}
	}
}
