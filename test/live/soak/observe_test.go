//go:build e2e && linux

package soak

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// observe polls every broker for the oracle. Each broker has its own goroutines, so a frozen broker delays no other.
func (s *soak) observe(g *tasks) {
	for i, id := range brokers {
		client := s.newClient(kgo.RequestRetries(0))
		s.t.Cleanup(client.Close)
		broker := client.SeedBrokers()[i]
		poll := func(f func(context.Context)) {
			g.every(400*time.Millisecond, func(ctx context.Context) {
				ctx, cancel := context.WithTimeout(ctx, maxGap)
				defer cancel()
				f(ctx)
			})
		}
		var partitions map[string]sampledPartition
		poll(func(ctx context.Context) {
			resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, broker)
			if err != nil || !s.oracle.advance(resp) {
				partitions = nil
				return
			}
			var f facts
			f, partitions = clusterFacts(resp, partitions)
			s.oracle.record(cluster, id, f)
			s.oracle.recordLeaders(id)
		})
		previous := map[string]span{}
		poll(func(ctx context.Context) {
			caughtUp := caughtUpPartitions(ctx, broker)
			for _, group := range groupIDs {
				if !s.oracle.coordinates(id, group) || !caughtUp[groups.PartitionFor(group, offsetsPartitions)] {
					continue
				}
				if f := describeSample(ctx, broker, id, group); f != nil {
					// A state may have come and gone since the previous sample, unless the epoch is the same.
					if epoch, known := f["epoch"]; !known || epoch != previous[group] {
						f["stable"], previous[group] = span{0, 1}, epoch
					}
					s.oracle.record(group, id, f)
				}
			}
		})
	}
}

// caughtUpPartitions reports which partitions of __consumer_offsets the broker leads with a high watermark that has
// reached the start of its leader epoch. Until then, ListOffsets fails (KIP-207), and the broker describes its groups as
// of the high watermark that it had as a follower, which may omit records that the former leader committed.
func caughtUpPartitions(ctx context.Context, broker *kgo.Broker) (caughtUp [offsetsPartitions]bool) {
	topic := kmsg.ListOffsetsRequestTopic{Topic: kafka.OffsetsTopic}
	for number := range int32(offsetsPartitions) {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = number, -1 // the latest offset
		topic.Partitions = append(topic.Partitions, p)
	}
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		return caughtUp
	}
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			caughtUp[p.Partition] = p.ErrorCode == 0
		}
	}
	return caughtUp
}

// advance records the leaders of __consumer_offsets. It returns false if another broker has already reported newer
// leaders, as happens after a freeze.
func (o *oracle) advance(resp *kmsg.MetadataResponse) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, topic := range resp.Topics {
		if *topic.Topic != kafka.OffsetsTopic {
			continue
		}
		leaders, epochs := o.leaders, int32(0)
		for _, p := range topic.Partitions {
			leaders[p.Partition], epochs = p.Leader, epochs+p.LeaderEpoch
		}
		if epochs >= o.epochs {
			o.leaders, o.epochs = leaders, epochs
			return true
		}
	}
	return false
}

// recordLeaders samples each group's coordinator from the leaders that a broker has just reported.
func (o *oracle) recordLeaders(broker int32) {
	o.mu.Lock()
	leaders := o.leaders
	o.mu.Unlock()
	for _, group := range groupIDs {
		leader := leaders[groups.PartitionFor(group, offsetsPartitions)]
		o.record(leaderOf(group), broker, facts{coordinatorIs(leader): exactly(1)})
	}
}

func TestCoordinatorKnownOnlyFromMetadata(t *testing.T) {
	group := groupIDs[0]
	at := func(coordinator int32) claim {
		return claim{facts: groupFacts("consumer", "Stable", coordinator, 2, []string{"a"})}
	}
	elect := func(s *soak, leader int32) facts {
		s.oracle.leaders[groups.PartitionFor(group, offsetsPartitions)] = leader
		s.oracle.recordLeaders(3)
		w, _ := s.windowFor(group, &exchange{sent: time.Now(), received: time.Now()})
		return w.facts
	}

	t.Run("the coordinator never responds", func(t *testing.T) {
		s := new(soak)
		s.oracle.record(group, 3, at(3).facts)
		assert.NotEmpty(t, at(2).contradictions(elect(s, 3)), "broker 2 has not been elected yet")
		elect(s, 2)
		sampled := elect(s, 3)
		assert.Empty(t, at(2).contradictions(sampled))
		assert.Empty(t, at(3).contradictions(sampled))
		assert.NotEmpty(t, at(1).contradictions(sampled), "broker 1 was never elected")
	})

	t.Run("the group is created just before its coordinator moves", func(t *testing.T) {
		s := new(soak)
		s.oracle.record(group, 2, facts{})
		sampled := elect(s, 2)
		assert.Empty(t, claim{}.contradictions(sampled))
		assert.NotEmpty(t, at(2).contradictions(sampled), "the group never existed")

		s.oracle.record(group, 1, at(1).facts)
		sampled = elect(s, 1)
		assert.Empty(t, at(2).contradictions(sampled))
		assert.NotEmpty(t, at(3).contradictions(sampled), "broker 3 was never the coordinator")
	})
}

func (o *oracle) coordinates(broker int32, group string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.leaders[groups.PartitionFor(group, offsetsPartitions)] == broker
}

func brokerDown(id int32) string         { return fmt.Sprintf("broker %d is down", id) }
func leaderlessWithout(id int32) string  { return fmt.Sprintf("leaderless without broker %d", id) }
func underMinISRWithout(id int32) string { return fmt.Sprintf("under min ISR without broker %d", id) }

// sampledPartition is a partition's state in one Metadata response.
type sampledPartition struct {
	replicas, isr []int32
	facts         facts
}

// afterChangeOf returns the partition's facts after one replica has joined or left the ISR.
func (p sampledPartition) afterChangeOf(id int32, up []int32) facts {
	isr := without(p.isr, id)
	if len(isr) == len(p.isr) {
		isr = append(isr, id)
	}
	return partitionFacts(p.replicas, isr, up, len(isr) == 0)
}

// clusterFacts returns the facts in a broker's response, and the partitions to pass as previous with its next response.
// previous is nil if the preceding request failed.
//
// The facts cover every state that may have existed between the two responses. Partitions change one at a time, so a
// count can rise and fall again between samples, and replicas join and leave an ISR one at a time.
func clusterFacts(resp *kmsg.MetadataResponse, previous map[string]sampledPartition) (facts, map[string]sampledPartition) {
	f, current := facts{}, map[string]sampledPartition{}
	var up []int32
	for _, b := range resp.Brokers {
		up = append(up, b.NodeID)
	}
	for _, id := range brokers {
		f.count(brokerDown(id), !slices.Contains(up, id))
	}
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			name := fmt.Sprint(*topic.Topic, "-", p.Partition)
			one := partitionFacts(p.Replicas, p.ISR, up, p.Leader < 0)
			current[name] = sampledPartition{p.Replicas, p.ISR, maps.Clone(one)}
			before, existed := previous[name]
			if previous != nil {
				one.widen(before.facts)
			}
			for _, id := range p.Replicas {
				if existed && slices.Contains(before.isr, id) != slices.Contains(p.ISR, id) {
					one.widen(before.afterChangeOf(id, up))
				}
			}
			for quantity, n := range one {
				f.add(quantity, n.low, n.high)
			}
		}
	}
	for name, before := range previous {
		if _, exists := current[name]; !exists {
			last := maps.Clone(before.facts)
			for _, id := range before.replicas { // its ISR may have changed before it was deleted
				last.widen(before.afterChangeOf(id, up))
			}
			for quantity, n := range last {
				f.add(quantity, 0, n.high)
			}
		}
	}
	return f, current
}

func TestClusterFactsCoverStatesBetweenSamples(t *testing.T) {
	// response has a partition for each ISR. The first partition has three replicas, and the second has two.
	response := func(isrs ...[]int32) *kmsg.MetadataResponse {
		topic := kmsg.MetadataResponseTopic{Topic: new("orders")}
		for i, isr := range isrs {
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{
				Partition: int32(i), Leader: 3, Replicas: [][]int32{{1, 2, 3}, {1, 3}}[i], ISR: isr,
			})
		}
		return &kmsg.MetadataResponse{
			Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1}, {NodeID: 2}, {NodeID: 3}},
			Topics:  []kmsg.MetadataResponseTopic{topic},
		}
	}
	var previous map[string]sampledPartition
	for _, step := range []struct {
		name string
		isrs [][]int32
		want span
	}{
		{"first sample", [][]int32{{2, 3}, {3}}, exactly(1)},
		{"broker 1 rejoins both ISRs, in either order", [][]int32{{1, 2, 3}, {1, 3}}, span{0, 2}},
		{"no change", [][]int32{{1, 2, 3}, {1, 3}}, exactly(1)},
		{"a partition is deleted, and an ISR shrinks", [][]int32{{2, 3}}, span{0, 2}},
		{"a partition is created, and an ISR expands", [][]int32{{1, 2, 3}, {1, 3}}, span{0, 2}},
		{"two partitions are deleted, perhaps after an ISR has shrunk", nil, span{0, 2}},
	} {
		var f facts
		f, previous = clusterFacts(response(step.isrs...), previous)
		assert.Equal(t, step.want, f[underMinISRWithout(3)], step.name)
	}
}

func partitionFacts(replicas, isr, up []int32, leaderless bool) facts {
	f, needed := facts{}, min(minISR, len(replicas))
	f.count("leaderless", leaderless)
	f.count("under-replicated", len(isr) < len(replicas))
	f.count("under min ISR", len(isr) < needed || leaderless)
	for _, id := range isr {
		switch {
		case len(isr) > 1:
			f.count(underMinISRWithout(id), len(isr) == needed)
		case slices.ContainsFunc(without(up, id), func(other int32) bool { return slices.Contains(replicas, other) }):
			f.add(leaderlessWithout(id), 0, 1) // the response omits the eligible leader replicas
		default:
			f.add(leaderlessWithout(id), 1, 1)
		}
	}
	return f
}

func without(ids []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(other int32) bool { return other == id })
}

// hasMember is the prefix of the facts about a group's members.
const hasMember = "has member "

func coordinatorIs(id int32) string { return fmt.Sprint("coordinator is ", id) }

// groupFacts returns the facts about a group that exists. Kafka does not report the generation of a classic group.
func groupFacts(kind, state string, coordinator, epoch int32, members []string) facts {
	f := facts{}
	for _, name := range []string{"exists", "is " + kind, coordinatorIs(coordinator)} {
		f.count(name, true)
	}
	f.count("stable", state == "Stable")
	if kind != "classic" {
		f.add("epoch", int(epoch), int(epoch))
	}
	for _, id := range members {
		f.count(hasMember+id, true)
	}
	return f
}

// describeSample queries a group's coordinator. It returns nil if the group's state is unknown, which includes a classic
// group during a rebalance, because its membership is not settled until the rebalance ends.
func describeSample(ctx context.Context, broker *kgo.Broker, id int32, group string) facts {
	var (
		code    int16
		state   string
		epoch   int32
		members []string
	)
	kind, ids := groupTypes[group], []string{group}
	resp, err := broker.Request(ctx, map[string]kmsg.Request{
		"classic":  &kmsg.DescribeGroupsRequest{Groups: ids},
		"consumer": &kmsg.ConsumerGroupDescribeRequest{Groups: ids},
		"share":    &kmsg.ShareGroupDescribeRequest{GroupIDs: ids},
		"streams":  &kmsg.StreamsGroupDescribeRequest{Groups: ids},
	}[kind])
	if err != nil {
		return nil
	}
	switch resp := resp.(type) {
	case *kmsg.DescribeGroupsResponse:
		g := resp.Groups[0]
		if code, state = g.ErrorCode, g.State; code == 0 && state != "Stable" && state != "Empty" {
			return nil
		}
		for _, m := range g.Members {
			members = append(members, m.MemberID)
		}
	case *kmsg.ConsumerGroupDescribeResponse:
		g := resp.Groups[0]
		code, state, epoch = g.ErrorCode, g.State, g.Epoch
		for _, m := range g.Members {
			members = append(members, m.MemberID)
		}
	case *kmsg.ShareGroupDescribeResponse:
		g := resp.Groups[0]
		code, state, epoch = g.ErrorCode, g.GroupState, g.GroupEpoch
		for _, m := range g.Members {
			members = append(members, m.MemberID)
		}
	case *kmsg.StreamsGroupDescribeResponse:
		g := resp.Groups[0]
		code, state, epoch = g.ErrorCode, g.State, g.Epoch
		for _, m := range g.Members {
			members = append(members, m.MemberID)
		}
	}
	switch code {
	case 0:
		return groupFacts(kind, state, id, epoch, members)
	case kerr.GroupIDNotFound.Code:
		return facts{}
	}
	return nil
}
