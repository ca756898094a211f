package rebalance

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/topichash"
)

// classicStep describes a new generation of a classic group in which no member joined or left.
type classicStep struct {
	Topics []string `cbor:"Topics"`
	Since  int64    `cbor:"Since"`
	Time   int64    `cbor:"Time"` // Since and Time are the times of the previous and the new generation
	Proof  Evidence `cbor:"Proof"`
	// Ended is set if all members of a Kafka Streams application are gone. An application shuts down when a source
	// topic gains partitions that its internal topics lack.
	Ended bool `cbor:"Ended"`
	// Late lists subscribed topics that were not assigned to any member in the previous generation.
	Late []string `cbor:"Late"`
	// Rack is set if the group leader has a client.rack, and a library that may rejoin for racks. Other
	// leaders ignore replica racks.
	Rack bool `cbor:"Rack"`
	// RackSets is set if the clients compare only the set of racks, and so ignore a broker whose rack has another replica.
	RackSets bool `cbor:"RackSets"`
}

// generationAt returns the start time of the classic group's previous generation in Unix milliseconds, or 0 if it is
// unknown.
func (x *extractor) generationAt() int64 {
	if x.op.before != nil {
		return x.log.generationAt(x.op.before)
	}
	return x.track.ClassicAt
}

// classic finds the causes of a classic group's rebalance by comparing the members of the old and new generations.
func (x *extractor) classic() {
	before, after, since := x.op.before, x.op.after, x.generationAt()
	x.track.ClassicAt = x.op.timestamp
	add := func(c Cause) {
		c.Confidence, c.Reason, c.Partition, c.Evidence = Likely, wording.ClassicNotRecorded, -1, []Evidence{x.proof}
		x.b.Recorded = append(x.b.Recorded, c)
	}
	for _, m := range x.diff.joined {
		add(x.joined(m))
	}
	for _, m := range x.diff.left {
		x.noteSilent(m, since)
		add(Cause{
			Kind: MemberLeft, Member: m.ID,
			Summary: wording.ClassicMemberLeft(memberName(m), classicDeparture(m, after)),
		})
	}
	for _, c := range x.diff.changed {
		if !slices.Equal(c[0].SubscribedTopics, c[1].SubscribedTopics) {
			x.b.Subscribed = since
			add(Cause{
				Kind: SubscriptionChanged, Member: c[1].ID, Before: c[0].SubscribedTopics, After: c[1].SubscribedTopics,
				Summary: wording.MemberResubscribed(memberName(c[1])),
			})
		}
	}
	if before != nil && before.Type == groups.Classic && switchedAssignor(before, after) {
		add(Cause{
			Kind: AssignorChanged, Before: nonEmpty(before.Assignor), After: nonEmpty(after.Assignor),
			Summary: wording.ClassicAssignorChanged(before.Assignor, after.Assignor),
		})
	}
	if before != nil && before.Classic != nil && len(after.Members) > 0 {
		x.planned(add)
	}
	step := classicStep{
		Topics: after.SubscribedTopics, Since: since, Time: x.op.timestamp, Proof: x.proof, Rack: rejoinsOnRacks(before),
	}
	step.RackSets = step.Rack && !before.Clients(before.Members...).Identify().MayBe(clients.Java)
	switch {
	case len(x.b.Recorded) == 0:
		step.Late = givenLate(before, after)
		x.b.Classic = &step
	case len(after.Members) == 0 && before.IsClassicStreams():
		step.Topics, step.Ended = before.SubscribedTopics, true
		x.b.Classic = &step
	}
}

// switchedAssignor reports whether both states of a group have an assignor, and the assignors differ.
func switchedAssignor(before, after *groups.Group) bool {
	return before.Assignor != "" && after.Assignor != "" && before.Assignor != after.Assignor
}

// planned calls add for each cause that clients encode in their protocol metadata: work left over from the previous
// generation, and rebalances that Kafka Connect and Kafka Streams initiate themselves.
func (x *extractor) planned(add func(Cause)) {
	before, after := x.op.before, x.op.after
	if x.n.Continues > 0 {
		c := Cause{Kind: FollowUp, Summary: x.n.followUpText(before, after), EndsConnectDelay: len(delayed(before, after)) > 0}
		if c.EndsConnectDelay {
			c.Advice = wording.AdviseShorterDelay(wording.DurationRoundedUp(int64(delayOf(before))))
		}
		add(c)
	}
	for _, c := range x.diff.changed {
		was, is := c[0].Classic.Streams, c[1].Classic.Streams
		if was != nil && is != nil && was.Version != is.Version {
			add(Cause{
				Kind: StreamsMemberChanged, Member: c[1].ID,
				Summary: wording.StreamsUpgraded(memberName(c[1]), int(was.Version), int(is.Version)),
			})
		}
	}
	if isConnect(before) && isConnect(after) && configOffset(after) > configOffset(before) {
		add(Cause{Kind: ConnectorsChanged, Summary: wording.ConnectorsChanged(connectorChanges(before, after))})
	}
	if len(x.b.Recorded) == 0 && probing(before, x.op.timestamp) {
		add(Cause{Kind: ProbingRebalance, Summary: wording.ProbingRebalance(before.Epoch)})
	}
}

// classic searches the metadata history for the changes that make a classic group's leader rejoin: a new partition
// count or new replica racks of a subscribed topic.
func (s *settlement) classic() {
	step := s.b.Classic
	if step == nil {
		return
	}
	if !s.due {
		s.open = true
		return
	}
	if s.endsEarly() { // the unread records may continue or undo a topic change
		return
	}
	first := len(s.causes)
	if step.Since > 0 {
		for _, name := range step.Topics {
			s.topicChanges(name, s.e.past.AsOf(step.Since), s.e.past.AsOf(step.Time))
		}
	}
	s.causes = append(s.causes[:first], slices.DeleteFunc(s.causes[first:], step.ignores)...)
	unexplained := len(s.causes) == first && !step.Ended && len(step.Late) == 0
	if unexplained && step.Rack && step.Since > 0 {
		s.brokerAvailability(step)
	}
	for i := first; i < len(s.causes); i++ {
		c := &s.causes[i]
		c.Confidence, c.Reason, c.Trigger = Likely, wording.ClassicTopicChanged, nil
		c.Evidence = append([]Evidence{step.Proof}, c.Evidence...)
	}
	if step.Ended {
		s.ended(first)
		return
	}
	if len(s.causes) == first && len(step.Late) > 0 {
		s.causes = append(s.causes, Cause{
			Kind: FollowUp, Confidence: Likely, Partition: -1, Evidence: []Evidence{step.Proof},
			Reason: wording.ClassicNotRecorded, Summary: wording.FollowUpLateTopics(step.Late),
		})
	}
	if len(s.causes) == first && s.showsEveryTopicChange(step) {
		s.causes = append(s.causes, Cause{
			Kind: ClassicRebalance, Confidence: Likely, Partition: -1, Evidence: []Evidence{step.Proof},
			Reason:  wording.ClassicNotRecorded,
			Summary: wording.RebalanceRequested,
		})
	}
}

// showsEveryTopicChange reports whether the metadata history would show any topic change that caused the generation.
func (s *settlement) showsEveryTopicChange(step *classicStep) bool {
	return !s.startsLate(step) && !s.changedAroundGeneration(step)
}

// endsEarly reports whether the part of the metadata log that has been read ends before the epoch bump. It allows
// no clock tolerance, because a group leader can react to a topic change within a second.
func (s *settlement) endsEarly() bool { return s.e.past.Clock() < s.b.time }

// metadataMaxAge is the default metadata.max.age.ms, which is the maximum time in milliseconds that a group leader
// takes to notice a topic change.
const metadataMaxAge = 300_000

// startsLate reports whether the retained metadata history may start too late to contain the topic change that caused a
// classic group's new generation. Metadata without any topic, not even __consumer_offsets, means that the topics were
// still in ZooKeeper.
func (s *settlement) startsLate(step *classicStep) bool {
	if s.e.past.AsOf(step.Time+Skew).Topics().NumTopics() == 0 {
		return true
	}
	oldest := s.e.past.Oldest().Provenance()
	return oldest.Offset >= 0 && oldest.AppendTime > max(step.Since, step.Time-metadataMaxAge)
}

// changedAroundGeneration reports whether a subscribed topic changed between the same two polls as the previous
// generation began. The polls do not show whether that generation already reflected the change.
func (s *settlement) changedAroundGeneration(step *classicStep) bool {
	before, after := s.e.past.Before(step.Since), s.e.past.AsOf(step.Since)
	return before != after && slices.ContainsFunc(step.Topics, func(name string) bool {
		versions := s.e.Hashes.Versions(name)
		return topichash.InEffect(versions, before.Provenance().Offset) != topichash.InEffect(versions, after.Provenance().Offset)
	})
}

// givenLate returns the topics that a classic group already subscribed to in the previous generation, but whose
// partitions were first assigned in the new generation. This happens when only a new member subscribes to a topic,
// because the group leader does not learn of the topic until that member has joined.
func givenLate(before, after *groups.Group) (topics []string) {
	if before == nil || before.Type != groups.Classic || isConnect(after) {
		return nil
	}
	was := assignedTopics(before)
	unassigned := slices.DeleteFunc(slices.Clone(before.SubscribedTopics), func(name string) bool { return was[name] })
	if len(unassigned) == 0 {
		return nil
	}
	is := assignedTopics(after)
	for _, name := range unassigned {
		if is[name] {
			topics = append(topics, name)
		}
	}
	return topics
}

// ignores reports whether c is a replica rack change that the group leader would not notice. Only a leader with
// client.rack set notices rack changes. Such a leader reacts when a partition's set of racks changes, and also when a
// broker was down, because a broker that is down counts as having no rack (ConsumerCoordinator.PartitionRackInfo).
func (step *classicStep) ignores(c Cause) bool {
	if c.Field != FieldRacks || !step.Rack {
		return c.Field == FieldRacks
	}
	registered := func(e Evidence) bool { return strings.HasSuffix(e.Record, "BrokerRecord") }
	before, after := slices.Compact(slices.Clone(c.Before)), slices.Compact(slices.Clone(c.After))
	return slices.Equal(before, after) && !slices.ContainsFunc(c.Evidence, registered)
}

// ended rewrites the rebalance causes for a Kafka Streams application that shut down because a source topic gained
// partitions. It moves the partition count increases in s.causes[first:] to the front of the list, and drops the other
// causes in that range.
func (s *settlement) ended(first int) {
	grown := slices.DeleteFunc(slices.Clone(s.causes[first:]), func(c Cause) bool { return c.Field != FieldPartitions })
	for i := range grown {
		c := &grown[i]
		c.Summary = wording.StreamsSourceGrew(c.Topic, numberIn(c.Before), numberIn(c.After))
		c.Advice = wording.AdviseStreamsReset
	}
	s.causes = append(grown, s.causes[:first]...)
}

// classicTopic adds the changes to a topic that may have happened in the period of step. A topic's creation and its later
// changes are separate causes, because the group may have reacted to the creation already.
func (s *settlement) classicTopic(step *classicStep, name string) {
	since, until := s.e.past.Before(step.Since), s.e.past.AsOf(step.Time)
	if _, existed := since.Topics().ByName(name); !existed {
		for _, v := range s.e.Hashes.Versions(name) {
			if at := v.From.Offset; v.Exists && at > since.Provenance().Offset && at <= until.Provenance().Offset {
				s.topicChanges(name, since, s.e.past.At(at))
				since = s.e.past.At(at)
				break
			}
		}
	}
	s.topicChanges(name, since, until)
}

// topicChanges adds a cause for each difference in a topic between two retained images.
func (s *settlement) topicChanges(name string, since, until *image.MetadataImage) {
	versions := s.e.Hashes.Versions(name)
	was := versions[topichash.InEffect(versions, since.Provenance().Offset)]
	s.compare(name, topicVersion{
		From: was.From.Offset, Exists: was.Exists, Hash: was.Hash, state: stateIn(since, name),
	}, until.Provenance().Offset)
}
