package rebalance

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// The records of a polled group hold the net difference between two polls, which may span several rebalances. They have
// no hash, commit times or timeouts, and no generation if the group is classic. This file derives the causes that such
// a difference supports. It derives no pauses, and nothing from timing.

// Polled describes the two polls whose difference revealed a rebalance.
type Polled struct {
	// From is the start of the earlier poll, in Unix milliseconds. Rebalance.StartedAt is the end of the later poll.
	From int64 `cbor:"From"`
	// Epochs is the number of epochs between the polls, or 0 if it is unknown. For a classic group, it is an estimate.
	Epochs int32 `cbor:"Epochs"`
}

// polledStep holds what must be looked up in the metadata history to explain a polled rebalance.
type polledStep struct {
	Topics []string `cbor:"Topics"` // the topics whose changes may be a cause
	Proof  Evidence `cbor:"Proof"`
	// Notice is how long the group may take to notice a change other than of racks, in milliseconds.
	Notice int64 `cbor:"Notice"`
	// Racks is set if a change of replica racks may be a cause.
	Racks bool `cbor:"Racks"`
}

// PolledSince records that the partition's groups have been polled since the given time, in Unix milliseconds, so that
// earlier rebalances are unknown. start is the offset of the first polled record.
func (p *Partition) PolledSince(at int64, start kafka.Offset) {
	p.gap = &gap{Until: at, Initial: true, End: start}
	p.markGapChanged()
}

// polledBump starts a rebalance for the difference between two polls. It returns nil if they show no rebalance.
func (e *Explainer) polledBump(p *Partition, op *operation) *bump {
	before, after := op.before, op.after
	if op.polledFrom == 0 || !rebalancedBetween(before, after) {
		return nil
	}
	n := &Rebalance{
		ID:    ID{e.ClusterID, p.topicID, p.shard.Partition(), op.epochRecord().offset},
		Group: op.group, Type: after.Type, Epoch: after.Epoch, PreviousEpoch: after.Epoch, StartedAt: op.timestamp,
		Members: membersOf(before, after), Polled: &Polled{From: op.polledFrom},
	}
	sameType := before != nil && before.Type == after.Type
	switch {
	case after.Type == groups.Classic:
		n.ProtocolType = after.Classic.ProtocolType
		n.handOver(before, after)
		if was, is := lastGeneration(before), lastGeneration(after); was >= 0 && is > was {
			n.Polled.Epochs = is - was
		}
	case sameType:
		n.PreviousEpoch, n.Polled.Epochs = before.Epoch, after.Epoch-before.Epoch
	default:
		n.PreviousEpoch = after.Epoch - 1 // the group's first epoch depends on the Kafka version
	}
	t := e.track(n.ID.Partition, op.group)
	b := &bump{track: t, group: n.Group, id: n.ID, time: op.timestamp}
	x := &extractor{
		Explainer: e, track: t, op: op, partition: n.ID.Partition, shard: p.shard, log: p, b: b, n: n,
		diff: diffMembers(before, after),
		proof: Evidence{
			Log: OffsetsLog(n.ID.Partition), Offset: n.ID.Offset, Timestamp: op.timestamp, Record: pollRecord,
			PolledFrom: op.polledFrom, PolledUntil: op.timestamp,
		},
	}
	x.polledCauses()
	if sameType {
		x.polledTopics()
	}
	e.add(t, n)
	t.bumps = append(t.bumps, b)
	return b
}

// rebalancedBetween reports whether two polled states of a group show a rebalance. before is nil for a new group.
func rebalancedBetween(before, after *groups.Group) bool {
	switch {
	case before == nil:
		return len(after.Members) > 0
	case before.Type != after.Type:
		return len(before.Members)+len(after.Members) > 0
	case after.Type == groups.Classic:
		return before.Classic == nil || before.Classic.StateTimestamp != after.Classic.StateTimestamp
	}
	return after.Epoch > before.Epoch
}

// lastGeneration returns the highest generation that a member of a classic group had belonged to when it last joined,
// or -1 if no member reports one. g may be nil.
func lastGeneration(g *groups.Group) int32 {
	generation := int32(-1)
	if g == nil || g.Classic == nil || g.Classic.ProtocolType != "consumer" {
		return generation
	}
	var s record.ConsumerProtocolSubscription
	for _, m := range g.Members {
		if _, err := s.Parse(m.Classic.Subscription); err == nil {
			generation = max(generation, s.GenerationID)
		}
	}
	return generation
}

// polledCauses adds a likely cause for each difference between the group's members in the two polls.
func (x *extractor) polledCauses() {
	before, after := x.op.before, x.op.after
	add := func(c Cause) {
		c.Confidence, c.Partition, c.Evidence = Likely, -1, []Evidence{x.proof}
		if c.Reason == "" {
			c.Reason = wording.SeenByPolling
		}
		x.b.Recorded = append(x.b.Recorded, c)
	}
	for _, m := range x.diff.joined {
		add(Cause{Kind: MemberJoined, Member: m.ID, Summary: wording.MemberJoined(memberName(m))})
	}
	for _, m := range x.diff.left {
		add(Cause{
			Kind: MemberLeft, Member: m.ID, Summary: wording.MemberLeftOrTimedOut(x.briefName(m)),
			Reason: wording.PolledDeparture,
		})
	}
	for _, c := range x.diff.changed {
		was, is := c[0], c[1]
		if !slices.Equal(was.SubscribedTopics, is.SubscribedTopics) {
			add(Cause{
				Kind: SubscriptionChanged, Member: is.ID, Before: was.SubscribedTopics, After: is.SubscribedTopics,
				Summary: wording.MemberResubscribed(memberName(is)),
			})
		}
		if was.SubscribedRegex != is.SubscribedRegex {
			add(Cause{
				Kind: RegexChanged, Member: is.ID, Before: nonEmpty(was.SubscribedRegex), After: nonEmpty(is.SubscribedRegex),
				Summary: wording.MemberChangedRegex(memberName(is)),
			})
		}
		if was.Streams != nil && is.Streams != nil && len(streamsFields(was, is)) > 0 {
			add(Cause{
				Kind: StreamsMemberChanged, Member: is.ID,
				Summary: wording.StreamsMemberUpdated(memberName(is), streamsFields(was, is)),
			})
		}
	}
	// A member that joins and leaves between two polls takes two epochs.
	staysEmpty := before != nil && len(before.Members)+len(after.Members) == 0
	switch {
	case staysEmpty && after.Type == groups.Share && x.n.Polled.Epochs == 1:
		add(Cause{Kind: ShareOffsetsReset, Summary: wording.ShareOffsetsReset, Reason: wording.ShareResetAssumed})
	case before == nil || len(before.Members) == 0 || len(after.Members) == 0:
	case before.Type != after.Type:
		add(Cause{Kind: GroupConverted, Summary: wording.GroupConverted(after.Type.String())})
	case switchedAssignor(before, after):
		summary := wording.PreferredAssignorChanged(before.Assignor, after.Assignor)
		if after.Type == groups.Classic {
			summary = wording.ClassicAssignorChanged(before.Assignor, after.Assignor)
		}
		add(Cause{Kind: AssignorChanged, Before: nonEmpty(before.Assignor), After: nonEmpty(after.Assignor), Summary: summary})
	case after.Type != groups.Classic:
	case isConnect(before) && isConnect(after) && configOffset(after) > configOffset(before):
		add(Cause{Kind: ConnectorsChanged, Summary: wording.ConnectorsChanged(connectorChanges(before, after))})
	case len(x.b.Recorded) == 0 && (len(released(before)) > 0 || joinsAgain(before)):
		add(Cause{Kind: FollowUp, Summary: wording.BriefHandover})
	}
}

// polledTopics selects the topics whose changes may have caused the rebalance. If the members explain it, only a topic
// whose partition count changed in the assignment can be another cause.
func (x *extractor) polledTopics() {
	before, after := x.op.before, x.op.after
	if len(before.Members) == 0 || len(after.Members) == 0 {
		return
	}
	explained := len(x.b.Recorded) > 0
	if explained && assignedCount(before) >= assignedCount(after) {
		return
	}
	topics := slices.Concat(before.SubscribedTopics, after.SubscribedTopics)
	slices.Sort(topics)
	x.b.Polled = &polledStep{
		Topics: slices.Compact(topics), Proof: x.proof,
		Notice: departure.LongestSession, Racks: !explained,
	}
	if after.Type == groups.Classic { // the leader notices changes, and not the coordinator
		x.b.Polled.Notice, x.b.Polled.Racks = metadataMaxAge, !explained && rejoinsOnRacks(before)
	}
	if after.Type == groups.Share && assignedCount(before) < assignedCount(after) {
		x.b.Residual = append(x.b.Residual, Cause{
			Kind: SharePartitionsInitialized, Summary: wording.ShareStateInitialized, Partition: -1,
			Confidence: Likely, Reason: wording.SeenByPolling, Evidence: []Evidence{x.proof},
		})
	}
}

// assignedCount returns the number of distinct partitions or tasks that the group's assignment covers.
func assignedCount(g *groups.Group) int {
	set := make(map[slot]bool)
	for _, m := range g.Members {
		lists := [][]groups.TopicPartitions{targetOf(m)}
		if m.Classic != nil {
			lists = [][]groups.TopicPartitions{m.Assigned, m.Classic.Owned}
		}
		for s := range slots(slices.Concat(lists...)) {
			set[s] = true
		}
	}
	return len(set)
}

// polled adds the topic changes that may have caused a polled rebalance.
func (s *settlement) polled() {
	step := s.b.Polled
	if step == nil {
		return
	}
	if !s.due {
		s.open = true
		return
	}
	first := len(s.causes)
	s.polledChanges(step, step.Proof.PolledFrom-step.Notice, func(c Cause) bool { return c.Field != FieldRacks })
	if len(s.causes) == 0 && step.Racks {
		// A coordinator notices a rack change only when it next computes the topic's hash, which can be days later.
		s.polledChanges(step, 1, func(c Cause) bool { return c.Field == FieldRacks })
	}
	for i := first; i < len(s.causes); i++ {
		c := &s.causes[i]
		c.Confidence, c.Reason, c.Trigger = Likely, wording.PolledTopicChange, nil
		c.Evidence = append([]Evidence{step.Proof}, c.Evidence...)
	}
}

// polledChanges adds the wanted changes to the step's topics since the given time, in Unix milliseconds. It skips the
// changes that an earlier rebalance cites.
func (s *settlement) polledChanges(step *polledStep, since int64, wanted func(Cause) bool) {
	first := len(s.causes)
	for _, name := range step.Topics {
		s.classicTopic(&classicStep{Since: min(max(since, s.lastCited(name)), s.b.time), Time: s.b.time}, name)
	}
	s.causes = append(s.causes[:first], slices.DeleteFunc(s.causes[first:], func(c Cause) bool {
		return !wanted(c) || !s.mayBeCause(&c)
	})...)
}

// lastCited returns the time of the last change to a topic that one of the group's rebalances cites as a cause, in Unix
// milliseconds, or 0 if there is none.
func (s *settlement) lastCited(topic string) (at int64) {
	for _, r := range s.b.track.rebalances {
		for i := range r.Causes {
			for _, e := range r.Causes[i].Evidence {
				if r.Causes[i].Topic == topic && e.Log == MetadataLog {
					at = max(at, e.Timestamp, e.PolledUntil)
				}
			}
		}
	}
	return at
}

// mayBeCause reports whether the topic change behind c may have caused the polled rebalance. That is not so if the group
// had taken the change into account before, or if its new assignment still does not reflect the change.
func (s *settlement) mayBeCause(c *Cause) bool {
	t := s.b.track
	i := t.index(s.b.id)
	if i < 0 || len(c.Evidence) == 0 {
		return false
	}
	r, last := t.rebalances[i], &c.Evidence[len(c.Evidence)-1]
	changed := max(last.Timestamp, last.PolledUntil)
	sinceLastRebalance := i == 0 || changed >= t.rebalances[i-1].StartedAt
	if c.Field == FieldRacks {
		// An earlier rebalance does not prove that the coordinator has noticed, but makes the change an unlikely cause.
		p := s.e.partitions[t.partition]
		whilePolling := p == nil || p.gap == nil || changed >= p.gap.Until
		return sinceLastRebalance && whilePolling
	}
	deleted, recreatedUnderSameName := len(c.After) == 0, r.Type == groups.Classic && c.Field == FieldID
	if deleted || recreatedUnderSameName || r.OfTasks() {
		return sinceLastRebalance // the assignments do not show these changes
	}
	var before, after bool
	for j := range r.Members {
		before, after = before || c.addedAny(r.Members[j].Before), after || c.addedAny(r.Members[j].After)
	}
	// Other groups may bump their epoch before they can assign the new partitions.
	return !before && (after || r.Type != groups.Classic)
}

// addedAny reports whether an assignment has a partition that the creation or growth of a topic, c, added.
func (c *Cause) addedAny(assignment []groups.TopicPartitions) bool {
	first := int32(0)
	if c.Field == FieldPartitions {
		first = int32(numberIn(c.Before))
	}
	for p := range slots(assignment) {
		sameTopic := p.id == c.TopicID && !p.id.IsZero() || p.topic == c.Topic
		if sameTopic && p.partition >= first {
			return true
		}
	}
	return false
}

// summarizePolled sets the description and the member counts of an episode that starts with a polled rebalance. Polls
// do not show when members left and joined, so nothing is said about restarts or absences.
func (e *Episode) summarizePolled() {
	var joined, left []wording.GroupMember
	for _, r := range e.Rebalances {
		for i := range r.Members {
			if m := &r.Members[i]; m.Joined {
				joined = append(joined, m.Identity())
			} else if m.Left {
				left = append(left, m.Identity())
			}
		}
	}
	if e.Joined, e.Left = len(joined), len(left); e.Joined+e.Left > 0 && e.Rebalances[0].Settled {
		e.Why = wording.JoinedAndLeft(joined, left)
	}
}

// mergeSources combines a group's current and archived rebalances, both newest first, after the source changed between
// polling and the log. The log is then read again from its start, so it may repeat archived rebalances.
func mergeSources(current, archived []*Rebalance) []*Rebalance {
	logged := slices.DeleteFunc(slices.Concat(current, archived), func(r *Rebalance) bool { return r.Polled != nil })
	all := slices.Clone(current)
	for _, old := range archived {
		again := slices.IndexFunc(all, func(r *Rebalance) bool { return r.ID == old.ID && r.StartedAt == old.StartedAt })
		switch {
		case again >= 0 && old.Explained():
			all[again] = old // the metadata history that explained it is gone
		case again < 0 && !slices.ContainsFunc(logged, old.spans):
			all = append(all, old)
		}
	}
	slices.SortStableFunc(all, func(a, b *Rebalance) int { return cmp.Compare(b.StartedAt, a.StartedAt) })
	return all
}

// spans reports whether r was polled, and the logged rebalance lies between its two polls.
func (r *Rebalance) spans(logged *Rebalance) bool {
	return r.Polled != nil && r.Polled.From <= logged.StartedAt && logged.StartedAt <= r.StartedAt
}

// SourceChanged marks the rebalances that are currently retained for a partition as belonging to an earlier source. Call
// it before Replaced if the partition switches between polling and the log.
func (e *Explainer) SourceChanged(partition int32) {
	for _, t := range e.groups {
		for i := 0; t.partition == partition && i < len(t.rebalances); i++ {
			t.edit(t.rebalances[i]).EarlierSource = true
		}
	}
}
