package whatif

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// move is the reassignment of one partition.
type move struct {
	// begun is the change that starts it, and ended the change once the new replicas have caught up as far as they can. Their states are
	// equal if it completes immediately.
	begun, ended *partitionChange
}

// reassign adds the two plan steps of a reassignment. First, each partition gets both its old and new replicas. Then,
// once the new replicas are in the ISR, the partition drops the old replicas, which happens at a different time for
// each partition. A reassignment that has no replica to wait for completes immediately.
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
	moves, err := b.moves(r, c.Throttle > 0)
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
	moved := make(map[TopicPartition]bool, len(moves))
	if err := b.step(begin, func(r *recorder) {
		for _, m := range moves {
			r.write(m.begun)
			moved[m.begun.name()] = true
		}
	}); err != nil {
		return err
	}
	if err := b.step(end, func(r *recorder) {
		for _, m := range moves {
			r.write(m.ended)
		}
	}); err != nil {
		return err
	}
	maps.Copy(b.plan.reassigned, moved)
	if c.Throttle > 0 {
		maps.Copy(b.throttled, moved)
	}
	return b.preferLeaders(func(t image.Topic, number int32, _ *image.Partition) bool {
		return moved[TopicPartition{t.Name(), number}]
	})
}

// moves validates a reassignment against the image and returns its partition moves. It skips partitions that already
// have their target replicas. setsThrottle is true if the user replaces the throttles that are set.
func (b *builder) moves(r *Reassignment, setsThrottle bool) (moves []move, err error) {
	for i := range r.Partitions {
		p := &r.Partitions[i]
		topic, err := b.topic(p.Topic)
		if err != nil {
			return nil, err
		}
		before := new(image.Partition)
		if !topic.Partition(*p.Partition, before) {
			return nil, notFound("topic %s has no partition %d (its partition count is %d)",
				p.Topic, *p.Partition, topic.NumPartitions())
		}
		for _, id := range p.Replicas {
			broker, ok := b.image().Cluster().Broker(id)
			if !ok {
				return nil, fmt.Errorf("partition %d of topic %s: %w", *p.Partition, p.Topic, b.noBroker(id))
			}
			if IsCordoned(broker) {
				return nil, invalid("partition %d of topic %s: "+
					"the controller would reject broker %d because all of its log directories are cordoned",
					*p.Partition, p.Topic, id)
			}
		}
		if !slices.Equal(before.Replicas, p.Replicas) {
			begun := b.beginMove(changeOf(topic, *p.Partition, before), p.Replicas)
			moves = append(moves, move{begun, b.endMove(begun, setsThrottle)})
		}
	}
	return moves, nil
}

// beginMove follows ReplicationControlManager.changePartitionReassignment. A reassignment that adds or removes no broker keeps that list
// of the reassignment that it replaces.
func (b *builder) beginMove(c *partitionChange, target []nodeID) *partitionChange {
	adding, removing := without(target, c.replicas), without(c.replicas, target)
	c.replicas = slices.Concat(target, removing)
	if len(adding) > 0 {
		c.adding = adding
	}
	if len(removing) > 0 {
		c.removing = removing
	}
	b.completeReassignment(c)
	b.elect(c, b.isUp)
	return c
}

// endMove lets the new replicas catch up. An old replica that is out of sync does not catch up just because of the move.
func (b *builder) endMove(begun *partitionChange, setsThrottle bool) *partitionChange {
	c := *begun
	c.was = &image.Partition{
		Leader: c.leader, Replicas: c.replicas, Isr: c.isr, Elr: c.elr, AddingReplicas: c.adding, RemovingReplicas: c.removing,
	}
	if c.leader == kafka.NoNode {
		return &c
	}
	for _, id := range without(without(c.replicas, c.removing), c.isr) {
		isAdded, wasAdded := slices.Contains(c.adding, id), slices.Contains(begun.was.AddingReplicas, id)
		isCopying := b.isUp(id) && (isAdded || wasAdded && b.assume(FinishesFirst, id))
		if !isCopying {
			continue
		}
		if setsThrottle || !b.isThrottled(&c, id) || b.assume(OutrunsThrottle, id) {
			c.join(id)
		}
	}
	if b.completeReassignment(&c) {
		b.elect(&c, b.isUp)
	}
	return &c
}

// explainMove describes how a partition move affects replica racks, and adds the description to the plan steps that
// begin and end the reassignment. A topic's hash covers the racks of all its replicas, which include both the old and
// new replicas during a reassignment. Even a move within one rack can therefore change the hash and then change it
// back.
func (b *builder) explainMove(m *move, begin, end *step) {
	name, number := m.begun.topic.Name(), m.begun.number
	target := without(m.begun.replicas, m.begun.removing)
	before, during, after := b.racksOf(m.begun.was.Replicas), b.racksOf(m.begun.replicas), b.racksOf(target)
	if !m.begun.isReassigning() {
		if !slices.Equal(before, after) {
			begin.addReason(name, wording.PlanReplicaRacks(name, number, subtract(before, after), nil))
		}
		return
	}
	if !slices.Equal(during, after) {
		end.parts[name]++
	}
	gained, lost := subtract(after, before), subtract(before, after)
	switch awaited := b.plan.awaited(m.ended); {
	case len(awaited) > 0:
		begin.addReason(name, wording.PlanMoveStalls(name, number, awaited[0]))
	case slices.Equal(before, after) && !slices.Equal(before, during):
		begin.addReason(name, wording.PlanMoveWithinRacks(name, number))
	case slices.Equal(before, after): // the new brokers have no rack
	case len(lost) == 0:
		begin.addReason(name, wording.PlanReplicaRacks(name, number, nil, gained))
	case len(gained) == 0:
		end.addReason(name, wording.PlanReplicaRacks(name, number, lost, nil))
	default:
		end.addReason(name, wording.PlanReplicaRacks(name, number, lost, gained))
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
	return b.electPreferred(include)
}

func (b *builder) electPreferred(include func(image.Topic, int32, *image.Partition) bool) error {
	return b.step(step{after: wording.PlanPreferredLeadersElected, spread: true}, func(r *recorder) {
		b.partitions(func(t image.Topic, number int32, p *image.Partition) {
			if len(p.Replicas) > 0 && p.Leader != p.Replicas[0] && slices.Contains(p.Isr, p.Replicas[0]) &&
				b.isUp(p.Replicas[0]) && include(t, number, p) {
				election := changeOf(t, number, p)
				election.leader = p.Replicas[0]
				r.write(election)
			}
		})
	})
}
