package health

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/test/harness/sampling"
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
	for step := range sampling.Pick(400, 60) {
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

func directoryOf(broker int32, n int) kafka.UUID { return kafka.UUID{2, byte(broker), byte(n)} }

func registration(broker int32, directories ...int) *record.RegisterBrokerRecord {
	r := &record.RegisterBrokerRecord{BrokerID: broker, BrokerEpoch: int64(broker)}
	for _, n := range directories {
		r.LogDirs = append(r.LogDirs, directoryOf(broker, n))
	}
	return r
}

// replay returns the image that results from the records that write passes to add.
func replay(t testing.TB, m *image.MetadataImage, write func(add func(record.Message))) *image.MetadataImage {
	d := delta.New(m)
	write(func(r record.Message) {
		if err := d.Replay(r); err != nil {
			t.Fatal(err)
		}
	})
	return d.Apply(image.Provenance{Offset: m.Provenance().Offset + 1, Epoch: 1})
}

// spread returns a healthy cluster whose partitions have three random replicas, each in one of two log directories.
func spread(t testing.TB, r *rand.Rand, brokers int32, topics int, partitions func() int32) *image.MetadataImage {
	return replay(t, imageOf(t, image.Empty(), `FeatureLevelRecord {"name":"metadata.version","featureLevel":29}`), func(add func(record.Message)) {
		for id := range brokers {
			add(registration(id+1, 0, 1))
		}
		for i := range topics {
			add(&record.TopicRecord{Name: fmt.Sprint("t", i), TopicID: idOf(i)})
			for number := range partitions() {
				p := &record.PartitionRecord{TopicID: idOf(i), PartitionID: number}
				for len(p.Replicas) < 3 {
					if id := 1 + r.Int32N(brokers); !slices.Contains(p.Replicas, id) {
						p.Replicas, p.Directories = append(p.Replicas, id), append(p.Directories, directoryOf(id, r.IntN(2)))
					}
				}
				p.Isr, p.Leader = p.Replicas, p.Replicas[0]
				add(p)
			}
		}
	})
}

// withBroker stops or starts a broker as a controller does: it changes the registration, and the ISR and leader of each
// partition that has a replica on the broker.
func withBroker(t testing.TB, m *image.MetadataImage, broker int32, running bool) *image.MetadataImage {
	return replay(t, m, func(add func(record.Message)) {
		add(&record.BrokerRegistrationChangeRecord{BrokerID: broker, BrokerEpoch: int64(broker), Fenced: map[bool]int8{true: -1, false: 1}[running]})
		for topic := range m.Topics().All() {
			for number, p := range topic.Partitions() {
				if !slices.Contains(p.Replicas, kafka.NodeID(broker)) {
					continue
				}
				change := &record.PartitionChangeRecord{TopicID: topic.ID(), PartitionID: number, Isr: []int32{}, Leader: -1, LeaderRecoveryState: -1}
				for _, id := range p.Replicas {
					if int32(id) == broker && running || int32(id) != broker && slices.Contains(p.Isr, id) {
						change.Isr = append(change.Isr, int32(id))
					}
				}
				if len(change.Isr) > 0 {
					change.Leader = change.Isr[0]
				} else {
					change.EligibleLeaderReplicas = []int32{broker}
				}
				add(change)
			}
		}
	})
}

func reporting(reported *brokerconfig.Told, broker int32, minISR int) *brokerconfig.Told {
	return reported.With(kafka.NodeID(broker), []brokerconfig.Config{{Name: "min.insync.replicas", Value: fmt.Sprint(minISR)}})
}

// The cache equals the plain walk after any mix of broker changes, even if it skips images or returns to an older one.
func TestCacheIsOfAfterBrokerChanges(t *testing.T) {
	const brokers, topics = 16, 600
	for seed := range sampling.Pick[uint64](4, 1) {
		r := rand.New(rand.NewPCG(seed, 3))
		fresh := func() *image.MetadataImage { // like an unrelated snapshot
			return spread(t, r, brokers, topics, func() int32 { return []int32{1, 2, 3, 300}[r.IntN(301)/100] })
		}
		var c Cache
		var reported *brokerconfig.Told
		m := fresh()
		for step := range 120 {
			before, broker, topic, kind := m, 1+r.Int32N(brokers), r.IntN(topics), r.IntN(20)
			_, registered := m.Cluster().Broker(kafka.NodeID(broker))
			_, exists := m.Topics().ByID(idOf(topic))
			switch {
			case !registered || kind < 3: // a restart, possibly with a failed or replaced disk
				m = replay(t, m, func(add func(record.Message)) {
					add(registration(broker, [][]int{{0, 1}, {0, 1}, {0}, {1, 2}}[r.IntN(4)]...))
				})
			case kind < 9:
				m = withBroker(t, m, broker, kind < 6)
			case kind < 11:
				m = imageOf(t, m, fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":%[1]d,%s}`, broker,
					[]string{`"fenced":1`, `"fenced":-1`, `"inControlledShutdown":1`}[r.IntN(3)]))
			case kind == 11:
				m = imageOf(t, m, fmt.Sprintf(`UnregisterBrokerRecord {"brokerId":%d,"brokerEpoch":%[1]d}`, broker))
			case kind == 12:
				reported = reporting(reported, broker, 2+r.IntN(5)/4)
			case kind == 13:
				m = imageOf(t, m, setting(fmt.Sprintf(`4,"resourceName":"%d"`, broker), "min.insync.replicas", []string{`"3"`, "null"}[r.IntN(2)]))
			case kind < 16 && exists: // a reassignment, whose target is not always a replica
				m = imageOf(t, m, fmt.Sprintf(`PartitionRecord {"topicId":"%s","partitionId":0,"replicas":[17,%d],"isr":[17],"leader":17,"addingReplicas":[%d]}`,
					idOf(topic), broker, []int32{broker, broker, 1 + r.Int32N(brokers)}[r.IntN(3)]))
			case kind == 16 && r.IntN(4) == 0:
				m = fresh()
			default:
				m = imageOf(t, m, setting(ofTopic(topic), "retention.ms", `"1"`))
				if change := randomChange(r, m, topic); !strings.HasPrefix(change, "Broker") {
					m = imageOf(t, m, change)
				}
			}
			for _, m := range [][]*image.MetadataImage{{m}, {m}, {}, {m, before}}[r.IntN(4)] {
				require.Equal(t, Of(m, reported), c.Of(m, reported), "seed %d, step %d, kind %d", seed, step, kind)
			}
		}
	}
}

// Equal rows of two snapshots may refer to different log directories.
func TestCacheComparesDirectorySlots(t *testing.T) {
	var c Cache
	for _, directory := range []int{0, 1} {
		m := replay(t, large(t, 10, 1), func(add func(record.Message)) {
			add(registration(4, 0))
			add(&record.PartitionRecord{
				TopicID: idOf(0), Replicas: []int32{4}, Isr: []int32{4}, Leader: 4, Directories: []kafka.UUID{directoryOf(4, directory)},
			})
		})
		require.Equal(t, directory, c.Of(m, nil).OfflineDirectory.Count)
	}
}

func TestCacheCostIsProportionalToTheChange(t *testing.T) {
	const brokers, topics, partitions = 30, 5120, 4
	const block, replicas = 256 * partitions, 3 * topics * partitions / brokers * 11 / 10
	m := spread(t, rand.New(rand.NewPCG(1, 1)), brokers, topics, func() int32 { return partitions })
	reported := reporting(nil, 1, 2)
	for name, c := range map[string]struct {
		next     *image.MetadataImage
		reported *brokerconfig.Told
		most     int // includes the blocks that are scanned for partition names
	}{
		"ISR":                 {imageOf(t, m, fmt.Sprintf(`PartitionChangeRecord {"topicId":"%s","partitionId":0,"isr":[]}`, idOf(1000))), reported, 2 + block},
		"min.insync.replicas": {imageOf(t, m, setting(ofTopic(1000), "min.insync.replicas", `"3"`)), reported, block},
		"another setting":     {imageOf(t, m, setting(ofTopic(1000), "retention.ms", `"3"`)), reported, 0},
		"registration":        {replay(t, m, func(add func(record.Message)) { add(registration(1, 0, 1, 2)) }), reported, 0},
		"reported config":     {m, reporting(reported, 2, 2), 0},
		"broker down":         {withBroker(t, m, 1, false), reported, 2*replicas + 3*block},
		"failed disk":         {replay(t, m, func(add func(record.Message)) { add(registration(1, 0)) }), reported, 2*replicas + block},
	} {
		var cache Cache
		cache.Of(m, reported)
		require.Equal(t, Of(c.next, c.reported), cache.Of(c.next, c.reported), name)
		require.LessOrEqual(t, cache.evaluated, c.most, name)
	}
}

// BenchmarkAfterAChange measures the cost of a status or metrics request after one metadata change, in a cluster of 100
// brokers and 10 partitions per topic. "full scan" is the cost of the first request.
func BenchmarkAfterAChange(b *testing.B) {
	for _, topics := range []int{1000, 1_000_000} {
		b.Run(fmt.Sprint(topics, " topics"), func(b *testing.B) {
			m := withSettings(b, spread(b, rand.New(rand.NewPCG(1, 1)), 100, topics, func() int32 { return 10 }), topics)
			var c Cache
			b.Run("full scan", func(b *testing.B) {
				for b.Loop() {
					new(Cache).Of(m, nil)
				}
			})
			after := func(change string, next *image.MetadataImage) {
				b.Run(change, func(b *testing.B) {
					c.Of(m, nil)
					for i := 1; b.Loop(); i++ {
						c.Of([...]*image.MetadataImage{m, next}[i%2], nil)
					}
				})
			}
			after("ISR", imageOf(b, m, fmt.Sprintf(`PartitionChangeRecord {"topicId":"%s","partitionId":0,"isr":[]}`, idOf(topics/2))))
			after("setting of a topic", imageOf(b, m, setting(ofTopic(topics/2), "min.insync.replicas", `"3"`)))
			after("broker fenced", imageOf(b, m, `BrokerRegistrationChangeRecord {"brokerId":1,"brokerEpoch":1,"fenced":1}`))
			after("broker leaves or joins every ISR", withBroker(b, m, 1, false))
			after("disk fails", replay(b, m, func(add func(record.Message)) { add(registration(1, 0)) }))
		})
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
