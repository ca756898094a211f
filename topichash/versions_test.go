package topichash

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
)

// metadataLog feeds the same metadata to several caches, and counts the hashes that the first one computes.
type metadataLog struct {
	t      *testing.T
	caches []*Cache
}

var topicIDs = map[string]kafka.TopicID{"orders": {15: 1}, "refunds": {15: 2}}

// newMetadataLog returns a log with brokers 1 to 3 in their own racks, and the subscribed topics orders and refunds. Each
// cache retains the given number of images.
func newMetadataLog(t *testing.T, caches, images int) *metadataLog {
	lines := []string{register(1, "a"), register(2, "b"), register(3, "c")}
	for name := range topicIDs {
		lines = append(lines, create(name)...)
	}
	base := applied(t, image.Empty(), lines).Image()
	l := &metadataLog{t: t}
	for range caches {
		c := NewCacheOf(Kafka, history.NewPast(base, history.PastOptions{Images: images, Touches: 100}))
		c.Subscribe("orders")
		c.Subscribe("refunds")
		l.caches = append(l.caches, c)
	}
	return l
}

func applied(t *testing.T, base *image.MetadataImage, lines []string) *delta.Delta {
	d := delta.New(base)
	for _, line := range lines {
		m, err := delta.ParseRecord(line)
		require.NoError(t, err)
		require.NoError(t, d.Replay(m))
	}
	offset := base.Provenance().Offset + 1
	d.Apply(image.Provenance{Offset: offset, Epoch: 1, AppendTime: 1000 * int64(offset+1)})
	return d
}

func (l *metadataLog) apply(lines ...string) {
	d := applied(l.t, l.caches[0].Image(), lines)
	for _, c := range l.caches {
		c.OnMetadataUpdate(d)
	}
}

// hashes returns the number of topic hashes that the first cache computes during f.
func (l *metadataLog) hashes(f func()) int {
	before := l.caches[0].Stats().Misses
	f()
	return int(l.caches[0].Stats().Misses - before)
}

func (l *metadataLog) readOrders() { l.caches[0].GroupHash(slices.Values([]string{"orders"})) }

func register(broker int, rack string) string {
	return fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"rack":%q}`, broker, rack)
}

func create(topic string) []string {
	return []string{fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, topic, topicIDs[topic]), addPartition(topic, 0)}
}

func remove(topic string) string {
	return fmt.Sprintf(`RemoveTopicRecord {"topicId":%q}`, topicIDs[topic])
}

func addPartition(topic string, partition int) string {
	return fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[1],"isr":[1],"leader":1}`, topicIDs[topic], partition)
}

func reassign(topic string, broker int) string {
	return fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"replicas":[%d],"isr":[%[2]d],"leader":%[2]d}`, topicIDs[topic], broker)
}

func dropLeader(topic string) string {
	return fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"leader":-1}`, topicIDs[topic])
}

func TestHashIsComputedOnFirstUse(t *testing.T) {
	for name, c := range map[string]struct {
		records  []string
		firstUse int
	}{
		"new partition": {[]string{addPartition("orders", 1)}, 1},
		"reassignment":  {[]string{reassign("orders", 2)}, 1},
		"new rack":      {[]string{register(1, "z")}, 1},
		"re-creation":   {append([]string{remove("orders")}, create("orders")...), 1},
		"deletion":      {[]string{remove("orders")}, 0},
		"new leader":    {[]string{dropLeader("orders")}, 0},
		"another topic": {[]string{addPartition("refunds", 1)}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := newMetadataLog(t, 1, 100)
			require.Equal(t, 1, l.hashes(l.readOrders))
			require.Zero(t, l.hashes(func() { l.apply(c.records...) }), "during the eviction")
			require.Zero(t, l.hashes(func() { l.caches[0].TakeUnsaved() }), "to persist the eviction")
			require.Equal(t, c.firstUse, l.hashes(l.readOrders), "on first use")
			require.Zero(t, l.hashes(l.readOrders), "on second use")
		})
	}
}

func TestBurstCostsWhatIsRead(t *testing.T) {
	l := newMetadataLog(t, 1, 100)
	l.readOrders()
	require.Zero(t, l.hashes(func() {
		for partition := range 20 {
			l.apply(addPartition("orders", partition+1))
		}
	}))
	require.Equal(t, 1, l.hashes(l.readOrders), "the newest hash")
	require.Equal(t, 1, l.hashes(func() { l.caches[0].Origin("orders") }), "the hash before it")
	require.Equal(t, 18, l.hashes(func() { l.caches[0].Versions("orders") }), "the others")
	require.Len(t, l.caches[0].Versions("orders"), 21)
}

func TestDroppedImagesCostOnlyWhatAStoredHashMayNeed(t *testing.T) {
	// The history drops its oldest quarter when it exceeds this many images.
	const images = 400
	fill := func(l *metadataLog, first int) {
		for partition := first; l.caches[0].Past().Oldest().Provenance().Offset == 0; partition++ {
			l.apply(addPartition("refunds", partition))
		}
	}
	t.Run("unsubscribed and unchanged topics", func(t *testing.T) {
		l := newMetadataLog(t, 1, images)
		l.caches[0].Unsubscribe("refunds")
		l.readOrders()
		require.Zero(t, l.hashes(func() { fill(l, 1) }))
		require.Zero(t, l.hashes(l.readOrders))
	})
	t.Run("more versions than a topic keeps", func(t *testing.T) {
		l := newMetadataLog(t, 1, images)
		require.Equal(t, maxVersions+1, l.hashes(func() { fill(l, 1) }), "one more hash shows where the first version began")
	})
	t.Run("a stale group", func(t *testing.T) {
		l := newMetadataLog(t, 2, images)
		q := Question{Topics: []string{"orders"}, Members: true, Stored: true, Loaded: kafka.UnknownOffset, Now: 1e9}
		q.Hash = l.caches[1].GroupHash(slices.Values(q.Topics))
		l.caches[0].Unsubscribe("refunds")
		l.apply(register(1, "z"))
		require.Equal(t, 2, l.hashes(func() { fill(l, 1) }))
		answer := l.caches[0].Assess(q)
		require.Equal(t, Stale, answer.Verdict)
		require.EqualValues(t, 2000, answer.Since)
	})
}

// A caller that stores the rows without the metadata history still gets every version.
func TestTakeChangedCompletesHistories(t *testing.T) {
	l := newMetadataLog(t, 1, 100)
	l.apply(reassign("orders", 2))
	require.Equal(t, []string{"orders"}, l.caches[0].TakeChanged())
	l.caches[0].Topic("refunds")
	l.caches[0].TakeChanged()
	l.apply(register(2, "z"))
	require.Equal(t, []string{"orders"}, slices.Collect(l.caches[0].Changed()))
	topic, _ := l.caches[0].Peek("orders")
	require.Len(t, topic.Versions, 3)
}

func TestPeekShowsTheHashAfterAnEviction(t *testing.T) {
	for _, record := range []string{reassign("orders", 2), register(1, "z"), dropLeader("orders")} {
		l := newMetadataLog(t, 1, 100)
		l.apply(record)
		require.Zero(t, l.hashes(func() { l.caches[0].Cached("orders") }))
		topic, _ := l.caches[0].Peek("orders")
		current, _ := l.caches[0].Hash(Kafka, "orders")
		require.Equal(t, current, topic.Newest().Hash, record)
	}
}

// The oracle hashes every image as it arrives. The lazy cache is read rarely, in any order, and outlives many images.
func TestLazyVersionsMatchEagerOnes(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		l := newMetadataLog(t, 1, []int{8, 200}[seed%2])
		lazy, eager := l.caches[0], &Topic{Subscribers: 1}
		eager.begin(lazy.Image().Provenance())
		observe := func() {
			v := Version{From: lazy.Image().Provenance()}
			v.Hash, v.Exists = NewCache(Kafka, lazy.Image()).Hash(Kafka, "orders")
			eager.add(v)
		}
		observe()
		lazy.Topic("orders")
		rarity := 3 + random.IntN(200)
		for range 400 {
			l.apply(randomChange(random, lazy.Image())...)
			observe()
			switch random.IntN(rarity) {
			case 0:
				require.Equal(t, eager.Newest().Hash, lazy.newest(lazy.topics["orders"]).Hash, "seed %d", seed)
				require.True(t, lazy.IsCached("orders"))
			case 1:
				origin, _ := lazy.Origin("orders")
				require.Equal(t, eager.Newest().From, origin, "seed %d", seed)
			case 2:
				topic, _ := lazy.Topic("orders")
				require.Equal(t, eager.Versions, topic.Versions, "seed %d", seed)
				require.Equal(t, eager.Since, topic.Since, "seed %d", seed)
				require.Equal(t, eager.first, topic.first, "seed %d", seed)
			}
		}
	}
}

func randomChange(random *rand.Rand, m *image.MetadataImage) []string {
	name := []string{"orders", "refunds"}[random.IntN(2)]
	topic, exists := m.Topics().ByName(name)
	if !exists {
		return create(name)
	}
	broker := 1 + random.IntN(3)
	changes := []string{
		remove(name), addPartition(name, topic.NumPartitions()), dropLeader(name), reassign(name, broker),
		reassign(name, 1), register(broker, []string{"a", "b"}[random.IntN(2)]),
	}
	return []string{changes[random.IntN(len(changes))]}
}

// An image may have many rack changes. The history must keep them for as long as a hash may be computed from the image.
func TestRackChangesLastAsLongAsTheirImages(t *testing.T) {
	const images = 8
	l := newMetadataLog(t, 1, images)
	l.readOrders()
	for rack := range images {
		name := fmt.Sprint("rack-", rack)
		l.apply(register(1, name), register(2, name), register(3, name))
	}
	require.Len(t, l.caches[0].Versions("orders"), 1+images)
}
