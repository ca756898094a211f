package rebalance

import (
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// differences adds a cause for each topic metadata change made since the group's previous metadata hash was computed.
// It considers only the topics that are included in both the old and the new hash.
func (s *settlement) differences(step *hashStep) {
	for i, name := range step.Q.Topics {
		was, ok := step.base.Topics[name]
		if !ok || was.is(&step.m.Versions[i]) {
			continue
		}
		if was.state == nil {
			was.state = s.e.find(name, was)
		}
		switch is := step.found.Topics[name]; {
		case was.state == nil:
		case s.e.find(name, is) != nil:
			s.compare(name, was, is.From)
		case is.state != nil:
			// A snapshot or the limits dropped the image while the bump was waiting. The oldest remaining image may
			// include later changes, which are not causes.
			d := difference{settlement: s, topic: name, before: was.state, after: is.state}
			d.addCauses(was.Exists, is.Exists)
		}
	}
}

// difference describes how a topic changed between two versions of its metadata.
type difference struct {
	*settlement
	topic         string
	before, after *state
	// made lists the versions after the earlier one, up to and including the later one. A record that produced none of
	// them did not change the hash and is not a cause. Examples are reordering a partition's replicas and moving them
	// within a rack.
	made []topichash.Version
}

// compare adds causes for the differences between was, an earlier version of the named topic, and the topic's version
// at the given metadata offset. If the topic's hash returned to its earlier value in between, only the changes after
// that point count.
func (s *settlement) compare(name string, was topicVersion, at kafka.Offset) {
	made := s.e.Hashes.Versions(name)
	made = made[:topichash.InEffect(made, at)+1]
	for i := len(made) - 1; i >= 0; i-- {
		if made[i].From.Offset <= was.From || was.is(&made[i]) {
			made = made[i+1:]
			break
		}
	}
	if len(made) == 0 {
		return
	}
	d := difference{s, name, was.state, stateIn(s.e.past.At(at), name), made}
	d.addCauses(was.Exists, made[len(made)-1].Exists)
}

// addCauses adds the causes that describe the topic change. existed and exists indicate whether the topic existed
// before and after the change.
func (d *difference) addCauses(existed, exists bool) {
	a, b := d.before.topic, d.after.topic
	c := Cause{Kind: Metadata, Topic: d.topic, Partition: -1}
	switch {
	case !existed:
		c.Field, c.TopicID, c.After = FieldTopic, b.ID(), []string{d.topic}
		c.Summary = wording.TopicWasCreated(d.topic)
		d.add(c, (*history.Source).Creates)
	case !exists:
		c.Field, c.TopicID, c.Before = FieldTopic, a.ID(), []string{d.topic}
		c.Summary = wording.TopicWasDeleted(d.topic)
		d.add(c, (*history.Source).Removes)
	case a.ID() != b.ID():
		c.Field, c.TopicID, c.Before, c.After = FieldID, b.ID(), []string{a.ID().String()}, []string{b.ID().String()}
		c.Summary = wording.TopicWasRecreated(d.topic)
		d.add(c, func(r *history.Source) bool { return r.Creates() || r.Removes() })
	default:
		c.TopicID = b.ID()
		d.partitions(c)
	}
}

// partitions adds causes for a changed partition count and for changed replica racks of pre-existing partitions.
func (d *difference) partitions(c Cause) {
	before, after := d.before.topic.NumPartitions(), d.after.topic.NumPartitions()
	if before != after {
		c := c
		c.Field, c.Before, c.After = FieldPartitions, number(before), number(after)
		c.Summary = wording.TopicGrew(c.Topic, before, after)
		d.add(c, func(r *history.Source) bool { return int(r.Partition) >= before })
	}
	var was, is []kafka.NodeID
	for p := range int32(min(before, after)) {
		was, _ = d.before.topic.AppendReplicas(was[:0], p)
		is, _ = d.after.topic.AppendReplicas(is[:0], p)
		if d.before.cluster == d.after.cluster && slices.Equal(was, is) {
			continue
		}
		c := c
		c.Field, c.Partition, c.Before, c.After = FieldRacks, p, d.before.racks(p), d.after.racks(p)
		if !slices.Equal(c.Before, c.After) {
			d.add(c, func(r *history.Source) bool { return r.Partition == p })
		}
	}
}

// racks returns the sorted replica racks of a partition.
func (s *state) racks(partition int32) (list []string) {
	replicas, _ := s.topic.AppendReplicas(nil, partition)
	for _, id := range replicas {
		if rack, ok := s.cluster.Rack(id); ok {
			list = append(list, rack)
		}
	}
	slices.Sort(list)
	return list
}

func number(n int) []string { return []string{strconv.Itoa(n)} }

// numberIn parses the partition count in a cause's Before or After list. It is the inverse of the number function.
func numberIn(list []string) int {
	n, _ := strconv.Atoi(list[0])
	return n
}

// add appends cause c. Its evidence consists of the metadata records that produced the change and for which relevant
// returns true. If none of those records evicted the coordinator's cached topic hash, add also looks up the record that
// did, and makes it the cause's trigger.
func (d *difference) add(c Cause, relevant func(*history.Source) bool) {
	c.Confidence = Certain
	sources := d.e.past.Sources(c.Topic)
	for i := range sources {
		if r := &sources[i]; relevant(r) && d.madeBy(&r.Record) {
			c.Evidence = append(c.Evidence, metadataEvidence(&r.Record, ""))
		}
	}
	touching := len(c.Evidence)
	if c.Field == FieldRacks {
		c.Summary = wording.ReplicaRacksChanged(c.Topic, touching > 0, d.rackMoves(&c))
	}
	switch {
	case len(c.Evidence) == 0:
		c.Confidence, c.Reason = Likely, wording.OriginNotRetained
	case touching == 0:
		c.Trigger = d.trigger(c.Topic, &c.Evidence[len(c.Evidence)-1])
	}
	sorting.Func(c.Evidence, func(a, b Evidence) int { return int(a.Offset - b.Offset) })
	d.causes = append(d.causes, c)
}

// madeBy reports whether metadata record r contributed to the difference. It did if it was applied in an image update
// that changed the topic's hash between the two versions being compared.
func (d *difference) madeBy(r *history.Record) bool {
	return slices.ContainsFunc(d.made, func(v topichash.Version) bool { return v.From.Offset == r.Image.Offset })
}

// rackMoves returns the broker rack changes that affected the replica racks of c's partition, and adds the
// corresponding registration records to c as evidence.
func (d *difference) rackMoves(c *Cause) (found []wording.RackMove) {
	replicas, _ := d.before.topic.AppendReplicas(nil, c.Partition)
	replicas, _ = d.after.topic.AppendReplicas(replicas, c.Partition)
	moves := d.e.past.RackMoves()
	for i := range moves {
		if r := &moves[i]; slices.Contains(replicas, r.Broker) && d.madeBy(&r.Record) {
			move := wording.RackMove{
				Broker: r.Broker, Before: r.Before, After: r.After, Unregistered: r.Type == "UnregisterBrokerRecord",
			}
			c.Evidence = append(c.Evidence, metadataEvidence(&r.Record, wording.BrokerRackMoved(move)))
			found = append(found, move)
		}
	}
	return found
}
