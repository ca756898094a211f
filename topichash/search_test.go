package topichash

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// coordinator models Kafka's topic hash cache (GroupMetadataManager.topicHashCache).
type coordinator struct {
	rng     *rand.Rand
	image   *image.MetadataImage
	cached  map[string]int64
	elected []kafka.Offset
}

var searched = []string{"topic-0", "topic-1", "topic-2"}

// change applies random metadata records, which may change a topic's hash or evict it from the cache, and returns the
// delta.
func (c *coordinator) change() *delta.Delta {
	d, at := delta.New(c.image), c.image.Provenance()
	n := 1 + c.rng.IntN(2)
	for i := range n {
		_ = d.ReplayAt(at.Offset+kafka.Offset(i)+1, c.record()) // records that are invalid for the image are skipped
	}
	c.image = d.Apply(image.Provenance{Offset: at.Offset + kafka.Offset(n), Epoch: 1, AppendTime: at.AppendTime + 1})
	for _, t := range d.DeletedTopics() {
		delete(c.cached, t.Name)
	}
	for t := range d.TouchedTopics() {
		delete(c.cached, t.Name())
	}
	if c.rng.IntN(20) == 0 {
		clear(c.cached)
		c.elected = append(c.elected, c.image.Provenance().Offset)
	}
	return d
}

func (c *coordinator) record() record.Message {
	n := c.rng.IntN(len(searched))
	id := kafka.UUID{7, byte(n)}
	replicas := []int32{c.rng.Int32N(4), 4 + c.rng.Int32N(4)}
	switch c.rng.IntN(12) {
	case 0, 1, 2:
		rack := fmt.Sprint("rack-", c.rng.IntN(3))
		return &record.RegisterBrokerRecord{BrokerID: c.rng.Int32N(8), BrokerEpoch: 1, Rack: &rack}
	case 3:
		return &record.UnregisterBrokerRecord{BrokerID: c.rng.Int32N(8), BrokerEpoch: 1}
	case 4:
		return &record.RemoveTopicRecord{TopicID: id}
	case 5, 6:
		return &record.TopicRecord{TopicID: id, Name: searched[n]}
	case 7, 8, 9:
		return &record.PartitionRecord{TopicID: id, Replicas: replicas, Isr: replicas}
	}
	m := new(record.PartitionChangeRecord)
	m.Reset()
	m.TopicID, m.Isr = id, replicas[:1]
	return m
}

// evaluate returns the hash that the coordinator stores for a group subscribed to all topics.
func (c *coordinator) evaluate(fresh *Cache) int64 {
	var named []NamedHash
	for _, name := range searched {
		if _, ok := c.image.Topics().ByName(name); !ok {
			continue
		}
		if _, ok := c.cached[name]; !ok {
			c.cached[name], _ = fresh.Hash(Kafka, name)
		}
		named = append(named, NamedHash{name, c.cached[name]})
	}
	return NewHasher().Group(Kafka, named)
}

// Find locates every hash that a coordinator stores within maxMixes attempts, at a metadata image no later than the
// coordinator's image. Each search resumes from the result of the previous search.
func TestSearchFindsWhatCoordinatorsStore(t *testing.T) {
	mixed := 0
	for seed := range uint64(100) {
		world := &coordinator{rng: rand.New(rand.NewPCG(seed, 1)), image: image.Empty(), cached: make(map[string]int64)}
		cache := NewCache(Kafka, world.image)
		search := Search{
			Topics: searched, After: kafka.UnknownOffset, Until: math.MaxInt64, Held: make(map[string]kafka.Offset),
		}
		for range 200 {
			cache.OnMetadataUpdate(world.change())
			if world.rng.IntN(4) > 0 {
				continue
			}
			search.Hash, search.Elected = world.evaluate(cache), world.elected
			m, all := cache.Find(&search)
			require.True(t, all, "seed %d", seed)
			require.NotNil(t, m, "seed %d at %d", seed, world.image.Provenance().Offset)
			require.LessOrEqual(t, m.At, world.image.Provenance().Offset)
			if m.Computed != search.Hash {
				mixed++
			}
			search.After = m.At
			for i, name := range searched {
				search.Held[name] = m.Versions[i].From.Offset
			}
		}
	}
	require.Greater(t, mixed, 100, "hashes that match no single image")
}

// For every metadata image, the topic's recorded hash version matches the hash computed from that image.
func TestVersionsMatchEveryImage(t *testing.T) {
	for seed := range uint64(20) {
		world := &coordinator{rng: rand.New(rand.NewPCG(seed, 2)), image: image.Empty()}
		cache := NewCache(Kafka, world.image)
		cache.Subscribe(searched[0])
		var images []*image.MetadataImage
		for range 300 {
			cache.OnMetadataUpdate(world.change())
			images = append(images, world.image)
		}
		for _, name := range searched {
			versions := cache.Versions(name)
			for _, m := range images {
				hash, exists := NewCache(Kafka, m).Hash(Kafka, name)
				v := versions[InEffect(versions, m.Provenance().Offset)]
				require.Equal(t, Version{v.From, exists, hash}, v, "seed %d, %s at %d", seed, name, m.Provenance().Offset)
			}
		}
	}
}
