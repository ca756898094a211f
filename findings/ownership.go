package findings

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// checkOwnership checks that every subscribed partition is assigned to a member that wants it, and that the members
// share the work.
func (d *diagnosis) checkOwnership() {
	if len(d.Members) == 0 {
		return
	}
	d.checkTopics()
	d.checkUnassigned()
	if d.IsConsumerGroup() {
		d.checkAssignedTopics()
		d.checkRecreated()
		d.checkBalance()
	}
	if d.Type != groups.Streams && !d.has(notSubscribed) {
		d.checkSubscriptions()
	}
}

// checkTopics checks that the subscribed topics exist.
func (d *diagnosis) checkTopics() {
	if d.noMetadata {
		return
	}
	internal := d.internalTopics()
	var missing, missingInternal []string
	for _, name := range d.SubscribedTopics {
		switch _, exists := d.topics.ByName(name); {
		case exists, slices.Contains(d.hiddenTopics, name):
		case slices.Contains(internal, name):
			missingInternal = append(missingInternal, name)
		default:
			missing = append(missing, name)
		}
	}
	if d.hiddenTopics != nil {
		d.Unchecked = append(d.Unchecked, sentence.UncheckedHiddenTopics(d.hiddenTopics))
	}
	switch all := len(missing) == len(d.SubscribedTopics); {
	case d.hiddenTopics != nil && missing == nil && missingInternal == nil:
	case d.aheadOfMetadata && len(missing) > 0:
		d.Unchecked = append(d.Unchecked, sentence.UncheckedNewTopics)
	case len(missing) > 0 && all:
		d.add(Finding{Kind: topicMissing, Severity: Critical}, sentence.TopicMissing(d.ID, missing, true))
	case len(missing) > 0:
		d.add(Finding{Kind: topicMissing, Severity: Warning}, sentence.TopicMissing(d.ID, missing, false))
	// Every new application with internal topics waits for them, until a heartbeat after their creation.
	case internal != nil && d.changedWithin(minute):
		d.Unchecked = append(d.Unchecked, sentence.UncheckedTopology)
	case missingInternal != nil || d.Streams != nil && d.State == groups.NotReady && d.Streams.ValidatedTopologyEpoch < 0:
		d.add(Finding{Kind: topologyInvalid, Severity: Critical}, sentence.TopologyInvalid(d.ID, missingInternal))
	}
}

// AheadOfMetadata reports whether group g was assigned a topic that v's metadata is too old to contain. The two are
// read independently, so this happens briefly when a consumer starts right after its topic is created. A topic's
// absence from the metadata then does not prove that the topic is missing.
func AheadOfMetadata(v *pipeline.View, g *pipeline.Group) bool {
	return aheadOfMetadata(g.Group, v.Rebalances(g.ID), v.Image)
}

func aheadOfMetadata(g *groups.Group, rebalances []*rebalance.Rebalance, metadata *image.MetadataImage) bool {
	if len(rebalances) == 0 || max(rebalances[0].StartedAt, rebalances[0].TargetAt) < metadata.Provenance().AppendTime {
		return false
	}
	topics := metadata.Topics()
	unknown := func(name string) bool {
		_, exists := topics.ByName(name)
		return !exists
	}
	if g.Type == groups.Streams { // tasks do not name topics, but the group is ready only if all of its topics exist
		return g.State != groups.NotReady && slices.ContainsFunc(g.SubscribedTopics, unknown)
	}
	return slices.ContainsFunc(g.Members, func(m *groups.Member) bool {
		latest := m.Target // the current assignment may predate the deletion of a topic
		if g.Type == groups.Classic {
			latest = m.Assigned
		}
		return slices.ContainsFunc(latest, func(t groups.TopicPartitions) bool {
			return len(t.Partitions) > 0 && unknown(topicName(topics, &t))
		})
	})
}

// internalTopics returns the topics that the coordinator must create for a streams group that is not ready.
func (d *diagnosis) internalTopics() (names []string) {
	if d.Streams == nil || d.Streams.Topology == nil || d.State != groups.NotReady {
		return nil
	}
	for _, s := range d.Streams.Topology.Subtopologies {
		names = append(names, groups.TopicNames(slices.Concat(s.RepartitionSources, s.Changelogs))...)
	}
	return names
}

// changedWithin reports whether the group's epoch was bumped within the given time.
func (d *diagnosis) changedWithin(window int64) bool {
	return len(d.rebalances) > 0 && d.now-d.rebalances[0].StartedAt <= window ||
		d.Hash != nil && d.now-d.Hash.Timestamp <= window
}

// checkUnassigned reports subscribed partitions without an owner.
func (d *diagnosis) checkUnassigned() {
	unassigned := Unassigned(d.Group.Group, d.topics)
	if unassigned == nil {
		return
	}
	// A share group's partitions are assigned in a later epoch, once their state has been initialized.
	if d.Type == groups.Share && d.changedWithin(slowRebalance) {
		d.Unchecked = append(d.Unchecked, sentence.UncheckedShareAssignment)
		return
	}
	text := sentence.PartitionsUnassigned(d.ID, unassigned)
	if d.Type == groups.Classic && d.areNew(unassigned) {
		libraries := d.Clients(d.Members...).Identify()
		text = sentence.PartitionsUndiscovered(d.ID, unassigned, libraries.PartitionDiscovery(), libraries.Name() != "")
	}
	if d.Type == groups.Classic && d.has(topicMissing) && text.Evidence == "" {
		text.Evidence = sentence.UnassignedForMissingTopic
	}
	d.add(Finding{Kind: partitionsUnassigned, Severity: Warning, Partitions: unassigned}, text)
}

// Unassigned returns the partitions of a group's subscribed topics that are in no member's current or target assignment,
// by topic name. They are easy to miss, because they cause neither a rebalance nor a client error. The result is nil if
// there are none, or if the group's assignment does not consist of partitions or has not been computed yet.
func Unassigned(g *groups.Group, topics *image.TopicsImage) map[string][]int32 {
	if len(g.Members) == 0 || g.AssignmentEpoch != g.Epoch || !g.IsConsumerGroup() && g.Type != groups.Share {
		return nil
	}
	// A key combines a topic's index in SubscribedTopics with a partition number. A sorted slice of keys is
	// cheaper than a map, which matters because a scrape checks every group.
	key := func(topic int, number int32) int64 { return int64(topic)<<32 | int64(uint32(number)) }
	assigned := make([]int64, 0, 64)
	mark := func(list []groups.TopicPartitions) {
		for t := range list {
			if i, isSubscribed := slices.BinarySearch(g.SubscribedTopics, topicName(topics, &list[t])); isSubscribed {
				for _, number := range list[t].Partitions {
					assigned = append(assigned, key(i, number))
				}
			}
		}
	}
	for _, m := range g.Members {
		mark(m.Assigned)
		mark(m.Target)
		// With cooperative rebalancing (KIP-429), a partition that moves has no owner until the next generation, which
		// follows immediately.
		if m.Classic != nil {
			mark(m.Classic.Owned)
		}
	}
	slices.Sort(assigned)
	assigned = slices.Compact(assigned)
	var unassigned partitions
	for i, name := range g.SubscribedTopics {
		topic, exists := topics.ByName(name)
		if !exists {
			continue
		}
		first, _ := slices.BinarySearch(assigned, key(i, 0))
		end, _ := slices.BinarySearch(assigned, key(i, int32(topic.NumPartitions())))
		if end-first == topic.NumPartitions() {
			continue // the usual case, which does not need to decode the partitions
		}
		for number := range topic.Partitions() {
			if _, found := slices.BinarySearch(assigned, key(i, number)); !found {
				unassigned.add(name, number)
			}
		}
	}
	return unassigned.sorted()
}

// areNew reports whether all unassigned partitions have higher numbers than the assigned partitions of their topics. If
// so, they were created after the assignment, or at least the group leader had not seen them.
func (d *diagnosis) areNew(unassigned partitions) bool {
	highest := make(map[string]int32)
	for _, m := range d.Members {
		for _, t := range m.Assigned {
			if len(t.Partitions) > 0 {
				highest[t.Topic] = max(highest[t.Topic], slices.Max(t.Partitions))
			}
		}
	}
	for topic, numbers := range unassigned {
		if last, isAssigned := highest[topic]; !isAssigned || numbers[0] < last {
			return false
		}
	}
	return true
}

// checkAssignedTopics checks that members are assigned only existing topics that they subscribe to.
func (d *diagnosis) checkAssignedTopics() {
	var unwanted partitions
	var nonSubscribers, outdated []*groups.Member
	for _, m := range d.Members {
		for i := range m.Assigned {
			switch t := &m.Assigned[i]; {
			case topicName(d.topics, t) == "" && !d.noMetadata:
				outdated = append(outdated, m)
			// Only a classic group's leader can make this mistake. A Kafka Streams assignment is not listed by topic.
			case m.Classic != nil && m.Classic.Streams == nil && len(m.SubscribedTopics) > 0 && len(t.Partitions) > 0 &&
				!slices.Contains(m.SubscribedTopics, t.Topic):
				unwanted.add(t.Topic, t.Partitions...)
				nonSubscribers = append(nonSubscribers, m)
			}
		}
	}
	if unwanted != nil {
		ids, members := describeMembers(slices.Compact(nonSubscribers))
		d.add(Finding{Kind: notSubscribed, Severity: Critical, Partitions: unwanted.sorted(), Members: ids},
			sentence.AssignedToNonSubscriber(d.ID, unwanted, members))
	}
	// The next heartbeat normally replaces the assignment. The topic may also be newer than the metadata read so far.
	if outdated != nil && d.hiddenTopics == nil && d.Hash != nil && d.now-d.Hash.Timestamp > minute && d.now-d.Answer.Since > minute {
		ids, members := describeMembers(slices.Compact(outdated))
		d.add(Finding{Kind: topicDeleted, Severity: Warning, Confidence: rebalance.Likely, Members: ids},
			sentence.AssignedTopicDeleted(d.ID, members))
	}
}

// checkRecreated reports a topic that was re-created during a classic group's current generation. Classic assignments
// have no topic IDs, but Kafka removes the offsets of a subscribed topic only when the topic is deleted.
func (d *diagnosis) checkRecreated() {
	for _, e := range slices.Backward(d.events) {
		topic, exists := d.topics.ByName(e.Topic)
		if d.Type != groups.Classic || e.Kind != groups.OffsetsRemoved || !e.HadMembers || e.Epoch != d.Epoch || !exists ||
			!d.subscribes(e.Topic) || d.changedWithin(d.now-e.First) || d.now-e.Last < slowRebalance {
			continue
		}
		// Members that commit again have noticed. If they commit their old positions, that is reported as aheadOfLog.
		if slices.ContainsFunc(d.offsets, func(o groups.CommittedOffset) bool { return o.Topic == e.Topic }) {
			continue
		}
		var affected partitions
		for number := range topic.Partitions() {
			affected.add(e.Topic, number)
		}
		d.add(Finding{
			Kind: topicDeleted, Severity: Warning, Confidence: rebalance.Likely, Partitions: affected.sorted(), Since: e.First,
		}, sentence.TopicRecreated(d.ID, e.Topic))
		return
	}
}

// checkBalance reports members that have nothing to consume while the group is stable.
func (d *diagnosis) checkBalance() {
	var idle []*groups.Member
	total, most := 0, 0
	for _, m := range d.Members {
		if m.Classic != nil && m.Classic.Streams != nil {
			return // Kafka Streams assigns tasks, and keeps threads idle as standbys
		}
		count := countPartitions(m.Assigned)
		if count == 0 && countPartitions(m.Target) == 0 {
			idle = append(idle, m)
		}
		total, most = total+count, max(most, count)
	}
	if len(idle) == 0 || total == 0 || d.CurrentState() != groups.Stable || d.has(partitionsUnassigned) ||
		len(d.rebalances) > 0 && d.rebalances[0].Unfinished {
		return
	}
	ids, _ := describeMembers(idle)
	switch {
	case most > 1 && len(bySubscription(d.Members)) == 1:
		d.add(Finding{Kind: unevenAssignment, Severity: Info, Members: ids},
			sentence.UnevenAssignment(d.ID, len(idle), len(d.Members), most, d.Assignor))
	case len(d.Members) > total:
		d.add(Finding{Kind: idleMembers, Severity: Info, Members: ids},
			sentence.IdleMembers(d.ID, len(idle), len(d.Members), total))
	}
}

func countPartitions(list []groups.TopicPartitions) (n int) {
	for i := range list {
		n += len(list[i].Partitions)
	}
	return n
}

// checkSubscriptions reports members with different subscriptions. They mean that two applications share a group.id, or
// that two versions of one application are running during a deployment.
func (d *diagnosis) checkSubscriptions() {
	differs := func(m *groups.Member) bool {
		return m.SubscribedRegex != d.Members[0].SubscribedRegex ||
			!slices.Equal(m.SubscribedTopics, d.Members[0].SubscribedTopics)
	}
	if !slices.ContainsFunc(d.Members, differs) {
		return
	}
	if all := bySubscription(d.Members); len(all) > 1 {
		d.add(Finding{Kind: subscriptionsDiffer, Severity: Info}, sentence.SubscriptionsDiffer(d.ID, all))
	}
}

// bySubscription lists members by the description of their subscription. It omits members whose subscription is unknown.
func bySubscription(members []*groups.Member) map[string][]sentence.GroupMember {
	all := make(map[string][]sentence.GroupMember)
	for _, m := range members {
		var regex *string
		if m.SubscribedRegex != "" {
			regex = &m.SubscribedRegex
		}
		if regex != nil || len(m.SubscribedTopics) > 0 {
			topics := sentence.Subscription(m.SubscribedTopics, regex)
			all[topics] = append(all[topics], identity(m))
		}
	}
	return all
}
