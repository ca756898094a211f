package delta

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// recordGenerator generates random records for three topics, the last of which spans several chunks.
type recordGenerator struct{ *rand.Rand }

var partitionCounts = []int32{1, 10, 520}

func (g recordGenerator) some(ids ...int32) []int32 {
	g.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return ids[:g.IntN(len(ids)+1)]
}

func (g recordGenerator) image(t *testing.T) *image.MetadataImage {
	d := NewSnapshot(image.Empty())
	for i, n := range partitionCounts {
		id, epochs := kafka.UUID{byte(i + 1)}, []int32{0, 250, 65530, -6}
		require.NoError(t, d.Replay(&record.TopicRecord{Name: string(rune('a' + i)), TopicID: id}))
		p := record.PartitionRecord{TopicID: id, Replicas: []int32{0, 1, 2}, LeaderEpoch: epochs[g.IntN(4)], PartitionEpoch: epochs[g.IntN(4)]}
		for p.PartitionID = range n {
			require.NoError(t, d.Replay(&p))
		}
	}
	return d.Apply(image.Provenance{})
}

func (g recordGenerator) change() *record.PartitionChangeRecord {
	c := new(record.PartitionChangeRecord)
	c.Reset()
	c.TopicID, c.PartitionID = kafka.UUID{byte(1 + g.IntN(3))}, []int32{-1, 0, 0, 0, 1, 9, 255, 256, 257, 519, 520, 9000}[g.IntN(12)]
	c.Isr, c.Leader = g.some(0, 1, 2), g.Int32N(5)-2
	switch g.IntN(40) {
	case 0, 1, 2:
		c.Isr = nil
	case 3:
		c.Isr = g.some(0, 0, 1, 2, 3)
	case 4:
		c.Leader = 3
	case 5:
		c.Replicas = append(g.some(2, 70_000), 1, 0)
	case 6:
		c.EligibleLeaderReplicas = g.some(0, 1)
	case 7:
		c.LastKnownElr = g.some(0, 1)
	case 8:
		c.LeaderRecoveryState = int8(g.IntN(3))
	case 9:
		c.AddingReplicas = g.some(1)
	case 10:
		c.RemovingReplicas = g.some(1)
	case 11:
		c.Directories = []kafka.UUID{{1}, {2}, {byte(g.IntN(9))}}
	}
	return c
}

// Replay patches partition rows in place where possible. Patching must produce the same images as merge and leave older
// images unchanged.
func TestPatchedIsMerged(t *testing.T) {
	for seed := range uint64(20) {
		g := recordGenerator{rand.New(rand.NewPCG(seed, 1))}
		patched, merged := g.image(t), recordGenerator{rand.New(rand.NewPCG(seed, 1))}.image(t)
		for range 50 {
			fast, slow := New(patched), New(merged)
			for range g.IntN(20) {
				c := g.change()
				ref, err := slow.find(c.TopicID)
				require.NoError(t, err)
				require.Equal(t, slow.merge(ref, c), fast.Replay(c), "seed %d", seed)
			}
			patched, merged = fast.Apply(image.Provenance{}), slow.Apply(image.Provenance{})
			require.True(t, merged.Equal(patched) && slow.base.Equal(fast.base), "seed %d", seed)
			require.Equal(t, slow.touched, fast.touched)
		}
	}
}

// Changes skips topics unless mayChangePlacement is true. The result must match a full comparison of every topic that a
// record referred to.
func TestChangesMatchFullComparison(t *testing.T) {
	g := recordGenerator{rand.New(rand.NewPCG(1, 2))}
	m, seen := g.image(t), map[ChangeKind]bool{}
	for range 300 {
		d := New(m)
		if g.IntN(5) == 0 {
			require.NoError(t, d.Replay(&record.RegisterBrokerRecord{BrokerID: g.Int32N(3), Rack: new(string('a' + g.Int32N(2)))}))
		}
		for range 3 {
			_ = d.Replay(g.change()) // a rejected record changes nothing
		}
		m = d.Apply(image.Provenance{})
		want := d.brokerChanges()
		for topic := range d.TouchedTopics() {
			want = append(want, d.topicChanges(topic, nil)...)
		}
		require.Equal(t, want, slices.Collect(d.Changes()))
		for _, c := range want {
			seen[c.Kind] = true
		}
	}
	require.True(t, seen[ReplicasChanged] && seen[RacksChanged])
}

func TestDistinctIsSorted(t *testing.T) {
	g := rand.New(rand.NewPCG(1, 3))
	for range 500 {
		refs, end := make([]image.TopicRef, 2+g.IntN(100)), 1<<g.IntN(20)
		for i := range refs {
			refs[i] = image.TopicRef(g.IntN(end))
		}
		require.Equal(t, slices.Compact(slices.Sorted(slices.Values(refs))), distinct(refs))
	}
}
