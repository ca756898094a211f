package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// legacyStep is a topic change detected by a Kafka 4.0 coordinator. Kafka 4.0 records per-topic metadata instead of a
// hash, so the group's record proves the cause, and the metadata log only shows where the change originated.
type legacyStep struct {
	Cause Cause `cbor:"Cause"`
	// The possible origins: the deletion of topic Removed, the creation of topic Created, or the creation of partitions
	// [First, End) of the cause's topic.
	Removed kafka.TopicID `cbor:"Removed"`
	Created kafka.TopicID `cbor:"Created"`
	First   int32         `cbor:"First"`
	End     int32         `cbor:"End"`
}

// made reports whether metadata record r may be the origin of the topic change that l describes.
func (l *legacyStep) made(r *history.Source) bool {
	switch {
	case r.Removes():
		return r.ID == l.Removed
	case r.Creates():
		return r.ID == l.Created
	}
	return r.ID == l.Cause.TopicID && r.Partition >= l.First && r.Partition < l.End
}

// legacy compares the metadata that a Kafka 4.0 coordinator recorded for the topics that the group subscribes to both
// before and after the bump.
func (x *extractor) legacy() {
	before, after := x.op.before, x.op.after
	r := x.op.find(record.TypeConsumerGroupPartitionMetadata, false, "")
	if r == nil {
		r = x.op.find(record.TypeShareGroupPartitionMetadata, false, "")
	}
	if r == nil || before == nil || before.Hash == nil {
		return
	}
	if !before.Hash.None && before.Hash.Value != 0 {
		// After a downgrade, the coordinator sees a change because no topic metadata is recorded: it was replaced by
		// the hash, which Kafka 4.0 does not understand.
		x.b.OtherRelease = before.Hash.Timestamp
		x.recorded(Cause{
			Kind: NoHash, Summary: wording.DowngradedFromHash,
		}, evidence(x.partition, r, x.op.timestamp), x.proof)
		return
	}
	for _, name := range after.SubscribedTopics {
		if _, both := slices.BinarySearch(before.SubscribedTopics, name); both {
			x.compareLegacy(name, subscribed(before, name), subscribed(after, name),
				evidence(x.partition, r, x.op.timestamp))
		}
	}
}

// subscribed returns the metadata that a Kafka 4.0 coordinator recorded for a subscribed topic, or nil if the topic did
// not exist.
func subscribed(g *groups.Group, name string) *groups.SubscribedTopic {
	for i := range g.Subscription {
		if g.Subscription[i].Name == name {
			return &g.Subscription[i]
		}
	}
	return nil
}

func (x *extractor) compareLegacy(name string, a, b *groups.SubscribedTopic, proof Evidence) {
	c := Cause{Kind: Metadata, Topic: name}
	var step legacyStep
	switch {
	case a == nil && b == nil, a != nil && b != nil && *a == *b:
		return
	case a == nil:
		c.Field, c.TopicID, c.After = FieldTopic, b.TopicID, []string{name}
		c.Summary = wording.TopicWasCreated(name)
		step.Created = b.TopicID
	case b == nil:
		c.Field, c.TopicID, c.Before = FieldTopic, a.TopicID, []string{name}
		c.Summary = wording.TopicWasDeleted(name)
		step.Removed = a.TopicID
	case a.TopicID != b.TopicID:
		c.Field, c.TopicID = FieldID, b.TopicID
		c.Before, c.After = []string{a.TopicID.String()}, []string{b.TopicID.String()}
		c.Summary = wording.TopicWasRecreated(name)
		step.Removed, step.Created = a.TopicID, b.TopicID
	case a.Partitions == b.Partitions && b.RacksDigest == 0:
		return // after an upgrade from Kafka 3.x, racks are no longer recorded
	case a.Partitions == b.Partitions:
		c.Field, c.TopicID, c.Summary = FieldRacks, b.TopicID, wording.ReplicaRacksChanged(name, false, nil)
	default:
		c.Field, c.TopicID = FieldPartitions, b.TopicID
		c.Before, c.After = number(int(a.Partitions)), number(int(b.Partitions))
		c.Summary = wording.TopicGrew(name, int(a.Partitions), int(b.Partitions))
		step.First, step.End = a.Partitions, b.Partitions
	}
	step.Cause = x.certain(c, proof, x.proof)
	x.b.Legacy = append(x.b.Legacy, step)
}

// legacy adds the topic change causes that a Kafka 4.0 coordinator recorded, with the originating metadata records as
// evidence.
func (s *settlement) legacy() {
	for i := range s.b.Legacy {
		step := &s.b.Legacy[i]
		c, n := step.Cause, len(step.Cause.Evidence)
		c.Evidence = slices.Clone(c.Evidence)
		sources := s.e.past.Sources(c.Topic)
		for j := range sources {
			if r := &sources[j]; step.made(r) && r.Image.AppendTime <= s.b.time+Skew {
				c.Evidence = append(c.Evidence, metadataEvidence(&r.Record, ""))
			}
		}
		if len(c.Evidence) == n && !s.due {
			s.open = true
		}
		s.causes = append(s.causes, c)
	}
}
