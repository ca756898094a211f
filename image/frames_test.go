package image

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

var pairTopic = kafka.UUID{7}

// builderPair builds the same topic twice. The fast builder uses the fast paths, and the slow builder never does.
type builderPair struct {
	fast, slow TopicsBuilder
	ref        TopicRef
}

func newBuilderPair(t testing.TB) *builderPair {
	w := &builderPair{fast: NewTopicsBuilder(emptyTopics), slow: NewTopicsBuilder(emptyTopics)}
	for _, b := range []*TopicsBuilder{&w.fast, &w.slow} {
		var err error
		w.ref, err = b.Add(pairTopic, "t")
		require.NoError(t, err)
	}
	return w
}

func (w *builderPair) set(t testing.TB, number int32, p *Partition) {
	require.NoError(t, w.fast.SetPartition(w.ref, number, p))
	require.NoError(t, w.slow.SetPartition(w.ref, number, p))
}

// offer packs frame into the fast builder and reports whether it was accepted. If so, it also applies the decoded
// record to the slow builder.
func (w *builderPair) offer(t testing.TB, frame []byte) bool {
	var k Packer
	var run Run
	if w.fast.ResetPacker(&k); !k.Pack(&run, frame) {
		return false
	}
	w.fast.SetRun(w.ref, &k, &run)
	m, version, err := new(record.Decoder).Decode(frame)
	require.NoError(t, err, "%x", frame)
	r := m.(*record.PartitionRecord)
	require.Equal(t, Run{TopicID: r.TopicID, First: r.PartitionID, Len: 1, Version: version}, run)
	require.Empty(t, r.UnknownTags)
	ids := convert[kafka.NodeID, int32]
	require.NoError(t, w.slow.SetPartition(w.ref, r.PartitionID, &Partition{
		ids(r.Replicas), r.Directories, ids(r.Isr), ids(r.RemovingReplicas), ids(r.AddingReplicas), ids(r.EligibleLeaderReplicas), ids(r.LastKnownElr),
		kafka.NodeID(r.Leader), r.LeaderRecoveryState, kafka.Epoch(r.LeaderEpoch), r.PartitionEpoch,
	}))
	return true
}

func (w *builderPair) requireSameBytes(t testing.TB) {
	fast, slow := w.fast.Build(), w.slow.Build()
	require.Equal(t, slow.NumPartitions(), fast.NumPartitions())
	require.Equal(t, slow.Directories(), fast.Directories())
	require.Equal(t, slow.topic(ordinal(w.ref)).row, fast.topic(ordinal(w.ref)).row)
}

func convert[To, From ~int32](list []From) (out []To) {
	for _, id := range list {
		out = append(out, To(id))
	}
	return out
}

func frameOf(t testing.TB, number int32, p *Partition, version int16) []byte {
	ids := convert[int32, kafka.NodeID]
	frame, err := record.AppendFrame(nil, &record.PartitionRecord{
		PartitionID: number, TopicID: pairTopic, Replicas: ids(p.Replicas), Isr: ids(p.Isr), RemovingReplicas: ids(p.RemovingReplicas),
		AddingReplicas: ids(p.AddingReplicas), Leader: int32(p.Leader), LeaderRecoveryState: p.LeaderRecoveryState, LeaderEpoch: int32(p.LeaderEpoch),
		PartitionEpoch: p.PartitionEpoch, Directories: p.Directories, EligibleLeaderReplicas: ids(p.Elr), LastKnownElr: ids(p.LastKnownElr),
	}, version)
	require.NoError(t, err)
	return frame
}

func TestFramesAreDecodedPartitions(t *testing.T) {
	taken := map[bool]int{}
	for seed := range uint64(100) {
		g, w := generator{rand.New(rand.NewPCG(seed, 3))}, newBuilderPair(t)
		for number := range g.Int32N(600) {
			p := g.partition()
			frame := frameOf(t, number, &p, int16(g.IntN(3)))
			if g.oneIn(3) {
				frame[g.IntN(len(frame))] ^= 1 << g.IntN(8)
			} else if g.oneIn(10) {
				frame = append(frame, 0)[:g.IntN(len(frame)+2)]
			}
			ok := w.offer(t, frame)
			if taken[ok]++; !ok {
				w.set(t, number, &p)
			}
		}
		w.requireSameBytes(t)
	}
	require.Greater(t, min(taken[true], taken[false]), 1000, "both code paths are tested")
}

func FuzzPartitionFrame(f *testing.F) {
	p := Partition{Replicas: []kafka.NodeID{0, 1, 2}, Isr: []kafka.NodeID{2, 0}, Leader: 2, Directories: []kafka.UUID{{1}, {2}, kafka.DirLost}}
	f.Add(frameOf(f, 1, &p, 1))
	f.Add(frameOf(f, 1, &Partition{Leader: kafka.NoNode}, 2))
	f.Fuzz(func(t *testing.T, frame []byte) {
		w := newBuilderPair(t)
		w.set(t, 0, &p)
		w.offer(t, frame)
		w.requireSameBytes(t)
	})
}
