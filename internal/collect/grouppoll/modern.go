package grouppoll

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// modernGroup is a described consumer, share or streams group, in the form of record values.
type modernGroup struct {
	kind                   groups.Type
	epoch, assignmentEpoch int32
	members                []modernMember
	// regexes holds, for each regular expression of a consumer group, the assigned topics that it must have matched.
	regexes map[string][]string
	// topology is nil unless the group is a streams group that has one. validated is set if the group is not NotReady.
	topology  *record.StreamsGroupTopologyValue
	validated bool
}

type modernMember struct {
	id                        string
	metadata, target, current record.Value
}

// memberKeys returns the keys of a member's metadata, target assignment and current assignment records.
func memberKeys(kind groups.Type, group, id string) (metadata, target, current record.Key) {
	switch kind {
	case groups.Share:
		return &record.ShareGroupMemberMetadataKey{GroupID: group, MemberID: id},
			&record.ShareGroupTargetAssignmentMemberKey{GroupID: group, MemberID: id},
			&record.ShareGroupCurrentMemberAssignmentKey{GroupID: group, MemberID: id}
	case groups.Streams:
		return &record.StreamsGroupMemberMetadataKey{GroupID: group, MemberID: id},
			&record.StreamsGroupTargetAssignmentMemberKey{GroupID: group, MemberID: id},
			&record.StreamsGroupCurrentMemberAssignmentKey{GroupID: group, MemberID: id}
	}
	return &record.ConsumerGroupMemberMetadataKey{GroupID: group, MemberID: id},
		&record.ConsumerGroupTargetAssignmentMemberKey{GroupID: group, MemberID: id},
		&record.ConsumerGroupCurrentMemberAssignmentKey{GroupID: group, MemberID: id}
}

// epochRecord returns the record with the group epoch. Its hash is 0, which a shard ignores in a polled record.
func (g *modernGroup) epochRecord(id string) (record.Key, record.Value) {
	switch g.kind {
	case groups.Share:
		return &record.ShareGroupMetadataKey{GroupID: id}, &record.ShareGroupMetadataValue{Epoch: g.epoch}
	case groups.Streams:
		value := new(record.StreamsGroupMetadataValue)
		value.Reset()
		if value.Epoch = g.epoch; g.validated && g.topology != nil {
			value.ValidatedTopologyEpoch = g.topology.Epoch
		}
		return &record.StreamsGroupMetadataKey{GroupID: id}, value
	}
	return &record.ConsumerGroupMetadataKey{GroupID: id}, &record.ConsumerGroupMetadataValue{Epoch: g.epoch}
}

func (g *modernGroup) targetEpochRecord(id string, epoch int32) (record.Key, record.Value) {
	switch g.kind {
	case groups.Share:
		return &record.ShareGroupTargetAssignmentMetadataKey{GroupID: id},
			&record.ShareGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch}
	case groups.Streams:
		return &record.StreamsGroupTargetAssignmentMetadataKey{GroupID: id},
			&record.StreamsGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch}
	}
	return &record.ConsumerGroupTargetAssignmentMetadataKey{GroupID: id},
		&record.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch}
}

// updateModern delivers the records of a consumer, share or streams group if it has changed. from is the start of the
// poll that saw its previous state, in Unix milliseconds, or 0.
func (u *update) updateModern(from int64) error {
	g, before := u.modern, u.before
	if before != nil && before.Type == g.kind && g.epoch < before.Epoch { // the group was deleted and re-created
		r := new(records)
		r.removeGroup(u.id)
		if err := u.write(from, r); err != nil {
			return err
		}
		before = nil
	}
	state := g.records(u.id)
	digest := state.digest()
	if before != nil && before.Type == g.kind && !before.Undescribed() && digest == u.group.digest {
		return nil
	}
	r := g.removals(u.id, before)
	r.list, r.err = append(r.list, state.list...), cmp.Or(r.err, state.err)
	if r.err == nil {
		u.group.digest = digest
	}
	return u.write(from, r)
}

// removals returns the tombstones for everything in the state before that g no longer has.
func (g *modernGroup) removals(id string, before *groups.Group) *records {
	r := new(records)
	switch {
	case before == nil:
		return r
	case before.Type != g.kind:
		r.removeGroup(id)
		return r
	}
	present := make(map[string]bool, len(g.members))
	for i := range g.members {
		present[g.members[i].id] = true
	}
	for _, m := range before.Members {
		if !present[m.ID] {
			metadata, target, current := memberKeys(g.kind, id, m.ID)
			r.add(current, nil)
			r.add(target, nil)
			r.add(metadata, nil)
		}
	}
	for _, regex := range before.Regexes {
		if _, used := g.regexes[regex.Expression]; !used {
			r.add(&record.ConsumerGroupRegularExpressionKey{GroupID: id, RegularExpression: regex.Expression}, nil)
		}
	}
	return r
}

// records returns the whole state of g, in the order in which a coordinator writes the records of one operation.
// Replaying a record that repeats the previous state changes nothing.
func (g *modernGroup) records(id string) *records {
	r := new(records)
	sorting.Func(g.members, func(a, b modernMember) int { return cmp.Compare(a.id, b.id) })
	for _, m := range g.members {
		key, _, _ := memberKeys(g.kind, id, m.id)
		r.add(key, m.metadata)
	}
	for _, expression := range slices.Sorted(maps.Keys(g.regexes)) {
		r.add(&record.ConsumerGroupRegularExpressionKey{GroupID: id, RegularExpression: expression},
			&record.ConsumerGroupRegularExpressionValue{Topics: sorted(g.regexes[expression]), Version: unknown})
	}
	if g.topology != nil {
		r.add(&record.StreamsGroupTopologyKey{GroupID: id}, g.topology)
	}
	r.add(g.epochRecord(id))
	for _, m := range g.members {
		_, key, _ := memberKeys(g.kind, id, m.id)
		r.add(key, m.target)
	}
	r.add(g.targetEpochRecord(id, g.assignmentEpoch))
	for _, m := range g.members {
		_, _, key := memberKeys(g.kind, id, m.id)
		r.add(key, m.current)
	}
	return r
}

var digestSeed = maphash.MakeSeed()

// digest returns a hash of the records' keys and values.
func (r *records) digest() uint64 {
	var h maphash.Hash
	h.SetSeed(digestSeed)
	for i := range r.list {
		for _, part := range [][]byte{r.list[i].Key, r.list[i].Value} {
			var size [4]byte
			binary.BigEndian.PutUint32(size[:], uint32(len(part)))
			_, _ = h.Write(size[:]) // never fails
			_, _ = h.Write(part)
		}
	}
	return h.Sum64()
}

// sorted returns a sorted copy of list without duplicates.
func sorted[E cmp.Ordered](list []E) []E { return slices.Compact(slices.Sorted(slices.Values(list))) }

// reconciliation returns a member's state as an offset from the code of the stable state: 1 if it has something to
// revoke, 2 if it has reached the epoch and is waiting for the rest of its target, and otherwise 0. The coordinator does
// not report the state, so it is derived from the member's current and target assignment.
func reconciliation[K comparable](current, target map[K]bool, atEpoch bool) int8 {
	for key := range current {
		if !target[key] {
			return 1
		}
	}
	if atEpoch && len(current) < len(target) {
		return 2
	}
	return 0
}

func consumerGroup(in *kmsg.ConsumerGroupDescribeResponseGroup, version int16) *modernGroup {
	g := &modernGroup{
		kind: groups.Consumer, epoch: in.Epoch, assignmentEpoch: in.AssignmentEpoch, regexes: make(map[string][]string),
	}
	for i := range in.Members {
		m := &in.Members[i]
		metadata := &record.ConsumerGroupMemberMetadataValue{
			InstanceID: m.InstanceID, RackID: m.RackID, ClientID: m.ClientID, ClientHost: m.ClientHost,
			SubscribedTopicNames: sorted(m.SubscribedTopics), SubscribedTopicRegex: m.SubscribedTopicRegex,
			RebalanceTimeoutMs: unknown, ServerAssignor: &in.AssignorName,
		}
		if version >= 1 && m.MemberType == 0 {
			metadata.ClassicMemberMetadata = new(record.ClassicMemberMetadata)
		}
		if regex := *cmp.Or(m.SubscribedTopicRegex, new(string)); regex != "" {
			for _, t := range m.TargetAssignment.TopicPartitions {
				if t.Topic != "" && !slices.Contains(m.SubscribedTopics, t.Topic) {
					g.regexes[regex] = append(g.regexes[regex], t.Topic)
				}
			}
		}
		assigned, assignedSet := partitionsOf(m.Assignment.TopicPartitions)
		target, targetSet := partitionsOf(m.TargetAssignment.TopicPartitions)
		current := &record.ConsumerGroupCurrentMemberAssignmentValue{
			MemberEpoch: m.MemberEpoch, PreviousMemberEpoch: unknown,
			State: reconciliation(assignedSet, targetSet, m.MemberEpoch == in.AssignmentEpoch),
		}
		for _, t := range assigned {
			current.AssignedPartitions = append(current.AssignedPartitions,
				record.CurrentTopicPartitions{TopicID: t.TopicID, Partitions: t.Partitions})
		}
		g.members = append(g.members, modernMember{
			m.MemberID, metadata, &record.ConsumerGroupTargetAssignmentMemberValue{TopicPartitions: target}, current,
		})
	}
	return g
}

type partitionByID struct {
	topic     [16]byte
	partition int32
}

// partitionsOf returns an assignment in a canonical order, and as a set.
func partitionsOf(in []kmsg.AssignmentTopicPartition) (list []record.TopicPartitions, set map[partitionByID]bool) {
	set = make(map[partitionByID]bool)
	for _, t := range in {
		if len(t.Partitions) > 0 {
			list = append(list, record.TopicPartitions{TopicID: t.TopicID, Partitions: sorted(t.Partitions)})
		}
		for _, p := range t.Partitions {
			set[partitionByID{t.TopicID, p}] = true
		}
	}
	sorting.Func(list, func(a, b record.TopicPartitions) int { return slices.Compare(a.TopicID[:], b.TopicID[:]) })
	return list, set
}

// shareGroup converts a share group. The coordinator does not report target assignments, so a member's current
// assignment stands in for its target. The two are equal once the member has reached the assignment epoch.
func shareGroup(in *kmsg.ShareGroupDescribeResponseGroup) *modernGroup {
	g := &modernGroup{kind: groups.Share, epoch: in.GroupEpoch, assignmentEpoch: in.AssignmentEpoch}
	for i := range in.Members {
		m := &in.Members[i]
		var topics []kmsg.AssignmentTopicPartition
		for _, t := range m.Assignment.TopicPartitions {
			topics = append(topics, kmsg.AssignmentTopicPartition(t))
		}
		assigned, _ := partitionsOf(topics)
		g.members = append(g.members, modernMember{
			id: m.MemberID,
			metadata: &record.ShareGroupMemberMetadataValue{
				RackID: m.RackID, ClientID: m.ClientID, ClientHost: m.ClientHost,
				SubscribedTopicNames: sorted(m.SubscribedTopicNames),
			},
			target: &record.ShareGroupTargetAssignmentMemberValue{TopicPartitions: assigned},
			current: &record.ShareGroupCurrentMemberAssignmentValue{
				MemberEpoch: m.MemberEpoch, PreviousMemberEpoch: unknown, AssignedPartitions: assigned,
			},
		})
	}
	return g
}

func streamsGroup(in *kmsg.StreamsGroupDescribeResponseGroup) *modernGroup {
	g := &modernGroup{
		kind: groups.Streams, epoch: in.Epoch, assignmentEpoch: in.AssignmentEpoch,
		validated: len(in.Members) > 0 && in.State != string(groups.NotReady),
	}
	if in.Topology != nil {
		g.topology = &record.StreamsGroupTopologyValue{Epoch: in.Topology.Epoch}
		for _, s := range in.Topology.Subtopologies {
			g.topology.Subtopologies = append(g.topology.Subtopologies, record.Subtopology{
				SubtopologyID: s.SubtopologyID, SourceTopics: sorted(s.SourceTopics),
				RepartitionSinkTopics: sorted(s.RepartitionSinkTopics), StateChangelogTopics: internalTopics(s.StateChangelogTopics),
				RepartitionSourceTopics: internalTopics(s.RepartitionSourceTopics),
			})
		}
	}
	for i := range in.Members {
		g.members = append(g.members, streamsMember(&in.Members[i], in.AssignmentEpoch))
	}
	return g
}

// internalTopics converts the internal topics of a subtopology. It omits their partition counts, because the response
// has the counts that the coordinator derived, whereas the record has the counts that the client enforces.
func internalTopics(in []kmsg.TopicInfo) (list []record.TopicInfo) {
	for _, t := range in {
		list = append(list, record.TopicInfo{Name: t.Topic, ReplicationFactor: t.ReplicationFactor})
	}
	sorting.Func(list, func(a, b record.TopicInfo) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

func streamsMember(m *kmsg.StreamsGroupDescribeResponseGroupMember, assignmentEpoch int32) modernMember {
	metadata := &record.StreamsGroupMemberMetadataValue{
		InstanceID: m.InstanceID, RackID: m.RackID, ClientID: m.ClientID, ClientHost: m.ClientHost,
		RebalanceTimeoutMs: unknown, TopologyEpoch: m.TopologyEpoch, ProcessID: m.ProcessID,
	}
	if e := m.UserEndpoint; e != nil {
		metadata.UserEndpoint = &record.Endpoint{Host: e.Host, Port: e.Port}
	}
	for _, tag := range m.ClientTags {
		metadata.ClientTags = append(metadata.ClientTags, record.KeyValue{Key: tag.Key, Value: tag.Value})
	}
	const stable = 1
	has, wants := &m.Assignment, &m.TargetAssignment
	return modernMember{
		id: m.MemberID, metadata: metadata,
		target: &record.StreamsGroupTargetAssignmentMemberValue{
			ActiveTasks: targetTasks(wants.ActiveTasks), StandbyTasks: targetTasks(wants.StandbyTasks),
			WarmupTasks: targetTasks(wants.WarmupTasks),
		},
		current: &record.StreamsGroupCurrentMemberAssignmentValue{
			MemberEpoch: m.MemberEpoch, PreviousMemberEpoch: unknown,
			State:       stable + reconciliation(taskSet(has.ActiveTasks), taskSet(wants.ActiveTasks), m.MemberEpoch == assignmentEpoch),
			ActiveTasks: currentTasks(has.ActiveTasks), StandbyTasks: currentTasks(has.StandbyTasks),
			WarmupTasks: currentTasks(has.WarmupTasks),
		},
	}
}

func taskSet(in []kmsg.TaskIDs) map[topicPartition]bool {
	set := make(map[topicPartition]bool)
	for _, t := range in {
		for _, p := range t.Partitions {
			set[topicPartition{t.SubtopologyID, p}] = true
		}
	}
	return set
}

func targetTasks(in []kmsg.TaskIDs) (list []record.TargetTaskIDs) {
	for _, t := range in {
		list = append(list, record.TargetTaskIDs{SubtopologyID: t.SubtopologyID, Partitions: sorted(t.Partitions)})
	}
	sorting.Func(list, func(a, b record.TargetTaskIDs) int { return cmp.Compare(a.SubtopologyID, b.SubtopologyID) })
	return list
}

func currentTasks(in []kmsg.TaskIDs) (list []record.CurrentTaskIDs) {
	for _, t := range targetTasks(in) {
		list = append(list, record.CurrentTaskIDs{SubtopologyID: t.SubtopologyID, Partitions: t.Partitions})
	}
	return list
}
