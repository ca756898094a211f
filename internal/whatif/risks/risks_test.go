package risks

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/web/api"
)

// testTopic has a number of partitions with the same replicas.
type testTopic struct {
	name               string
	partitions, minISR int
	replicas           []int32
}

// build returns an image in which broker N is in the rack that the Nth letter of racks names.
func build(t testing.TB, racks string, topics ...testTopic) *image.MetadataImage {
	d := delta.New(image.Empty())
	for i, rack := range racks {
		require.NoError(t, d.Replay(&record.RegisterBrokerRecord{BrokerID: int32(i + 1), BrokerEpoch: 1, Rack: new(string(rack))}))
	}
	for i, topic := range topics {
		id := kafka.NewUUID(1, uint64(i+1))
		require.NoError(t, d.Replay(&record.TopicRecord{Name: topic.name, TopicID: id}))
		require.NoError(t, d.Replay(&record.ConfigRecord{
			ResourceType: image.TopicConfig, ResourceName: topic.name, Name: whatif.MinISRSetting, Value: new(fmt.Sprint(topic.minISR)),
		}))
		for number := range int32(topic.partitions) {
			require.NoError(t, d.Replay(&record.PartitionRecord{
				TopicID: id, PartitionID: number, Replicas: topic.replicas, Isr: topic.replicas, Leader: topic.replicas[0],
			}))
		}
	}
	return d.Apply(image.Provenance{Offset: 1})
}

func clusterOf(m *image.MetadataImage) *Cluster {
	return &Cluster{Image: m, Configs: brokerconfig.Configs{Log: m.Configs()}, Layout: Scan(m, nil), Now: 100 * day}
}

func kindsOf(c *Cluster) (kinds []string) {
	all, _ := c.List()
	for _, r := range all {
		kinds = append(kinds, strings.Join(append([]string{r.Kind}, r.Topics...), " "))
	}
	return kinds
}

func TestWeaknesses(t *testing.T) {
	m := build(t, "abca",
		testTopic{"good", 1, 2, []int32{1, 2, 3}}, testTopic{kafka.OffsetsTopic, 1, 2, []int32{1}}, testTopic{"scratch", 1, 1, []int32{2}},
		testTopic{"strict", 1, 3, []int32{2, 3, 4}}, testTopic{"stranded", 1, 2, []int32{3, 2, 9}}, testTopic{"near", 1, 1, []int32{4, 1}},
		testTopic{"lopsided", 1, 2, []int32{1, 4, 3}}, testTopic{"lax", 1, 1, []int32{3, 2, 4}})
	c := clusterOf(m)
	assert.Equal(t, []string{
		"singleReplica __consumer_offsets", "singleReplica scratch", "noSpareReplica stranded strict", "singleRack near",
		"rackMajority lopsided", "singleCopyWrites lax",
	}, kindsOf(c))
	all, _ := c.List()
	assert.Equal(t, "Broker 2, 3 or 4 stops, even for a restart.", all[2].Trigger)
	assert.Equal(t, "Rack a fails.", all[3].Trigger)

	c.Rules = grouprules.NewForAll(nil, []grouprules.Rule{{Match: regexp.MustCompile("^s"), AcceptedRisks: &[]string{"singleReplica"}}}, nil)
	assert.NotContains(t, kindsOf(c), "singleReplica scratch")
	assert.Contains(t, kindsOf(c), "noSpareReplica stranded strict", "a rule accepts only the risk that it names")
}

// TestFixesEmptyTheList applies the first fix until none is left. None may cause an outage.
func TestFixesEmptyTheList(t *testing.T) {
	for seed := range uint64(60) {
		random, racks := rand.New(rand.NewPCG(seed, 0)), []string{"abc", "abca", "aaaa", "abcabc"}[seed%4]
		var topics []testTopic
		for i := range 6 {
			topic := testTopic{name: fmt.Sprint("t", i), partitions: 1 + random.IntN(15), minISR: 1 + random.IntN(3)}
			for _, broker := range random.Perm(len(racks))[:1+random.IntN(3)] {
				topic.replicas = append(topic.replicas, int32(broker+1))
			}
			topics = append(topics, topic)
		}
		m := build(t, racks, topics...)
		for round := 0; ; round++ {
			all, _ := clusterOf(m).List()
			if len(all) == 0 {
				break
			}
			fix := all[0].FindFix()
			require.Less(t, round, 10, "seed %d", seed)
			plan, err := whatif.NewPlan(m, fix.Changes)
			require.NoError(t, err, "seed %d: %s %+v", seed, all[0].Summary, fix.Steps)
			outages, _ := plan.Outages(nil)
			require.Empty(t, outages, "seed %d: %s", seed, all[0].Summary)
			m = plan.End()
		}
	}
}

func TestTwoRacksNeedAThird(t *testing.T) {
	all, _ := clusterOf(build(t, "abab", testTopic{"single", 1, 2, []int32{1}}, testTopic{"spread", 1, 2, []int32{1, 2, 3}})).List()
	require.Len(t, all, 2)
	assert.NotEmpty(t, all[0].FindFix().Changes)
	assert.Contains(t, all[1].FindFix().Steps[0].Text, "third rack")
}

func TestOtherRisks(t *testing.T) {
	m := build(t, "aabc", testTopic{"good", 1, 2, []int32{1, 3, 4}})
	certificate := func(age, left int64) readings.Snapshot {
		validity := readings.Validity{NotBefore: 100*day - age, NotAfter: 100*day + left}
		return readings.Snapshot{1: {{Listeners: []readings.Listener{{Name: "TLS", At: 100 * day, Certificate: validity}}}}}
	}
	voters := func(ids ...kafka.NodeID) health.Quorum { return health.QuorumOf(m.Cluster(), ids, ids[0], nil) }
	for want, change := range map[string]func(*Cluster){
		"": func(c *Cluster) { c.Quorum, c.Readings = voters(1, 3, 4), certificate(10*day, 14*day) },
		"The controller quorum has only 2 voters.":                       func(c *Cluster) { c.Quorum = voters(3000, 3001) },
		"One rack holds 2 of the 3 voters of the controller quorum.":     func(c *Cluster) { c.Quorum = voters(1, 2, 3) },
		"The certificate of broker 1's listener TLS expires in 14 days.": func(c *Cluster) { c.Readings = certificate(90*day, 14*day) },
		"Committed offsets of group billing expire within a day.":        func(c *Cluster) { c.Facts.ExpiringGroups = []string{"billing"} },
		"At its recent rate, the disk of broker 2 at /d is full in about 20 days.": func(c *Cluster) {
			c.Readings = readings.Snapshot{2: {{Disks: &readings.Disks{At: c.Now, Dirs: []readings.Disk{{Dir: "/d", TrendFullAt: 120 * day}}}}}}
		},
		"Broker 3 has log.retention.ms at 5, and others at the default.": func(c *Cluster) {
			c.Facts.Settings = []api.BrokerSettings{{Broker: 1}, {Broker: 2}, {Broker: 3, Values: map[string]string{"log.retention.ms": "5"}}}
		},
	} {
		c, got := clusterOf(m), ""
		change(c)
		all, _ := c.List()
		for _, r := range all {
			got += r.Summary
		}
		assert.Equal(t, want, got)
	}
}

// BenchmarkRisks lists the risks of 100 brokers, finds their fixes, and simulates those. A tenth of the topics has each of four risks.
func BenchmarkRisks(b *testing.B) {
	for _, partitions := range []int{25_000, 100_000, 400_000} {
		var topics []testTopic
		for i := range int32(partitions / 10) {
			first := i % 94
			topic := testTopic{fmt.Sprint("topic-", i), 10, 2, []int32{first + 1, first + 2, first + 3}}
			switch i % 10 {
			case 0:
				topic.replicas = topic.replicas[:1]
			case 1:
				topic.minISR = 3
			case 2:
				topic.replicas[1] = first + 4
			case 3:
				topic.minISR = 1
			}
			topics = append(topics, topic)
		}
		m := build(b, strings.Repeat("abc", 34)[:100], topics...)
		b.Run(fmt.Sprint(partitions), func(b *testing.B) {
			for b.Loop() {
				all, _ := clusterOf(m).List()
				for _, r := range all {
					if changes := r.FindFix().Changes; changes != nil {
						plan, err := whatif.NewPlan(m, changes)
						require.NoError(b, err)
						plan.Outages(nil)
						plan.DurabilityLosses(nil)
					}
				}
			}
		})
	}
}
