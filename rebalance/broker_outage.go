package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/sentence"
)

// This file attributes to a broker the rebalances that appear to originate in the clients.

// noteSilent remembers a member that left a classic group if it may have been silent for its session timeout. since is
// the start of the previous generation, in Unix milliseconds.
func (x *extractor) noteSilent(m *groups.Member, since int64) {
	if x.n.ProtocolType != "consumer" || m.Classic == nil || m.Classic.Streams != nil || since == 0 {
		return // Connect workers and Streams instances time out routinely
	}
	alive, session := max(since, x.lastRead(m, since).commit), int64(m.SessionTimeoutMs)
	if session > 0 && x.op.timestamp-alive >= session {
		x.b.Silent = append(x.b.Silent, departure{Member: m.ID, Name: memberName(m), Alive: alive, Session: session})
	}
}

// silentMembers reclassifies the departures from a classic group that coincide with a coordinator change as timeouts.
func (s *settlement) silentMembers() {
	for i := range s.b.Silent {
		d := &s.b.Silent[i]
		if !s.force && !s.e.passed(s.b.time-d.Session) {
			s.open = true
			return
		}
		at := slices.IndexFunc(s.causes, func(c Cause) bool { return c.Kind == MemberLeft && c.Member == d.Member })
		// The generation completes only after the other members have noticed the removal and rejoined.
		if trigger := s.failover(d, d.Session, 2*commitInterval); trigger != nil && at >= 0 {
			c := &s.causes[at]
			c.Kind, c.Trigger, c.Summary = MemberTimedOut, trigger, sentence.MemberTimedOutAfter(d.Name, trigger.Summary)
		}
	}
}

// failover returns the coordinator change after which a departed member timed out, or nil if there was none. A new
// coordinator restarts every session timer, so a member that never reaches it is removed one session timeout later.
// session is that timeout, and tolerance is how much later the removal may be recorded, both in milliseconds.
func (s *settlement) failover(d *departure, session, tolerance int64) *Trigger {
	elections := s.e.past.Elections(s.b.id.Partition)
	for i := range elections {
		moved := elections[i].Image.AppendTime
		if waited := s.b.time - moved; d.Alive > 0 && moved > d.Alive && moved <= s.waitingAt() &&
			waited >= session && waited < session+tolerance {
			return movedTrigger(&elections[i])
		}
	}
	return nil
}

// CoordinatorChange returns the description of the coordinator change after which a member timed out, or "" if the
// cause is no such timeout.
func (c *Cause) CoordinatorChange() string {
	if c.Kind != MemberTimedOut || c.Trigger == nil {
		return ""
	}
	return c.Trigger.Summary
}

// brokerAvailability looks for the last time since a classic group's previous generation that a broker went down or
// came back, and so changed the replica racks that clients see. Metadata responses omit fenced brokers, and with them
// their racks. A change that clients would have noticed much earlier is ignored.
func (s *settlement) brokerAvailability(step *classicStep) {
	since, first := max(step.Since, step.Time-2*metadataMaxAge), len(s.causes)
	after := s.e.past.AsOf(step.Time)
	for len(s.causes) == first && after.Provenance().AppendTime > since &&
		after.Provenance().Offset > s.e.past.Oldest().Provenance().Offset {
		before := s.e.past.At(after.Provenance().Offset - 1)
		s.fencingChanges(step, before, after)
		after = before
	}
}

// fencingChanges adds a cause for each broker that is fenced in only one of the images, if that changes visible racks.
func (s *settlement) fencingChanges(step *classicStep, before, after *image.MetadataImage) {
	for b := range after.Cluster().Brokers() {
		if old, ok := before.Cluster().Broker(b.ID); !ok || old.Fenced == b.Fenced || b.Rack == nil {
			continue
		}
		if c, found := racksChangedBy(b.ID, step, before, after); found {
			c.Summary = sentence.BrokerChangedVisibleRacks(b.ID, b.Fenced, c.Topic)
			s.causes = append(s.causes, c)
		}
	}
}

// racksChangedBy finds the first subscribed partition that has a replica on the given broker, and whose visible racks
// differ between the images.
func racksChangedBy(broker kafka.NodeID, step *classicStep, before, after *image.MetadataImage) (Cause, bool) {
	var replicas []kafka.NodeID
	for _, name := range step.Topics {
		topic, exists := after.Topics().ByName(name)
		if !exists {
			continue
		}
		for partition := range int32(topic.NumPartitions()) {
			if replicas, _ = topic.AppendReplicas(replicas[:0], partition); !slices.Contains(replicas, broker) {
				continue
			}
			was, is := visibleRacks(before, replicas), visibleRacks(after, replicas)
			// Before Kafka 4.4, the Java client also counts "no rack" as a rack, so it reacts to any replica.
			if !slices.Equal(slices.Compact(slices.Clone(was)), slices.Compact(slices.Clone(is))) || !step.RackSets {
				return Cause{
					Kind: Metadata, Field: FieldRacks, Topic: name, TopicID: topic.ID(), Partition: partition,
					Before: was, After: is,
				}, true
			}
		}
	}
	return Cause{}, false
}

// visibleRacks returns the sorted racks of the replicas whose brokers are not fenced.
func visibleRacks(m *image.MetadataImage, replicas []kafka.NodeID) (racks []string) {
	for _, id := range replicas {
		if b, ok := m.Cluster().Broker(id); ok && !b.Fenced && b.Rack != nil {
			racks = append(racks, *b.Rack)
		}
	}
	slices.Sort(racks)
	return racks
}
