package whatif

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/wording"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// move is the reassignment of one partition.
type move struct {
	topic     image.Topic
	partition int32
	before    image.Partition
	target    []kafka.NodeID
	adding    []kafka.NodeID
	removing  []kafka.NodeID
	stalled   kafka.NodeID // a broker that cannot catch up, or kafka.NoNode
}

// merged returns the replica list while the reassignment is in progress (PartitionReassignmentReplicas).
func (m *move) merged() []kafka.NodeID { return append(slices.Clone(m.target), m.removing...) }

// immediate reports whether the reassignment completes as soon as it starts. The controller removes no replica while
// one of the remaining replicas is down (maybeCompleteReassignment).
func (m *move) immediate() bool {
	return len(m.adding) == 0 && (m.stalled == kafka.NoNode || len(m.removing) == 0)
}

// reassign adds the two plan steps of a reassignment. First, each partition gets both its old and new replicas. Then,
// once the new replicas are in the ISR, the partition drops the old replicas, which happens at a different time for
// each partition. A reassignment that adds no broker completes immediately.
func (b *builder) reassign(c *Change) error {
	if len(c.Plan) == 0 {
		return invalid("the change must include a reassignment plan")
	}
	if c.Throttle < 0 {
		return invalid("the throttle must be a positive number of bytes per second")
	}
	r, err := ParseReassignment(c.Plan)
	if err != nil {
		return err
	}
	moves, err := b.moves(r)
	if err != nil {
		return err
	}
	begin := step{after: wording.PlanReassignmentBegins, why: make(map[string][]string)}
	end := step{
		after: wording.PlanReplicasInSync, spread: true,
		why: make(map[string][]string), parts: make(map[string]int),
	}
	for i := range moves {
		b.explainMove(&moves[i], &begin, &end)
	}
	if err := b.step(begin, func(r *recorder) { beginMoves(r, moves) }); err != nil {
		return err
	}
	if err := b.step(end, func(r *recorder) { endMoves(r, moves) }); err != nil {
		return err
	}
	type key struct {
		topic     kafka.TopicID
		partition int32
	}
	moved := make(map[key]bool, len(moves))
	for i := range moves {
		moved[key{moves[i].topic.ID(), moves[i].partition}] = true
	}
	return b.preferLeaders(func(t image.Topic, number int32, _ *image.Partition) bool {
		return moved[key{t.ID(), number}]
	})
}

// moves validates a reassignment against the image and returns its partition moves. It skips partitions that already
// have their target replicas.
func (b *builder) moves(r *Reassignment) (moves []move, err error) {
	for i := range r.Partitions {
		p := &r.Partitions[i]
		topic, err := b.topic(p.Topic)
		if err != nil {
			return nil, err
		}
		m := move{topic: topic, partition: *p.Partition, target: p.Replicas, stalled: kafka.NoNode}
		if !topic.Partition(m.partition, &m.before) {
			return nil, notFound("topic %s has no partition %d (its partition count is %d)",
				p.Topic, m.partition, topic.NumPartitions())
		}
		for _, id := range m.target {
			broker, ok := b.image().Cluster().Broker(id)
			if !ok {
				return nil, fmt.Errorf("partition %d of topic %s: %w", m.partition, p.Topic, b.noBroker(id))
			}
			if isCordoned(broker) {
				return nil, invalid("partition %d of topic %s: "+
					"the controller would reject broker %d because all of its log directories are cordoned",
					m.partition, p.Topic, id)
			}
			if !slices.Contains(m.before.Replicas, id) {
				m.adding = append(m.adding, id)
			}
			if broker.Fenced && !slices.Contains(m.before.Isr, id) {
				m.stalled = id // a broker that is down cannot replicate, so the move never completes
			}
		}
		m.removing = without(m.before.Replicas, m.target)
		if !slices.Equal(m.before.Replicas, m.target) {
			moves = append(moves, m)
		}
	}
	return moves, nil
}

func beginMoves(r *recorder, moves []move) {
	for i := range moves {
		m := &moves[i]
		if m.immediate() {
			r.add(m.done())
			continue
		}
		r.add(&record.PartitionChangeRecord{
			TopicID: m.topic.ID(), PartitionID: m.partition, Leader: noChange, LeaderRecoveryState: -1,
			Replicas: numbers(m.merged()), AddingReplicas: numbers(m.adding), RemovingReplicas: numbers(m.removing),
			Directories: make([]kafka.UUID, len(m.merged())),
		})
	}
}

func endMoves(r *recorder, moves []move) {
	for i := range moves {
		if m := &moves[i]; !m.immediate() && m.stalled == kafka.NoNode {
			r.add(m.done())
		}
	}
}

// done returns the record that completes the move, which leaves the partition with only its target replicas. If the old
// leader is not among them, the first in-sync replica becomes the leader.
func (m *move) done() *record.PartitionChangeRecord {
	// An existing replica that was out of sync does not catch up just because of the move.
	isr := slices.DeleteFunc(slices.Clone(m.target), func(id kafka.NodeID) bool {
		return !slices.Contains(m.adding, id) && !slices.Contains(m.before.Isr, id)
	})
	// No hash depends on log directories, so none are assigned here.
	r := &record.PartitionChangeRecord{
		TopicID: m.topic.ID(), PartitionID: m.partition, Leader: noChange, LeaderRecoveryState: -1,
		Replicas: numbers(m.target), Isr: numbers(isr), AddingReplicas: []int32{}, RemovingReplicas: []int32{},
		Directories: make([]kafka.UUID, len(m.target)),
	}
	if !slices.Contains(m.target, m.before.Leader) && len(isr) > 0 {
		r.Leader = int32(isr[0])
	}
	return r
}

// explainMove describes how a partition move affects replica racks, and adds the description to the plan steps that
// begin and end the reassignment. A topic's hash covers the racks of all its replicas, which include both the old and
// new replicas during a reassignment. Even a move within one rack can therefore change the hash and then change it
// back.
func (b *builder) explainMove(m *move, begin, end *step) {
	name := m.topic.Name()
	before, during, after := b.racksOf(m.before.Replicas), b.racksOf(m.merged()), b.racksOf(m.target)
	if m.immediate() {
		if !slices.Equal(before, after) {
			begin.addReason(name, wording.PlanReplicaRacks(name, m.partition, subtract(before, after), nil))
		}
		return
	}
	if !slices.Equal(during, after) {
		end.parts[name]++
	}
	gained, lost := subtract(after, before), subtract(before, after)
	switch {
	case m.stalled != kafka.NoNode:
		begin.addReason(name, wording.PlanMoveStalls(name, m.partition, m.stalled))
	case slices.Equal(before, after) && !slices.Equal(before, during):
		begin.addReason(name, wording.PlanMoveWithinRacks(name, m.partition))
	case slices.Equal(before, after): // the new brokers have no rack
	case len(lost) == 0:
		begin.addReason(name, wording.PlanReplicaRacks(name, m.partition, nil, gained))
	case len(gained) == 0:
		end.addReason(name, wording.PlanReplicaRacks(name, m.partition, lost, nil))
	default:
		end.addReason(name, wording.PlanReplicaRacks(name, m.partition, lost, gained))
	}
}

// maxPerTopic limits how many reasons a plan step keeps for its changes to one topic.
const maxPerTopic = 4

// addReason adds a reason why this plan step changes a topic.
func (s *step) addReason(topic, reason string) {
	switch n := len(s.why[topic]); {
	case n < maxPerTopic:
		s.why[topic] = append(s.why[topic], reason)
	case n == maxPerTopic:
		s.why[topic] = append(s.why[topic], wording.PlanMorePartitions(topic))
	}
}

// racksOf returns the sorted racks of the given brokers, including duplicates.
func (b *builder) racksOf(ids []kafka.NodeID) (racks []string) {
	for _, id := range ids {
		if rack, ok := b.image().Cluster().Rack(id); ok {
			racks = append(racks, rack)
		}
	}
	slices.Sort(racks)
	return racks
}

// subtract returns the multiset difference of a and b, both of which must be sorted.
func subtract(a, b []string) (rest []string) {
	for _, x := range a {
		for len(b) > 0 && b[0] < x {
			b = b[1:]
		}
		if len(b) > 0 && b[0] == x {
			b = b[1:]
			continue
		}
		rest = append(rest, x)
	}
	return rest
}

// preferLeaders adds a plan step that elects preferred leaders, as the controller does every
// leader.imbalance.check.interval.seconds (maybeBalancePartitionLeaders). The elections move coordinators and change
// topic metadata. Only the partitions for which include returns true are considered, because the other partitions would
// get their preferred leaders back even without the planned change.
func (b *builder) preferLeaders(include func(image.Topic, int32, *image.Partition) bool) error {
	if !b.plan.leadersReturn {
		return nil
	}
	return b.step(step{after: wording.PlanPreferredLeadersElected, spread: true}, func(r *recorder) {
		b.partitions(func(t image.Topic, number int32, p *image.Partition) {
			if len(p.Replicas) > 0 && p.Leader != p.Replicas[0] && slices.Contains(p.Isr, p.Replicas[0]) &&
				b.isUp(p.Replicas[0]) && include(t, number, p) {
				r.add(lead(t, number, p, p.Replicas[0]))
			}
		})
	})
}

// noChange is the Leader value of a PartitionChangeRecord that leaves the leader unchanged.
const noChange = -2

// lead returns the record that sets a partition's leader, which may be kafka.NoNode. A leader elected from the ELR
// (KIP-966) becomes the only member of the ISR.
func lead(t image.Topic, partition int32, p *image.Partition, leader kafka.NodeID) *record.PartitionChangeRecord {
	r := &record.PartitionChangeRecord{
		TopicID: t.ID(), PartitionID: partition, Leader: int32(leader), LeaderRecoveryState: -1,
	}
	if slices.Contains(p.Elr, leader) {
		r.Isr, r.EligibleLeaderReplicas = []int32{int32(leader)}, numbers(without(p.Elr, []kafka.NodeID{leader}))
	}
	return r
}

// numbers converts broker IDs to a non-nil slice, because nil means "no change" in a record.
func numbers(ids []kafka.NodeID) []int32 {
	out := make([]int32, len(ids))
	for i, id := range ids {
		out[i] = int32(id)
	}
	return out
}

func without(list, others []kafka.NodeID) (rest []kafka.NodeID) {
	for _, id := range list {
		if !slices.Contains(others, id) {
			rest = append(rest, id)
		}
	}
	return rest
}
