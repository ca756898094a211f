package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// assignor detects a change of the preferred server-side assignor. Since Kafka 4.4, such a change bumps the epoch. In
// earlier Kafka versions the same record has no effect, so this cause is reported only if there is no other.
func (x *extractor) assignor() {
	before, after := x.op.before, x.op.after
	if before == nil || before.Assignor == after.Assignor {
		return
	}
	for _, c := range x.diff.changed {
		if c[0].Assignor == c[1].Assignor {
			continue
		}
		x.residual(Cause{
			Kind: AssignorChanged, Member: c[1].ID, Before: nonEmpty(before.Assignor), After: nonEmpty(after.Assignor),
			Summary: wording.PreferredAssignorChanged(before.Assignor, after.Assignor),
		}, x.proofOf(record.TypeConsumerGroupMemberMetadata, false, c[1].ID)...)
		return
	}
}

// memberRacks detects a change of a member's rack. Kafka 4.4.0 records such a change without bumping the epoch, and later
// releases are expected to bump it (KAFKA-20909), so this cause is reported only if there is no other.
func (x *extractor) memberRacks() {
	for _, c := range x.diff.changed {
		if was, is := c[0], c[1]; was.RackID != is.RackID {
			x.b.Residual = append(x.b.Residual, Cause{
				Kind: memberRackChanged, Member: is.ID, Before: nonEmpty(was.RackID), After: nonEmpty(is.RackID),
				Summary: wording.MemberChangedRack(memberName(is)), Partition: -1,
				Confidence: Likely, Reason: wording.MemberRackAssumed,
				Evidence: x.proofOf(record.TypeConsumerGroupMemberMetadata, false, is.ID),
			})
		}
	}
}

// shareState detects epoch bumps caused by share state initialization. A share group's partitions are assigned once
// their state is initialized, which a separate coordinator operation records before the bump. The coordinator bumps the
// epoch if an initialized partition is unassigned. Up to Kafka 4.2, the coordinator also makes this check right after a
// member is removed, while that member's partitions are still unassigned
// (GroupMetadataManager.initializedAssignmentPending).
func (x *extractor) shareState() {
	now, t := x.op.after.Share, x.track
	before, left := t.Share, t.ShareLeft
	t.Share, t.ShareLeft = nil, nil
	if now != nil {
		t.Share = &shareState{now.Initialized}
	}
	if len(x.diff.left) > 0 {
		t.ShareLeft = x.proofOf(record.TypeShareGroupMemberMetadata, true, x.diff.left[0].ID)
	}
	if now == nil || len(x.b.Recorded) > 0 || len(x.b.Departures) > 0 {
		return // the causes below are residual, and finding them takes a scan of the whole assignment
	}
	gained := before == nil || gainsPartitions(before.Initialized, now.Initialized)
	switch twice, unassigned := initializedTwice(x.op.before), unassignedTopic(x.op.before); {
	case unassigned != "" && gained && x.shareStateIsNew():
		x.residual(Cause{
			Kind: SharePartitionsInitialized, Summary: wording.ShareStateInitialized,
		}, t.ShareAt, x.proof)
	case twice != "":
		x.residual(Cause{
			Kind: SharePartitionsInitialized, Summary: wording.ShareStateOutdated(twice), Topic: twice,
		}, x.proof)
	case len(left) > 0 && unassigned != "":
		x.residual(Cause{
			Kind: SharePartitionsInitialized, Summary: wording.SharesReassigned,
		}, append(slices.Clone(left), x.proof)...)
	case unassigned != "" && !gained && x.op.before.AssignmentEpoch == x.op.after.Epoch-1:
		// The coordinator removes a deleted topic from the share state in a separate operation, which heartbeats can precede.
		x.residual(Cause{
			Kind: SharePartitionsInitialized, Summary: wording.ShareStateUnassigned(unassigned), Topic: unassigned,
		}, x.proof)
	}
}

// shareOffsetsReset detects an epoch bump that AlterShareGroupOffsets causes after Kafka 4.4 (KAFKA-20910). No other
// operation bumps the epoch of a group that stays empty; deleting offsets only rewrites the share state. The request
// also creates a missing group, and lists the partitions as initializing unless none of its topics exists.
func (x *extractor) shareOffsetsReset() {
	before, after := x.op.before, x.op.after
	startsWithEpoch := x.op.records[0].kind == record.TypeShareGroupMetadata
	staysEmpty := len(after.Members) == 0 && (before == nil || len(before.Members) == 0)
	if !startsWithEpoch || !staysEmpty {
		return
	}
	writesState := x.op.has(record.TypeShareGroupStatePartitionMetadata, false)
	initializes := writesState && after.Share != nil && len(after.Share.Initializing) > 0
	// Compaction can reduce the departure of the last member to the epoch record.
	isBare := !writesState && x.log.gap == nil
	if initializes || isBare {
		x.b.Residual = append(x.b.Residual, Cause{
			Kind: ShareOffsetsReset, Summary: wording.ShareOffsetsReset, Partition: -1,
			Confidence: Likely, Reason: wording.ShareResetAssumed,
			Evidence: x.proofOf(record.TypeShareGroupStatePartitionMetadata, false, ""),
		})
	}
}

// shareStateIsNew reports whether the last share state record was written after the previous epoch bump. Compaction
// keeps that record regardless of its age, but removes the bump that the record caused.
func (x *extractor) shareStateIsNew() bool {
	at, before := x.track.ShareAt, x.op.before
	firstKnownBump := before == nil || before.Hash == nil
	return at != (Evidence{}) && (firstKnownBump || at.Timestamp > before.Hash.Timestamp)
}

// initializedTwice returns a subscribed topic that a share group has initialized under two topic IDs, or "". The
// partitions of the deleted ID can never be assigned, so the coordinator bumps the epoch after every assignment.
func initializedTwice(g *groups.Group) string {
	if g == nil || g.Share == nil {
		return ""
	}
	seen := make(map[string]bool)
	for _, t := range g.Share.Initialized {
		if _, subscribed := slices.BinarySearch(g.SubscribedTopics, t.Topic); subscribed && seen[t.Topic] {
			return t.Topic
		}
		seen[t.Topic] = true
	}
	return ""
}

// unassignedTopic returns a subscribed topic with an initialized partition that is in no member's target assignment,
// or "".
func unassignedTopic(g *groups.Group) string {
	if g == nil || g.Share == nil {
		return "" // nothing is initialized
	}
	assigned := make(map[slot]bool)
	for _, m := range g.Members {
		for s := range slots(m.Target) {
			assigned[slot{id: s.id, partition: s.partition}] = true
		}
	}
	for _, topic := range g.Share.Initialized {
		if _, subscribed := slices.BinarySearch(g.SubscribedTopics, topic.Topic); !subscribed {
			continue
		}
		for _, p := range topic.Partitions {
			if !assigned[slot{id: topic.TopicID, partition: p}] {
				return topic.Topic
			}
		}
	}
	return ""
}

// gainsPartitions reports whether a share state lists a topic ID with more partitions than it did before.
func gainsPartitions(before, after []groups.TopicPartitions) bool {
	counts := make(map[kafka.TopicID]int, len(before))
	for _, t := range before {
		counts[t.TopicID] = len(t.Partitions)
	}
	return slices.ContainsFunc(after, func(t groups.TopicPartitions) bool { return len(t.Partitions) > counts[t.TopicID] })
}

// streams adds the causes that are specific to streams groups.
func (x *extractor) streams() {
	before, after := x.op.before, x.op.after
	for _, c := range x.diff.changed {
		if fields := streamsFields(c[0], c[1]); len(fields) > 0 &&
			x.op.find(record.TypeStreamsGroupMemberMetadata, false, c[1].ID) != nil {
			x.recorded(Cause{
				Kind: StreamsMemberChanged, Member: c[1].ID,
				Summary: wording.StreamsMemberUpdated(memberName(c[1]), fields),
			}, x.proofOf(record.TypeStreamsGroupMemberMetadata, false, c[1].ID)...)
		}
	}
	if before == nil || before.Streams == nil || before.Hash == nil {
		return
	}
	was, is := before.Streams, after.Streams
	if was.ValidatedTopologyEpoch != is.ValidatedTopologyEpoch {
		summary := wording.TopologyChecked(is.ValidatedTopologyEpoch)
		if is.ValidatedTopologyEpoch >= 0 && len(was.AssignmentConfigs) == 0 && len(is.AssignmentConfigs) > 0 {
			summary = wording.UpgradedToValidation
			x.b.OtherRelease = before.Hash.Timestamp
		}
		x.b.Found = append(x.b.Found, x.certain(Cause{
			Kind: TopologyValidated, Summary: summary,
			Before: number(int(was.ValidatedTopologyEpoch)), After: number(int(is.ValidatedTopologyEpoch)),
		}, x.proof))
	}
	if !slices.Equal(was.AssignmentConfigs, is.AssignmentConfigs) {
		c := x.certain(Cause{
			Kind: AssignmentConfigsChanged, Summary: wording.AssignmentConfigured,
			Before: keyValues(was.AssignmentConfigs), After: keyValues(is.AssignmentConfigs),
		}, x.proof)
		if len(was.AssignmentConfigs) > 0 {
			x.b.Found = append(x.b.Found, c)
		} else {
			x.b.Residual = append(x.b.Residual, c) // Kafka 4.1 did not record assignment configs
		}
	}
	x.warmup()
}

// warmup detects an epoch bump in which the Kafka 4.4 streams assignor moved a task to the member that finished warming
// up the task. Such a move leaves the assignment timestamp unchanged.
func (x *extractor) warmup() {
	before, after := x.op.before, x.op.after
	advancesOnlyEpoch := x.op.has(record.TypeStreamsGroupTargetAssignmentMetadata, false) &&
		!x.op.has(record.TypeStreamsGroupTargetAssignmentMember, false) && after.AssignmentEpoch == after.Epoch
	if advancesOnlyEpoch && after.AssignmentTimestamp != 0 && after.AssignmentTimestamp == before.AssignmentTimestamp {
		x.residual(Cause{Kind: WarmupRefined, Summary: wording.WarmupCaughtUp},
			x.proofOf(record.TypeStreamsGroupTargetAssignmentMetadata, false, "")...)
	}
}

func keyValues(list []groups.KeyValue) (out []string) {
	for _, c := range list {
		out = append(out, c.Key+"="+c.Value)
	}
	return out
}

// streamsFields returns the names of the member metadata fields that differ between a and b.
func streamsFields(a, b *groups.Member) (fields []string) {
	s, t := a.Streams, b.Streams
	for _, f := range []struct {
		name    string
		changed bool
	}{
		{"topology epoch", s.TopologyEpoch != t.TopologyEpoch},
		{"rack", a.RackID != b.RackID},
		{"client tags", !slices.Equal(s.ClientTags, t.ClientTags)},
		{"process ID", s.ProcessID != t.ProcessID},
		{"endpoint", (s.Endpoint == nil) != (t.Endpoint == nil) || s.Endpoint != nil && *s.Endpoint != *t.Endpoint},
		{"client ID or host", a.ClientID != b.ClientID || a.ClientHost != b.ClientHost},
		{"rebalance timeout", a.RebalanceTimeoutMs != b.RebalanceTimeoutMs},
	} {
		if f.changed {
			fields = append(fields, f.name)
		}
	}
	return fields
}
