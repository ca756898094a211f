package image

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// model is a map-based reference implementation of TopicsImage.
type model map[string]*modelTopic

type modelTopic struct {
	id         kafka.TopicID
	partitions map[int32]Partition
}

func (m model) clone() model {
	c := make(model, len(m))
	for name, t := range m {
		c[name] = &modelTopic{t.id, maps.Clone(t.partitions)}
	}
	return c
}

func requireModel(t *testing.T, want model, got *TopicsImage) {
	t.Helper()
	require.Equal(t, len(want), got.NumTopics())
	partitions := 0
	for name, topic := range want {
		byName, ok := got.ByName(name)
		require.True(t, ok, "topic %s by name", name)
		byID, ok := got.ByID(topic.id)
		require.True(t, ok, "topic %s by id", name)
		require.True(t, byName.SameRows(byID))
		require.Equal(t, topic.id, byName.ID())
		require.Equal(t, name, byID.Name())
		require.Equal(t, len(topic.partitions), byName.NumPartitions())
		last := int32(-1)
		for number, p := range byName.Partitions() {
			w, ok := topic.partitions[number]
			require.True(t, ok && number > last, "topic %s has partition %d after %d", name, number, last)
			require.True(t, w.Equal(p), "topic %s partition %d: want %+v, got %+v", name, number, w, *p)
			replicas, ok := byName.AppendReplicas(nil, number)
			require.True(t, ok && slices.Equal(w.Replicas, replicas))
			leader, ok := byName.Leader(number)
			require.True(t, ok && leader == w.Leader)
			_, hasNext := topic.partitions[number+1]
			_, ok = byName.Leader(number + 1)
			require.True(t, ok == hasNext)
			last = number
		}
		walk, dense := byName.Replicas(), int32(0)
		for ; ; dense++ {
			replicas, ok := walk.Next(nil)
			w, exists := topic.partitions[dense]
			require.Equal(t, exists, ok)
			if !ok {
				break
			}
			require.Equal(t, w.Replicas, replicas)
		}
		partitions += len(topic.partitions)
	}
	require.Equal(t, partitions, got.NumPartitions())
}

// generator generates random partitions. Most are ordinary, but some do not fit any packed row layout.
type generator struct{ *rand.Rand }

func (g generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g generator) partition() (p Partition) {
	for _, id := range g.Perm(9)[:g.replicas()] {
		node := kafka.NodeID(id)
		if g.oneIn(50) {
			node = kafka.NodeID(70_000 + id)
		}
		p.Replicas = append(p.Replicas, node)
		p.Directories = append(p.Directories, g.directory(node))
	}
	p.Isr = g.some(p.Replicas)
	p.Leader = kafka.NoNode
	if len(p.Replicas) > 0 && !g.oneIn(8) {
		p.Leader = p.Replicas[g.IntN(len(p.Replicas))]
	}
	p.LeaderRecoveryState = int8(g.IntN(2))
	p.LeaderEpoch = kafka.Epoch(g.Uint32() >> (1 + g.IntN(31)))
	p.PartitionEpoch = int32(g.Uint32() >> (1 + g.IntN(31)))
	if g.oneIn(10) {
		p.Elr, p.LastKnownElr = g.some(p.Replicas), g.some(p.Replicas)
	}
	if g.oneIn(20) {
		g.distort(&p)
	}
	return p
}

func (g generator) replicas() int {
	if g.oneIn(20) {
		return g.IntN(8)
	}
	return 3
}

func (g generator) directory(node kafka.NodeID) kafka.UUID {
	switch g.IntN(12) {
	case 0:
		return kafka.DirMigrating
	case 1:
		return kafka.DirUnassigned
	case 2:
		return kafka.DirLost
	case 3:
		return kafka.NewUUID(uint64(node), 100+uint64(g.IntN(20))) // some get no slot
	}
	return kafka.NewUUID(uint64(node), 100)
}

func (g generator) some(ids []kafka.NodeID) []kafka.NodeID {
	picked := make([]kafka.NodeID, 0, len(ids))
	for _, i := range g.Perm(len(ids))[:g.IntN(len(ids)+1)] {
		picked = append(picked, ids[i])
	}
	return picked
}

// distort modifies p the way a reassignment or a bug might.
func (g generator) distort(p *Partition) {
	switch g.IntN(5) {
	case 0:
		p.AddingReplicas, p.RemovingReplicas = []kafka.NodeID{90, 91}, g.some(p.Replicas)
	case 1:
		p.Isr = append(p.Isr, 1234)
	case 2:
		p.Leader = 1 << 30
	case 3:
		p.Elr = []kafka.NodeID{5, 5}
	case 4:
		p.Isr = append(p.Isr, p.Isr...)
	}
}

// After any sequence of operations, the image must match the model. It must also stay unchanged when later images are
// built from it (invariant 2).
func TestTopicsMatchModel(t *testing.T) {
	for seed := range sampling.Pick[uint64](30, 4) {
		g := generator{rand.New(rand.NewPCG(seed, 1))}
		img, want := emptyTopics, model{}
		type version struct {
			img  *TopicsImage
			want model
		}
		var history []version
		for range 60 {
			b := NewTopicsBuilder(img)
			for range g.IntN(40) {
				step(t, g, &b, want)
			}
			before := img
			img = b.Build()
			requireModel(t, want, img)
			if g.oneIn(5) {
				requireDifference(t, before, img)
				history = append(history, version{img, want.clone()})
			}
		}
		for _, v := range history {
			requireModel(t, v.want, v.img)
		}
	}
}

// requireDifference checks that the partitions that TopicBlock.Without skips are the same in both images, which must
// have at most one block.
func requireDifference(t *testing.T, a, b *TopicsImage) {
	skipped := func(img, other *TopicsImage) map[string]string {
		var others TopicBlock
		for others = range other.Blocks() {
		}
		all, key := make(map[string]string), func(t Topic, n int32) string { return fmt.Sprint(t.ID(), t.Name(), "/", n) }
		for block := range img.Blocks() {
			for topic := range block.Topics {
				for number, p := range topic.Partitions() {
					all[key(topic, number)] = fmt.Sprint(*p)
				}
			}
			for topic, number := range block.Without(others) {
				require.NotEmpty(t, all[key(topic, number)])
				delete(all, key(topic, number))
			}
		}
		return all
	}
	require.Equal(t, skipped(a, b), skipped(b, a))
	require.Empty(t, skipped(b, emptyTopics))
	require.Len(t, skipped(b, b), b.NumPartitions())
}

// step applies one random operation to both the builder and the model.
func step(t *testing.T, g generator, b *TopicsBuilder, want model) {
	name := fmt.Sprintf("topic-%d", g.IntN(30))
	topic, exists := want[name]
	switch {
	case !exists:
		id := kafka.NewUUID(g.Uint64(), g.Uint64())
		_, err := b.Add(id, name)
		require.NoError(t, err)
		want[name] = &modelTopic{id, map[int32]Partition{}}
		return
	case g.oneIn(15):
		ref, ok := b.FindName(name)
		require.True(t, ok)
		b.Remove(ref)
		delete(want, name)
		return
	case g.oneIn(40):
		ref, _ := b.FindID(topic.id)
		b.Clear(ref)
		clear(topic.partitions)
		return
	}
	ref, ok := b.FindID(topic.id)
	require.True(t, ok)
	number := int32(g.IntN(10))
	if g.oneIn(10) {
		number = int32(g.IntN(900))
	}
	p := g.partition()
	require.NoError(t, b.SetPartition(ref, number, &p))
	topic.partitions[number] = p
	var got Partition
	require.True(t, b.Partition(ref, number, &got))
	require.True(t, p.Equal(&got), "want %+v, got %+v", p, got)
}

// TestLargeTopic fills thousands of partitions in order, as a snapshot does, and then raises the replication factor
// from two to three.
func TestLargeTopic(t *testing.T) {
	b := NewTopicsBuilder(emptyTopics)
	ref, err := b.Add(kafka.UUID{7}, "large")
	require.NoError(t, err)
	const n = 5000
	set := func(number int32, replicas ...kafka.NodeID) {
		p := Partition{Replicas: replicas, Isr: replicas, Leader: replicas[0], Directories: make([]kafka.UUID, len(replicas))}
		require.NoError(t, b.SetPartition(ref, number, &p))
	}
	for i := range int32(n) {
		set(i, 1, 2)
	}
	two := b.Build()
	size := packedBytes(two)
	b = NewTopicsBuilder(two)
	for i := range int32(n) {
		set(i, 1, 2, 3)
	}
	three := b.Build()
	for _, img := range []*TopicsImage{two, three} {
		topic, ok := img.ByName("large")
		require.True(t, ok)
		require.Equal(t, n, topic.NumPartitions())
	}
	require.LessOrEqual(t, packedBytes(three), size+3*n, "the rows are repacked once all partitions have three replicas")
}

func packedBytes(img *TopicsImage) (n int) {
	for topic := range img.All() {
		n += len(topic.row.data)
		for _, c := range topic.row.extraChunks() {
			n += len(c.rows)
		}
	}
	return n
}

func TestSetPartitionRefusesImpossibleNumbers(t *testing.T) {
	b := NewTopicsBuilder(emptyTopics)
	ref, err := b.Add(kafka.UUID{7}, "t")
	require.NoError(t, err)
	require.Error(t, b.SetPartition(ref, -1, &Partition{}))
	require.Error(t, b.SetPartition(ref, MaxPartitions, &Partition{}))
	require.NoError(t, b.SetPartition(ref, MaxPartitions-1, &Partition{Leader: kafka.NoNode}))
	require.Less(t, packedBytes(b.Build()), 1<<16, "a high partition number allocates one chunk, not all preceding chunks")
}

func TestSubsetsAreACode(t *testing.T) {
	seen := map[subset]bool{}
	replicas := []kafka.NodeID{10, 11, 12, 13}
	for code := range uint8(subsetCodes) {
		list := appendSubset(nil, replicas, code)
		r := packed{count: 4, replicas: [4]kafka.NodeID(replicas)}
		require.True(t, r.setSubset(&r.isr, list))
		require.Equal(t, code, r.isr)
		seen[subsets[code]] = true
	}
	require.Len(t, seen, subsetCodes)
}

// Exporting and re-importing the rows must produce the same topics.
func TestRowsRoundTrip(t *testing.T) {
	g := generator{rand.New(rand.NewPCG(7, 7))}
	b := NewTopicsBuilder(emptyTopics)
	want := model{}
	for range 3000 {
		step(t, g, &b, want)
	}
	img := b.Build()
	restored := NewTopicsBuilder(emptyTopics)
	require.NoError(t, restored.LoadDirectories(img.Directories()))
	for topic := range img.All() {
		ref, err := restored.Add(topic.ID(), topic.Name())
		require.NoError(t, err)
		for key, rows := range topic.Rows() {
			require.NoError(t, restored.LoadRows(ref, key, rows))
		}
	}
	back := restored.Build()
	requireModel(t, want, back)
	require.True(t, img.Equal(back))
}

func TestDamagedRowsAreRefused(t *testing.T) {
	g := generator{rand.New(rand.NewPCG(8, 8))}
	b := NewTopicsBuilder(emptyTopics)
	want := model{}
	for range 2000 {
		step(t, g, &b, want)
	}
	img := b.Build()
	for topic := range img.All() {
		for _, rows := range topic.Rows() {
			for range min(200, 200*len(rows)) {
				damaged := []byte(rows)
				damaged[g.IntN(len(damaged))] ^= 1 << g.IntN(8)
				tryRows(t, img, string(damaged[:len(damaged)-g.IntN(3)]))
			}
		}
	}
}

// tryRows loads packed partition rows and, if they are accepted, decodes all of them.
func tryRows(t *testing.T, img *TopicsImage, rows string) {
	b := NewTopicsBuilder(emptyTopics)
	require.NoError(t, b.LoadDirectories(img.Directories()))
	ref, err := b.Add(kafka.UUID{1}, "t")
	require.NoError(t, err)
	if err := b.LoadRows(ref, 0, rows); err != nil {
		require.ErrorIs(t, err, ErrBadRows)
		return
	}
	for range b.Topic(ref).Partitions() {
	}
	require.NotNil(t, b.Build())
}

func TestChangedRows(t *testing.T) {
	b := NewTopicsBuilder(emptyTopics)
	ref, err := b.Add(kafka.UUID{1}, "t")
	require.NoError(t, err)
	p := Partition{Leader: kafka.NoNode}
	for i := range int32(600) {
		require.NoError(t, b.SetPartition(ref, i, &p))
	}
	first := b.Build()
	b = NewTopicsBuilder(first)
	require.NoError(t, b.SetPartition(ref, 300, &p))
	second := b.Build()
	before, _ := first.ByName("t")
	after, _ := second.ByName("t")
	var keys []uint32
	for key := range after.ChangedRows(before) {
		keys = append(keys, key)
	}
	require.Equal(t, []uint32{1}, keys)
	b = NewTopicsBuilder(second)
	b.Clear(ref)
	cleared, _ := b.Build().ByName("t")
	keys = nil
	for key, rows := range cleared.ChangedRows(after) {
		keys = append(keys, key)
		require.Empty(t, rows)
	}
	require.ElementsMatch(t, []uint32{0, 1, 2}, keys)
}
