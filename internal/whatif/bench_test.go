package whatif

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/topichash"
)

// large returns a cluster of 10,000 ten-partition topics on 12 brokers in three racks.
func large() *image.MetadataImage {
	d := delta.New(image.Empty())
	add := func(m record.Message) {
		if err := d.Replay(m); err != nil {
			panic(err)
		}
	}
	for id := range int32(12) {
		rack := fmt.Sprintf("rack-%d", id%3)
		add(&record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: 1, Rack: &rack})
	}
	topic := func(n int, name string) {
		id := kafka.NewUUID(1, uint64(n))
		add(&record.TopicRecord{Name: name, TopicID: id})
		for p := range int32(10) {
			first := (int32(n) + p) % 12
			replicas := []int32{first, (first + 1) % 12, (first + 2) % 12}
			add(&record.PartitionRecord{TopicID: id, PartitionID: p, Replicas: replicas, Isr: replicas, Leader: first})
		}
	}
	topic(1, kafka.OffsetsTopic)
	for n := range 10_000 {
		topic(n+2, fmt.Sprintf("topic-%d", n))
	}
	return d.Apply(image.Provenance{Offset: 1})
}

// crowd returns a cluster with n five-member groups, and a plan. Each ten-partition topic is consumed by ten groups,
// and the plan moves all its partitions to other racks.
func crowd(n int) (*image.MetadataImage, []Group, []Change) {
	m := large()
	cache := topichash.NewCache(topichash.Kafka, m)
	plan := &Reassignment{Version: new(1)}
	var all []Group
	for i := range n {
		name := fmt.Sprintf("topic-%d", i/10)
		t, _ := m.Topics().ByName(name)
		g := &groups.Group{
			ID: fmt.Sprint(i), Type: groups.Consumer, Assignor: "uniform", SubscribedTopics: []string{name},
		}
		for p := range int32(5) {
			g.Members = append(g.Members, &groups.Member{
				ID: fmt.Sprintf("%d-%d", i, p), SubscribedTopics: g.SubscribedTopics,
				Target: []groups.TopicPartitions{{TopicID: t.ID(), Partitions: []int32{2 * p, 2*p + 1}}},
			})
		}
		cache.Subscribe(name)
		hash := cache.GroupHash(func(yield func(string) bool) { yield(name) })
		g.Hash = &groups.StoredHash{Value: hash}
		all = append(all, Group{
			Group: g, Partition: int32(i % 10), Answer: topichash.Answer{Verdict: topichash.Match, Computed: hash},
		})
		number, first := int32(i%10), kafka.NodeID(i%12)
		plan.Partitions = append(plan.Partitions, NewReplicas{
			Topic: name, Partition: &number, Replicas: []kafka.NodeID{first, (first + 3) % 12, (first + 6) % 12},
		})
	}
	text, err := json.Marshal(plan)
	if err != nil {
		panic(err)
	}
	return m, all, []Change{{Kind: Reassign, Plan: text}}
}

// BenchmarkReassign predicts a plan that reassigns one partition per group and rebalances every group.
func BenchmarkReassign(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		m, all, changes := crowd(n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				p, err := NewPlan(m, changes)
				if err != nil {
					b.Fatal(err)
				}
				rebalanced := 0
				for _, g := range all {
					if out, ok := p.Predict(g); ok && out.Bump == Certain && out.Moves != nil {
						rebalanced++
					}
				}
				if rebalanced != n {
					b.Fatalf("%d groups rebalance, want %d", rebalanced, n)
				}
			}
		})
	}
}
