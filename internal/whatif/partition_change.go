package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// partitionChange is the next state of one partition. Every step of a plan changes partitions through it, and it follows the
// controller's PartitionChangeBuilder in Kafka 4.4.0.
//
// Unlike the controller, it never adds to the ELR (KIP-966). The last replica stays in the ISR instead, from where it can lead again
// just the same. Any other replica enters the ELR only below min.insync.replicas, which is already an outage.
type partitionChange struct {
	topic  image.Topic
	number int32
	was    *image.Partition

	leader                               nodeID
	replicas, isr, elr, adding, removing []nodeID
}

// changeOf starts a change. The slices are shared with p, so they must be replaced and never modified.
func changeOf(t image.Topic, number int32, p *image.Partition) *partitionChange {
	return &partitionChange{
		topic: t, number: number, was: p,
		leader: p.Leader, replicas: p.Replicas, isr: p.Isr, elr: p.Elr, adding: p.AddingReplicas, removing: p.RemovingReplicas,
	}
}

func (c *partitionChange) name() TopicPartition { return TopicPartition{c.topic.Name(), c.number} }

// join adds a replica that has caught up to the ISR.
func (c *partitionChange) join(id nodeID) {
	c.isr = append(slices.Clone(c.isr), id)
	c.elr = except(c.elr, id)
}

func (c *partitionChange) isReassigning() bool { return len(c.adding)+len(c.removing) > 0 }

// elect keeps the leader if it can stay, and otherwise elects one among the brokers for which isUp is true
// (PartitionChangeBuilder.electAnyLeader). It records the messages that the election loses.
func (b *builder) elect(c *partitionChange, isUp func(nodeID) bool) {
	first := func(candidates []nodeID) nodeID {
		for _, id := range c.replicas {
			if slices.Contains(candidates, id) && isUp(id) {
				return id
			}
		}
		return kafka.NoNode
	}
	if slices.Contains(c.isr, c.leader) && isUp(c.leader) {
		return
	}
	if c.leader = first(c.isr); c.leader != kafka.NoNode {
		return
	}
	if len(c.isr) == 0 {
		c.leader = first(c.elr)
	}
	if c.leader != kafka.NoNode {
		if c.was.Leader != kafka.NoNode {
			b.lose(NewestMessages, c.was.Leader, c.name())
		}
		c.join(c.leader)
		return
	}
	if len(c.isr)+len(c.elr) == 0 && len(c.was.LastKnownElr) == 1 {
		c.leader = first(c.was.LastKnownElr) // the last leader, whose log is the best that is left
	}
	if stale := first(c.replicas); c.leader == kafka.NoNode && stale != kafka.NoNode && b.electsUncleanly(c, stale) {
		c.leader = stale
		b.lose(UncleanElection, stale, c.name())
	}
	if c.leader != kafka.NoNode {
		c.isr, c.elr = []nodeID{c.leader}, nil
	}
}

// record returns the record of the change, or nil if the partition stays as it is.
func (c *partitionChange) record() *record.PartitionChangeRecord {
	isChanged := c.leader != c.was.Leader
	changed := func(was, is []nodeID) []int32 {
		if slices.Equal(was, is) {
			return nil
		}
		isChanged = true
		return numbers(is)
	}
	r := &record.PartitionChangeRecord{
		TopicID: c.topic.ID(), PartitionID: c.number, Leader: noChange, LeaderRecoveryState: -1,
		Replicas: changed(c.was.Replicas, c.replicas), Isr: changed(c.was.Isr, c.isr), EligibleLeaderReplicas: changed(c.was.Elr, c.elr),
		AddingReplicas: changed(c.was.AddingReplicas, c.adding), RemovingReplicas: changed(c.was.RemovingReplicas, c.removing),
	}
	if c.leader != c.was.Leader {
		r.Leader = int32(c.leader)
	}
	if r.Replicas != nil { // no hash depends on log directories, so none are assigned
		r.Directories = make([]kafka.UUID, len(c.replicas))
	}
	if !isChanged {
		return nil
	}
	return r
}

// write adds the record of a change to a step.
func (r *recorder) write(c *partitionChange) {
	if m := c.record(); m != nil {
		r.add(m)
	}
}

// noChange is the Leader value of a PartitionChangeRecord that leaves the leader unchanged.
const noChange = -2

// numbers converts broker IDs to a non-nil slice, because nil means "no change" in a record.
func numbers(ids []nodeID) []int32 {
	out := make([]int32, len(ids))
	for i, id := range ids {
		out[i] = int32(id)
	}
	return out
}

func without(list, others []nodeID) (rest []nodeID) {
	for _, id := range list {
		if !slices.Contains(others, id) {
			rest = append(rest, id)
		}
	}
	return rest
}

func except(list []nodeID, id nodeID) []nodeID { return without(list, []nodeID{id}) }
