package health

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

func idOf(topic int) kafka.TopicID {
	return kafka.TopicID{1, byte(topic >> 16), byte(topic >> 8), byte(topic)}
}

// large is the three brokers with so many more topics, all in order.
func large(t testing.TB, topics int, partitions int32) *image.MetadataImage {
	d, all := delta.New(imageOf(t, image.Empty(), three)), []int32{1, 2, 3}
	for i := range topics {
		require.NoError(t, d.Replay(&record.TopicRecord{Name: fmt.Sprint("t", i), TopicID: idOf(i)}))
		for p := range partitions {
			require.NoError(t, d.Replay(&record.PartitionRecord{TopicID: idOf(i), PartitionID: p, Replicas: all, Isr: all, Leader: 1}))
		}
	}
	return d.Apply(image.Provenance{Offset: 1, Epoch: 1})
}

// randomChange is the records of one, to a topic or to what partitions are judged by.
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
		resource := pick(`4,"resourceName":""`, fmt.Sprintf(`2,"resourceName":"t%d"`, topic))
		return fmt.Sprintf(`ConfigRecord {"resourceType":%s,"name":"min.insync.replicas","value":"%d"}`, resource, broker)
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
		change := randomChange(r, m, 30*r.IntN(32)) // few, so that partitions which are named get well again
		m = imageOf(t, m, change)
		require.Equal(t, Of(m, nil), c.Of(m, nil), "after step %d: %s", step, change)
	}
}

func shrunk(t testing.TB, m *image.MetadataImage, topic int) *image.MetadataImage {
	return imageOf(t, m, fmt.Sprintf(`PartitionChangeRecord {"topicId":"%s","partitionId":0,"isr":[1,2]}`, idOf(topic)))
}

func TestCacheKeepsWhatHasNotChanged(t *testing.T) {
	var c Cache
	m := large(t, 2000, 1)
	c.Of(m, nil)
	before := c.counts
	require.Equal(t, 1, c.Of(shrunk(t, m, 1000), nil).UnderReplicated.Count)
	var anew int
	for block, f := range c.counts {
		if f != before[block] {
			anew++
		}
	}
	require.Len(t, c.counts, 8)
	require.Equal(t, 2, anew, "the one that has changed, and the first for the name of orders")
}

// BenchmarkAfterAChange is what status and the metrics take after an ISR has shrunk.
func BenchmarkAfterAChange(b *testing.B) {
	for _, topics := range []int{1000, 1_000_000} {
		m := large(b, topics, 10)
		images := [...]*image.MetadataImage{m, shrunk(b, m, topics/2)}
		var c Cache
		c.Of(m, nil)
		b.Run(fmt.Sprint(topics, " topics"), func(b *testing.B) {
			for i := 1; b.Loop(); i++ {
				c.Of(images[i%2], nil)
			}
		})
		b.Run(fmt.Sprint(topics, " topics, all partitions"), func(b *testing.B) {
			for b.Loop() {
				Of(m, nil)
			}
		})
	}
}
