package health

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

func imageOf(t testing.TB, base *image.MetadataImage, records string) *image.MetadataImage {
	d := delta.New(base)
	for line := range strings.SplitSeq(strings.TrimSpace(records), "\n") {
		m, err := delta.ParseRecord(strings.TrimSpace(line))
		require.NoError(t, err)
		require.NoError(t, d.Replay(m))
	}
	return d.Apply(image.Provenance{Offset: base.Provenance().Offset + 1, Epoch: 1})
}

const (
	topic = `"topicId":"AAAAAAAAAAAAAAAAAAAABQ"`
	three = `
	FeatureLevelRecord {"name":"metadata.version","featureLevel":29}
	RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false,"rack":null,"logDirs":["AAAAAAAAAAEAAAAAAAAAEQ"],"features":[{"name":"metadata.version","minSupportedVersion":7,"maxSupportedVersion":33}]}
	RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false,"rack":null,"logDirs":["AAAAAAAAAAEAAAAAAAAAEg"],"features":[{"name":"metadata.version","minSupportedVersion":7,"maxSupportedVersion":29}]}
	RegisterBrokerRecord {"brokerId":3,"brokerEpoch":3,"fenced":false,"rack":null,"logDirs":["AAAAAAAAAAEAAAAAAAAAEw"],"features":[{"name":"metadata.version","minSupportedVersion":7,"maxSupportedVersion":33}]}
	TopicRecord {"name":"orders",` + topic + `}
	ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"2"}
	PartitionRecord {` + topic + `,"partitionId":0,"replicas":[1,2,3],"isr":[1,2,3],"leader":1}
	PartitionRecord {` + topic + `,"partitionId":1,"replicas":[2,3],"isr":[2,3],"leader":2}`
)

// In a healthy cluster, only the partition with two replicas is affected by a restart.
func TestHealthy(t *testing.T) {
	h := Of(imageOf(t, image.Empty(), three), nil)
	one := Partitions{1, []Partition{{Topic: "orders", Number: 1}}}
	require.Equal(t, &Health{
		Restarts: []Restart{{Broker: 2, BelowMinISR: one}, {Broker: 3, BelowMinISR: one}},
		Upgrade:  Upgrade{Level: 29, Supported: 29, HeldBackBy: []Node{{ID: 2}}},
	}, h)
}

// TestBrokersDown checks the reported problems as broker 3 goes down, followed by broker 2.
func TestBrokersDown(t *testing.T) {
	m := imageOf(t, imageOf(t, image.Empty(), three), `
	PartitionChangeRecord {`+topic+`,"partitionId":0,"isr":[1,2]}
	PartitionChangeRecord {`+topic+`,"partitionId":1,"isr":[2]}
	BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":3,"fenced":1}`)
	h := Of(m, nil)
	require.Equal(t, []kafka.NodeID{3}, h.Down)
	require.Equal(t, 2, h.UnderReplicated.Count)
	require.Equal(t, 1, h.UnderMinISR.Count)
	require.Equal(t, []Restart{
		{Broker: 1, BelowMinISR: Partitions{1, []Partition{{Topic: "orders"}}}},
		{Broker: 2, Leaderless: Partitions{1, []Partition{{Topic: "orders", Number: 1}}}, BelowMinISR: Partitions{1, []Partition{{Topic: "orders"}}}},
	}, h.Restarts)

	h = Of(imageOf(t, m, `
	PartitionChangeRecord {`+topic+`,"partitionId":0,"isr":[1]}
	PartitionChangeRecord {`+topic+`,"partitionId":1,"isr":[],"leader":-1,"eligibleLeaderReplicas":[2]}
	BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"inControlledShutdown":1}`), nil)
	require.Equal(t, []kafka.NodeID{2, 3}, h.Down)
	require.Equal(t, Partitions{1, []Partition{{Topic: "orders", Number: 1, Mends: []kafka.NodeID{2}}}}, h.Leaderless)
}

// A reassignment to a broker that is down is reported as waiting. A replica is reported as offline if its broker no
// longer has the replica's log directory.
func TestWaitingAndOffline(t *testing.T) {
	h := Of(imageOf(t, imageOf(t, image.Empty(), three), `
	BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":3,"fenced":1}
	PartitionRecord {`+topic+`,"partitionId":0,"replicas":[1,3],"isr":[1],"leader":1,"addingReplicas":[3],"directories":["AAAAAAAAAAEAAAAAAAAAEQ","AAAAAAAAAAAAAAAAAAAAAQ"]}
	PartitionRecord {`+topic+`,"partitionId":1,"replicas":[2,1],"isr":[1],"leader":1,"directories":["AAAAAAAAAAEAAAAAAAAAFw","AAAAAAAAAAEAAAAAAAAAEQ"]}`), nil)
	require.Equal(t, 1, h.Waiting.Count)
	require.Equal(t, Partitions{1, []Partition{{Topic: "orders", Number: 1}}}, h.OfflineDirectory)
}

// Restarting a broker does not recover a partition if its replica is on a failed disk.
func TestDiskOfEligibleLeaderFails(t *testing.T) {
	h := Of(imageOf(t, imageOf(t, image.Empty(), three), `
	PartitionRecord {`+topic+`,"partitionId":1,"replicas":[2,3],"isr":[],"leader":-1,"eligibleLeaderReplicas":[2,3],"directories":["AAAAAAAAAAEAAAAAAAAAFw","AAAAAAAAAAEAAAAAAAAAEw"]}`), nil)
	require.Equal(t, []Partition{{Topic: "orders", Number: 1, Mends: []kafka.NodeID{3}}}, h.Leaderless.First)
}

func TestCache(t *testing.T) {
	var c Cache
	m := imageOf(t, image.Empty(), three)
	first := c.Of(m, nil)
	require.Same(t, first, c.Of(imageOf(t, m, `NoOpRecord {}`), nil), "nothing relevant has changed")
	require.NotSame(t, first, c.Of(imageOf(t, m, `BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":3,"fenced":1}`), nil))
}

// The min.insync.replicas value from the leader's server.properties is used. If no broker has reported a value, Kafka's
// default is assumed.
func TestMinISRFromStaticConfig(t *testing.T) {
	m := imageOf(t, image.Empty(), three+`
	ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":null}
	PartitionChangeRecord {`+topic+`,"partitionId":1,"isr":[2]}`)
	h := Of(m, nil)
	require.True(t, h.AssumedMinISR)
	require.Zero(t, h.UnderMinISR.Count)

	reported := new(brokerconfig.Told).With(2, []brokerconfig.Config{{Name: "min.insync.replicas", Value: "2"}})
	h = Of(m, reported)
	require.False(t, h.AssumedMinISR)
	require.Equal(t, Partitions{1, []Partition{{Topic: "orders", Number: 1}}}, h.UnderMinISR)
}

// A partition with fewer replicas than min.insync.replicas accepts writes if all of them are in sync.
func TestFewerReplicasThanMinISR(t *testing.T) {
	h := Of(imageOf(t, image.Empty(), three+`
	PartitionChangeRecord {`+topic+`,"partitionId":0,"replicas":[1],"isr":[1]}`), nil)
	require.Zero(t, h.UnderMinISR.Count)
}

// Without eligible leader replicas, the last in-sync broker stays in the ISR and can recover the partition.
func TestLastInSync(t *testing.T) {
	h := Of(imageOf(t, imageOf(t, image.Empty(), three), `
	PartitionChangeRecord {`+topic+`,"partitionId":1,"isr":[3],"leader":-1}`), nil)
	require.Equal(t, []Partition{{Topic: "orders", Number: 1, Mends: ids{3}, AfterCrash: ids{3}}}, h.Leaderless.First)
	require.Equal(t, 1, h.UnderMinISR.Count)
}

// Partitions of __consumer_offsets are also counted on their own, because they stop offset commits.
func TestOffsetsUnderMinISR(t *testing.T) {
	const offsets = `"topicId":"AAAAAAAAAAAAAAAAAAAACQ"`
	m := imageOf(t, image.Empty(), three+`
	PartitionChangeRecord {`+topic+`,"partitionId":1,"isr":[2]}
	TopicRecord {"name":"__consumer_offsets",`+offsets+`}
	ConfigRecord {"resourceType":2,"resourceName":"__consumer_offsets","name":"min.insync.replicas","value":"2"}
	PartitionRecord {`+offsets+`,"partitionId":0,"replicas":[1,2,3],"isr":[1,2],"leader":1}
	PartitionRecord {`+offsets+`,"partitionId":1,"replicas":[1,2,3],"isr":[1],"leader":1}`)
	for _, h := range []*Health{Of(m, nil), new(Cache).Of(m, nil)} {
		require.Equal(t, 2, h.UnderMinISR.Count)
		require.Equal(t, Partitions{1, []Partition{{Topic: kafka.OffsetsTopic, Number: 1}}}, h.OffsetsUnderMinISR)
	}
}
