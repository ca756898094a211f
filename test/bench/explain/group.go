package main

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
)

// topic is a topic that exactly one group consumes.
type topic struct {
	name       string
	id         kafka.TopicID
	partitions int32
}

// slot is a partition of one of a group's topics.
type slot struct{ topic, partition int32 }

func compareSlots(a, b slot) int {
	if a.topic != b.topic {
		return int(a.topic - b.topic)
	}
	return int(a.partition - b.partition)
}

// member is a group member with its current and target assignments, both sorted.
type member struct {
	id, host     string
	epoch        int32
	owned, wants []slot
}

// group is the coordinator's state for a consumer group or a classic group.
type group struct {
	id      string
	classic bool
	size    int // member count that the group stays close to
	epoch   int32
	hash    int64
	topics  []topic
	members []*member
	reports []report // remaining steps of the current rebalance
}

// report is an assignment that a member will report in a heartbeat.
type report struct {
	member          *member
	epoch           int32
	state           int8
	owned, revoking []slot
}

// These are the member states, as in Kafka's MemberState.
const (
	stable int8 = iota
	unrevoked
	unreleased
)

// newGroup returns a stable group with a nontrivial epoch.
func (w *writer) newGroup(size int, classic bool) *group {
	number := len(w.groups)
	g := &group{id: fmt.Sprintf("service-%03d", number), classic: classic, size: size, epoch: 10 + w.Int32N(1000)}
	topics := 1 + w.IntN(3)
	for n := range topics {
		g.topics = append(g.topics, topic{
			name: fmt.Sprintf("events-%03d-%d", number, n), id: kafka.NewUUID(w.Uint64(), w.Uint64()),
			partitions: int32(3*size/topics + 1),
		})
	}
	for range size {
		g.members = append(g.members, w.newMember(g))
	}
	i := 0
	for s := range g.slots() {
		m := g.members[i%size]
		m.owned = append(m.owned, s)
		i++
	}
	for _, m := range g.members {
		m.wants = m.owned
	}
	return g
}

func (w *writer) newMember(g *group) *member {
	return &member{
		id: kafka.NewUUID(w.Uint64(), w.Uint64()).String(), host: fmt.Sprintf("/10.0.%d.%d", w.IntN(256), w.IntN(256)), epoch: g.epoch,
	}
}

// slots yields the partitions of the group's topics, in order.
func (g *group) slots() func(yield func(slot) bool) {
	return func(yield func(slot) bool) {
		for t := range g.topics {
			for p := range g.topics[t].partitions {
				if !yield(slot{int32(t), p}) {
					return
				}
			}
		}
	}
}

// reassign adds partitions to a member's target assignment.
func reassign(to *member, slots ...slot) {
	to.wants = append(slices.Clone(to.wants), slots...)
	slices.SortFunc(to.wants, compareSlots)
}

// takeOne removes one partition from a member's target assignment, unless that would leave it empty.
func takeOne(from *member) []slot {
	if len(from.wants) < 2 {
		return nil
	}
	last := len(from.wants) - 1
	taken := from.wants[last:]
	from.wants = from.wants[:last:last]
	return taken
}

// plan queues the assignments that g's members will report in their heartbeats, ordered so that each partition is
// revoked before its new owner gets it.
func (w *writer) plan(g *group) {
	var first, released, last []report
	for _, m := range g.members {
		kept := intersect(m.owned, m.wants)
		lost, gains := len(kept) < len(m.owned), len(kept) < len(m.wants)
		if lost {
			first = append(first, report{m, m.epoch, unrevoked, kept, subtract(m.owned, kept)})
		}
		if gains {
			waits := report{m, g.epoch, unreleased, kept, nil}
			last = append(last, report{m, g.epoch, stable, m.wants, nil})
			if lost {
				released = append(released, waits)
			} else {
				first = append(first, waits)
			}
			continue
		}
		done := report{m, g.epoch, stable, kept, nil}
		if lost {
			released = append(released, done)
		} else {
			first = append(first, done)
		}
	}
	for _, list := range [][]report{first, released, last} {
		w.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
		g.reports = append(g.reports, list...)
	}
}

func intersect(a, b []slot) []slot {
	return slices.DeleteFunc(slices.Clone(a), func(s slot) bool { return !has(b, s) })
}

func subtract(a, b []slot) []slot {
	return slices.DeleteFunc(slices.Clone(a), func(s slot) bool { return has(b, s) })
}

func has(sorted []slot, s slot) bool {
	_, found := slices.BinarySearchFunc(sorted, s, compareSlots)
	return found
}

// byTopic groups sorted partitions by topic and calls yield for each topic.
func (g *group) byTopic(sorted []slot, yield func(*topic, []int32)) {
	for len(sorted) > 0 {
		t := sorted[0].topic
		var partitions []int32
		for len(sorted) > 0 && sorted[0].topic == t {
			partitions = append(partitions, sorted[0].partition)
			sorted = sorted[1:]
		}
		yield(&g.topics[t], partitions)
	}
}

func (g *group) target(sorted []slot) *record.ConsumerGroupTargetAssignmentMemberValue {
	v := new(record.ConsumerGroupTargetAssignmentMemberValue)
	g.byTopic(sorted, func(t *topic, partitions []int32) {
		v.TopicPartitions = append(v.TopicPartitions, record.TopicPartitions{TopicID: t.id, Partitions: partitions})
	})
	return v
}

// currentAssignment returns a member's current assignment record.
func (g *group) currentAssignment(r *report) (record.Key, record.Value) {
	v := &record.ConsumerGroupCurrentMemberAssignmentValue{MemberEpoch: r.epoch, PreviousMemberEpoch: r.member.epoch, State: r.state}
	list := func(sorted []slot) (all []record.CurrentTopicPartitions) {
		g.byTopic(sorted, func(t *topic, partitions []int32) {
			epochs := slices.Repeat([]int32{r.epoch}, len(partitions))
			all = append(all, record.CurrentTopicPartitions{TopicID: t.id, Partitions: partitions, AssignmentEpochs: epochs})
		})
		return all
	}
	v.AssignedPartitions, v.PartitionsPendingRevocation = list(r.owned), list(r.revoking)
	return &record.ConsumerGroupCurrentMemberAssignmentKey{GroupID: g.id, MemberID: r.member.id}, v
}

// joined returns a member's metadata record.
func (g *group) joined(m *member) (record.Key, record.Value) {
	v := &record.ConsumerGroupMemberMetadataValue{ClientID: g.id, ClientHost: m.host, RebalanceTimeoutMs: 300_000}
	for i := range g.topics {
		v.SubscribedTopicNames = append(v.SubscribedTopicNames, g.topics[i].name)
	}
	return &record.ConsumerGroupMemberMetadataKey{GroupID: g.id, MemberID: m.id}, v
}

// bumped returns the record that stores the group's epoch.
func (g *group) bumped() (record.Key, record.Value) {
	return &record.ConsumerGroupMetadataKey{GroupID: g.id}, &record.ConsumerGroupMetadataValue{Epoch: g.epoch, MetadataHash: g.hash}
}

// assigned returns the record that stores the target assignment epoch.
func (g *group) assigned(at int64) (record.Key, record.Value) {
	return &record.ConsumerGroupTargetAssignmentMetadataKey{GroupID: g.id},
		&record.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: g.epoch, AssignmentTimestamp: at}
}

// generation returns a classic group's metadata record.
func (g *group) generation(at int64) (record.Key, record.Value) {
	protocol := "range"
	v := &record.GroupMetadataValue{
		ProtocolType: "consumer", Generation: g.epoch, Protocol: &protocol, Leader: &g.members[0].id, CurrentStateTimestamp: at,
	}
	subscription := record.ConsumerProtocolSubscription{GenerationID: g.epoch}
	for i := range g.topics {
		subscription.Topics = append(subscription.Topics, g.topics[i].name)
	}
	for _, m := range g.members {
		v.Members = append(v.Members, record.MemberMetadata{
			MemberID: m.id, ClientID: g.id, ClientHost: m.host, RebalanceTimeout: 300_000, SessionTimeout: 45_000,
			Subscription: protocolBytes(subscription.Append), Assignment: protocolBytes(g.protocolAssignment(m).Append),
		})
	}
	return &record.GroupMetadataKey{Group: g.id}, v
}

func (g *group) protocolAssignment(m *member) *record.ConsumerProtocolAssignment {
	a := new(record.ConsumerProtocolAssignment)
	g.byTopic(m.owned, func(t *topic, partitions []int32) {
		a.AssignedPartitions = append(a.AssignedPartitions, record.ProtocolTopicPartitions{Topic: t.name, Partitions: partitions})
	})
	return a
}

// protocolVersion is the version of the classic consumer protocol.
const protocolVersion = 3

// protocolBytes encodes a consumer protocol message. It ignores the error, since encode fails only for an unknown
// version.
func protocolBytes(encode func([]byte, int16) ([]byte, error)) []byte {
	b, _ := encode([]byte{0, protocolVersion}, protocolVersion)
	return b
}
