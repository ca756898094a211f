package whatif

import (
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// broker looks up the broker named by a change.
func (b *builder) broker(id *kafka.NodeID) (*image.Broker, error) {
	if id == nil {
		return nil, invalid("the change must specify a broker")
	}
	if broker, ok := b.image().Cluster().Broker(*id); ok {
		return broker, nil
	}
	return nil, b.noBroker(*id)
}

func (b *builder) noBroker(id kafka.NodeID) error {
	var ids []string
	for broker := range b.image().Cluster().Brokers() {
		ids = append(ids, strconv.Itoa(int(broker.ID)))
	}
	return notFound("broker %d is not registered (registered brokers: %s)", id, humanize.And(humanize.Limit(ids, maxListed)))
}

// maxListed bounds the number of items listed in an error message.
const maxListed = 20

func (b *builder) restart(c *Change) error {
	broker, err := b.broker(c.Broker)
	if err != nil {
		return err
	}
	return b.restartInRack(broker, broker.Rack)
}

func (b *builder) rack(c *Change) error {
	broker, err := b.broker(c.Broker)
	switch {
	case err != nil:
		return err
	case c.Rack == nil:
		return invalid("the change must specify a rack (an empty value removes the broker's rack)")
	}
	rack := c.Rack
	if *rack == "" {
		rack = nil
	}
	return b.restartInRack(broker, rack)
}

// restartInRack adds the plan steps that restart a broker, possibly in a different rack. The new rack appears only in
// the broker's registration, which refers to no topic. Coordinators therefore keep a topic's old hash until the broker
// rejoins the ISR of one of that topic's partitions.
func (b *builder) restartInRack(broker *image.Broker, rack *string) error {
	before := b.image()
	if err := b.stop(broker); err != nil {
		return err
	}
	registers := step{after: wording.PlanBrokerRegisters(broker.ID)}
	if !sameRack(broker.Rack, rack) {
		registers.after = wording.PlanBrokerRegistersIn(broker.ID, rack)
		registers.cause = wording.PlanRackChanges(broker.ID, broker.Rack, rack)
	}
	registration := image.BrokerRecord(broker)
	// A broker registers as fenced and serves no clients until it has caught up (KIP-631).
	registration.Rack, registration.Fenced, registration.InControlledShutdown = rack, true, false
	registration.BrokerEpoch++
	if err := b.step(registers, func(r *recorder) { r.add(registration) }); err != nil {
		return err
	}
	unfenced := step{after: wording.PlanBrokerUnfenced(broker.ID), cause: registers.cause, unfences: true}
	if err := b.step(unfenced, func(r *recorder) {
		r.add(&record.BrokerRegistrationChangeRecord{
			BrokerID: int32(broker.ID), BrokerEpoch: registration.BrokerEpoch, Fenced: -1,
		})
		b.replicasOn(broker.ID, func(c *partitionChange) {
			if c.leader == kafka.NoNode {
				b.elect(c, func(id nodeID) bool { return id == broker.ID || b.isUp(id) })
				r.write(c)
			}
		})
	}); err != nil {
		return err
	}
	if err := b.rejoin(broker.ID, before); err != nil {
		return err
	}
	return b.preferLeaders(func(_ image.Topic, _ int32, p *image.Partition) bool { return p.Replicas[0] == broker.ID })
}

// rejoin adds the plan step in which a restarted broker catches up. before is the image from before it stopped.
func (b *builder) rejoin(id nodeID, before *image.MetadataImage) error {
	back := step{after: wording.PlanBrokerRejoinsISR(id), spread: true, why: make(map[string][]string), parts: make(map[string]int)}
	return b.step(back, func(r *recorder) {
		b.replicasOn(id, func(c *partitionChange) {
			if c.leader == kafka.NoNode || slices.Contains(c.isr, id) || !b.catchesUpAfterRestart(c, id, before) {
				return
			}
			c.join(id)
			if b.completeReassignment(c) {
				b.elect(c, b.isUp)
			}
			if name := c.topic.Name(); len(c.replicas) < len(c.was.Replicas) && !slices.Equal(b.racksOf(c.was.Replicas), b.racksOf(c.replicas)) {
				back.parts[name]++
				back.why[name] = []string{wording.PlanReplicasChangeRacks(name)}
			}
			r.write(c)
		})
	})
}

// sameRack reports whether two racks are equal, where nil means no rack.
func sameRack(a, b *string) bool { return a == b || a != nil && b != nil && *a == *b }

// stop simulates a controlled shutdown, unless the broker is already down. Leadership moves to other replicas, and the
// broker leaves every ISR of which it is not the only member.
func (b *builder) stop(broker *image.Broker) error {
	if broker.Fenced {
		return nil
	}
	leaves := step{after: wording.PlanBrokerLeavesISR(broker.ID)}
	return b.step(leaves, func(r *recorder) {
		r.add(&record.BrokerRegistrationChangeRecord{
			BrokerID: int32(broker.ID), BrokerEpoch: broker.Epoch, InControlledShutdown: 1,
		})
		b.replicasOn(broker.ID, func(c *partitionChange) { b.leave(r, c, broker.ID) })
		r.add(&record.BrokerRegistrationChangeRecord{BrokerID: int32(broker.ID), BrokerEpoch: broker.Epoch, Fenced: 1})
	})
}

// leave removes a broker from the ISR of a partition (ReplicationControlManager.generateLeaderAndIsrUpdates).
func (b *builder) leave(r *recorder, c *partitionChange, id nodeID) {
	if slices.Contains(c.isr, id) {
		b.leaveISR(c, []nodeID{id}, b.isUp)
		r.write(c)
	}
}

// leaveISR removes some brokers from an ISR, and elects a leader among the others for which isUp is true.
func (b *builder) leaveISR(c *partitionChange, ids []nodeID, isUp func(nodeID) bool) {
	c.isr = without(c.isr, ids)
	b.elect(c, func(other nodeID) bool { return !slices.Contains(ids, other) && isUp(other) })
	if len(c.isr) == 0 {
		c.isr = c.was.Isr
	}
}

// failRack adds a plan step for each running broker of a rack, which stops it.
func (b *builder) failRack(c *Change) error {
	if c.Rack == nil {
		return invalid("the change must specify a rack")
	}
	var racks []string
	for broker := range b.image().Cluster().Brokers() {
		if broker.Rack == nil {
			continue
		}
		racks = append(racks, *broker.Rack)
		if *broker.Rack == *c.Rack {
			b.plan.failed[broker.ID] = true
			if err := b.stop(broker); err != nil {
				return err
			}
		}
	}
	slices.Sort(racks)
	switch racks = slices.Compact(racks); {
	case len(racks) == 0:
		return notFound("no broker has a rack")
	case !slices.Contains(racks, *c.Rack):
		return notFound("no broker is in rack %.100q (racks: %s)", *c.Rack, humanize.And(humanize.Limit(humanize.Names(racks), maxListed)))
	}
	return nil
}

// isUp reports whether a broker can lead partitions (ClusterControlManager.isActive).
func (b *builder) isUp(id kafka.NodeID) bool {
	broker, ok := b.image().Cluster().Broker(id)
	return ok && !broker.Fenced && !broker.InControlledShutdown
}

// replicasOn calls visit for every partition that has a replica on a broker.
func (b *builder) replicasOn(id nodeID, visit func(*partitionChange)) {
	b.partitions(func(t image.Topic, number int32, p *image.Partition) {
		if slices.Contains(p.Replicas, id) {
			visit(changeOf(t, number, p))
		}
	})
}

// partitions calls visit for every partition in the plan's latest metadata image.
func (b *builder) partitions(visit func(image.Topic, int32, *image.Partition)) {
	for t := range b.image().Topics().All() {
		for number, p := range t.Partitions() {
			visit(t, number, p)
		}
	}
}

// unregister adds the plan steps that stop a broker, unless it is already down, and then unregister it. The
// UnregisterBrokerRecord refers to no topic, so it evicts no cached topic hash.
func (b *builder) unregister(c *Change) error {
	broker, err := b.broker(c.Broker)
	if err == nil {
		err = b.stop(broker)
	}
	if err != nil {
		return err
	}
	b.replicasOn(broker.ID, func(c *partitionChange) { b.discard(c.name(), c.was, broker.ID) })
	s := step{after: wording.PlanBrokerUnregistered(broker.ID)}
	if broker.Rack != nil {
		s.cause = wording.PlanRackUnregistered(broker.ID, *broker.Rack)
	}
	return b.step(s, func(r *recorder) {
		r.add(&record.UnregisterBrokerRecord{BrokerID: int32(broker.ID), BrokerEpoch: broker.Epoch})
	})
}

// moveCoordinator adds the plan step that elects a different leader for a __consumer_offsets partition.
func (b *builder) moveCoordinator(c *Change) error {
	if c.Partition == nil {
		return invalid("the change must specify a partition of %s", kafka.OffsetsTopic)
	}
	broker, err := b.broker(c.Broker)
	if err != nil {
		return err
	}
	t, err := b.topic(kafka.OffsetsTopic)
	if err != nil {
		return err
	}
	var p image.Partition
	switch {
	case !t.Partition(*c.Partition, &p):
		return notFound("topic %s has no partition %d (its partition count is %d)",
			kafka.OffsetsTopic, *c.Partition, t.NumPartitions())
	case !slices.Contains(p.Replicas, broker.ID):
		return invalid("broker %d is not a replica of partition %d of %s; the replicas are %v",
			broker.ID, *c.Partition, kafka.OffsetsTopic, p.Replicas)
	case !slices.Contains(p.Isr, broker.ID) || broker.Fenced:
		return invalid("broker %d is not in the ISR of partition %d of %s, or is fenced; the ISR is %v",
			broker.ID, *c.Partition, kafka.OffsetsTopic, p.Isr)
	case p.Leader == broker.ID:
		return invalid("broker %d is already the leader of partition %d of %s",
			broker.ID, *c.Partition, kafka.OffsetsTopic)
	}
	s := step{after: wording.PlanCoordinatorMoves(*c.Partition, broker.ID)}
	election := changeOf(t, *c.Partition, &p)
	election.leader = broker.ID
	return b.step(s, func(r *recorder) { r.write(election) })
}
