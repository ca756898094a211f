package health

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/fault"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

func idOf(topic int) kafka.TopicID {
	return kafka.TopicID{1, byte(topic >> 16), byte(topic >> 8), byte(topic)}
}

// large returns the three-broker cluster with the given number of additional healthy topics.
func large(t testing.TB, topics int, partitions int32) *image.MetadataImage {
	d, all := delta.New(imageOf(t, image.Empty(), three)), []int32{1, 2, 3}
	for i := range topics {
		require.NoError(t, d.Replay(&record.TopicRecord{Name: fmt.Sprint("t", i), TopicID: idOf(i)}))
		for p := range partitions {
			require.NoError(t, d.Replay(&record.PartitionRecord{
				TopicID: idOf(i), PartitionID: p, Replicas: all, Isr: all, Leader: 1,
			}))
		}
	}
	return d.Apply(image.Provenance{Offset: 1, Epoch: 1})
}

func ofTopic(topic int) string { return fmt.Sprintf(`2,"resourceName":"t%d"`, topic) }

func setting(resource, name, value string) string {
	return fmt.Sprintf(`ConfigRecord {"resourceType":%s,"name":%q,"value":%s}`, resource, name, value)
}

// randomChange returns the records of a random change to a topic, a broker or a setting.
func randomChange(r *rand.Rand, m *image.MetadataImage, topic int) string {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	id, broker := fmt.Sprintf(`"topicId":"%s"`, idOf(topic)), 1+r.IntN(3)
	if _, exists := m.Topics().ByID(idOf(topic)); !exists {
		return fmt.Sprintf("TopicRecord {\"name\":\"t%d\",%s}\n"+`PartitionRecord {%[2]s,"partitionId":0,"replicas":[%d],"isr":[%[3]d],"leader":%[3]d}`, topic, id, broker)
	}
	switch r.IntN(20) {
	case 0:
		return fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":%[1]d,"fenced":%s}`, broker, pick("1", "-1", "-1"))
	case 1:
		return setting(pick(`4,"resourceName":""`, `4,"resourceName":"1"`), "min.insync.replicas", pick(`"1"`, `"2"`, `"3"`, "null"))
	case 5, 6, 7, 8:
		return setting(ofTopic(topic), pick("min.insync.replicas", "min.insync.replicas", "retention.ms"), pick(`"1"`, `"2"`, `"3"`, "null"))
	case 2:
		return `FeatureLevelRecord {"name":"metadata.version","featureLevel":` + pick("28", "29") + `}`
	case 3, 4:
		return "RemoveTopicRecord {" + id + "}"
	}
	const whole = `"isr":[1,2,3],"leader":1`
	return `PartitionRecord {` + id + `,"partitionId":0,"replicas":[1,2,3],` + pick(whole, whole, whole, whole,
		`"isr":[1,2],"leader":1,"addingReplicas":[3]`, `"isr":[2],"leader":2`, `"isr":[],"leader":-1,"eligibleLeaderReplicas":[3]`,
		whole+`,"directories":["AAAAAAAAAAEAAAAAAAAAFw","AAAAAAAAAAEAAAAAAAAAEg","AAAAAAAAAAEAAAAAAAAAEw"]`) + `}`
}

func TestCacheIsOf(t *testing.T) {
	r, m := rand.New(rand.NewPCG(1, 2)), large(t, 900, 1)
	var c Cache
	for step := range 400 {
		change := randomChange(r, m, 30*r.IntN(32)) // few topics, so that named partitions recover
		m = imageOf(t, m, change)
		require.Equal(t, Of(m, nil), c.Of(m, nil), "after step %d: %s", step, change)
	}
}

func TestCacheRecoversFromAPanic(t *testing.T) {
	var c Cache
	m := large(t, 10, 1)
	c.Of(m, nil)
	m = imageOf(t, m, setting(ofTopic(1), "min.insync.replicas", `"3"`))
	defer fault.Inject("health", "", 1)()
	require.Panics(t, func() { c.Of(m, nil) })
	require.Equal(t, Of(m, nil), c.Of(m, nil))
}

func shrunk(t testing.TB, m *image.MetadataImage, topic int) *image.MetadataImage {
	return imageOf(t, m, fmt.Sprintf(`PartitionChangeRecord {"topicId":"%s","partitionId":0,"isr":[1,2]}`, idOf(topic)))
}

func TestCacheKeepsWhatHasNotChanged(t *testing.T) {
	m := large(t, 2000, 1)
	for name, c := range map[string]struct {
		next            *image.MetadataImage
		recomputed      int // the changed block, plus the first block to name orders
		underReplicated int
	}{
		"ISR":                 {shrunk(t, m, 1000), 2, 1},
		"min.insync.replicas": {imageOf(t, m, setting(ofTopic(1000), "min.insync.replicas", `"3"`)), 2, 0},
		"another setting":     {imageOf(t, m, setting(ofTopic(1000), "retention.ms", `"3"`)), 0, 0},
	} {
		var cache Cache
		cache.Of(m, nil)
		before, recomputed := maps.Clone(cache.counts), 0
		require.Equal(t, c.underReplicated, cache.Of(c.next, nil).UnderReplicated.Count, name)
		require.Equal(t, Of(c.next, nil), cache.Of(c.next, nil), name)
		for block, f := range cache.counts {
			if f != before[block] {
				recomputed++
			}
		}
		require.Len(t, cache.counts, 8, name)
		require.Equal(t, c.recomputed, recomputed, name)
	}
}

// BenchmarkAfterAChange measures the cost of a status or metrics request after one metadata change.
func BenchmarkAfterAChange(b *testing.B) {
	for _, topics := range []int{1000, 1_000_000} {
		m := withSettings(b, large(b, topics, 10), topics)
		after := func(change string, next *image.MetadataImage) {
			var c Cache
			c.Of(m, nil)
			b.Run(fmt.Sprint(topics, " topics, ", change), func(b *testing.B) {
				for i := 1; b.Loop(); i++ {
					c.Of([...]*image.MetadataImage{m, next}[i%2], nil)
				}
			})
		}
		after("ISR", shrunk(b, m, topics/2))
		after("setting of a topic", imageOf(b, m, setting(ofTopic(topics/2), "min.insync.replicas", `"3"`)))
		after("broker", imageOf(b, m, `BrokerRegistrationChangeRecord {"brokerId":1,"brokerEpoch":1,"fenced":1}`))
	}
}

// withSettings returns a copy of m in which each topic has its own min.insync.replicas override.
func withSettings(t testing.TB, m *image.MetadataImage, topics int) *image.MetadataImage {
	d := delta.New(m)
	for i := range topics {
		require.NoError(t, d.Replay(&record.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: fmt.Sprint("t", i), Name: "min.insync.replicas", Value: new("2")}))
	}
	return d.Apply(m.Provenance())
}
