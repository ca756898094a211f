package topichash

import (
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// drawnTopic returns a random topic with replicas on consecutive brokers, and occasional edge cases.
func drawnTopic(t *testing.T, g *rand.Rand) image.Topic {
	d, id := delta.New(image.Empty()), kafka.NewUUID(g.Uint64(), g.Uint64())
	name := strings.Repeat("abc", 100)[:g.IntN(260)] + []string{"x", "y", "z", "é", "é...."}[g.IntN(5)]
	require.NoError(t, d.Replay(&record.TopicRecord{Name: name, TopicID: id}))
	for number := range []int32{0, 1, 1, 2, 5, 10, 10, 256, 257}[g.IntN(9)] {
		first := g.Int32N(42)
		p := record.PartitionRecord{
			TopicID: id, PartitionID: number, Replicas: []int32{first, (first + 1) % 42, (first + 2) % 42}, Leader: -1,
		}
		switch g.Int32N(50 + 50*number) {
		case 0:
			continue
		case 1:
			p.AddingReplicas = p.Replicas[2:]
		case 2:
			p.Replicas = p.Replicas[1:]
		case 3, 4:
			p.Replicas[g.IntN(3)] = []int32{0, 42, 70_000}[g.IntN(3)]
		}
		require.NoError(t, d.Replay(&p))
	}
	topic, _ := d.Apply(image.Provenance{}).Topics().ByID(id)
	return topic
}

func TestSumUniformMatchesSumAny(t *testing.T) {
	g, h, taken := rand.New(rand.NewPCG(1, 1)), NewHasher(), map[bool]int{}
	for range 100 {
		brokers, zones, rackless := map[kafka.NodeID]string{}, []int{1, 2, 3, 3, 3, 32, 33}[g.IntN(7)], g.IntN(20)
		for id := range 42 {
			if id%zones != rackless {
				brokers[kafka.NodeID(id)] = strings.Repeat("zoné", id%zones)
			}
		}
		racks := NewRacks(maps.All(brokers))
		for range 20 {
			topic := drawnTopic(t, g)
			got, ok := h.sumUniform(racks, topic)
			if taken[ok]++; ok {
				want, err := h.sumAny(Kafka, racks, topic, new([]kafka.NodeID))
				require.NoError(t, err)
				require.Equal(t, want, got)
			}
		}
	}
	require.Greater(t, min(taken[true], taken[false]), 300, "both code paths are tested")
}

func TestTopicIsHashedWithoutAllocation(t *testing.T) {
	g, h := rand.New(rand.NewPCG(2, 2)), NewHasher()
	racks, _ := benchmarkCluster(0)
	var scratch []kafka.NodeID
	for range 50 {
		topic := drawnTopic(t, g)
		require.Zero(t, testing.AllocsPerRun(10, func() { _, _ = HashTopic(h, Kafka, racks, topic, &scratch) }))
	}
}
