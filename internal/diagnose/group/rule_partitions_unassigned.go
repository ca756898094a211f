package group

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

var _ = define(rule{
	Kind: "partitionsUnassigned", Rank: 100, Problem: engine.ProgressProblem, Symptom: stalled, NamesCause: true,
	Needs:      engine.Members,
	Supersedes: append([]engine.Kind{"unevenAssignment", "idleMembers"}, stalls...),
	Was:        "had unassigned partitions{for}",
	Check:      (*diagnosis).checkPartitionsUnassigned,
	Manual: engine.Manual{
		Stage:   engine.Ownership,
		Meaning: "A subscribed partition has no owner.",
		// A share group has 30 s after a rebalance to initialize its partitions, and a KIP-848 group has 10 s after the topic's
		// creation.
		Evidence: "The partition is in no member's current or target assignment. The finding becomes critical when " +
			"the partition's messages have waited longer than the [stall limit](baselines.md#stalls). A classic group " +
			"needs time to discover a new partition, so that wait is [routine](incidents.md#routine-events) for as long " +
			"as the client library's default metadata refresh interval.",
		Confirm:     "`kafka-consumer-groups.sh --describe --members --verbose` lists the partition for no member.",
		Fix:         "If the partition is new, wait for the group leader to refresh its metadata, or restart a member.",
		FalseAlarms: "A custom assignor may omit partitions on purpose.",
	},
})

func (d *diagnosis) checkPartitionsUnassigned() {
	unassigned := Unassigned(d.Group.Group, d.Topics)
	if unassigned == nil {
		return
	}
	// A share group's partitions are assigned in a later epoch, once their state has been initialized.
	if d.Type == groups.Share && d.changedWithin(slowRebalance) {
		d.NotChecked("the assignment", "the coordinator may still be initializing share partitions")
		return
	}
	// A coordinator that had not seen a new topic yet assigns it with the next heartbeat.
	if d.Type == groups.Consumer && d.changedWithin(normalRebalance) && d.hasChanged(unassigned, delta.TopicCreated, normalRebalance) {
		d.NotChecked("the assignment", "the topic has just been created")
		return
	}
	text := describePartitionsUnassigned(d.ID, unassigned)
	f := engine.Finding{Severity: engine.Warning, Partitions: unassigned, Place: rootcause.UnknownPlace}
	d.judgeUncommitted(&f, unassigned)
	if d.Type == groups.Classic && d.areNew(unassigned) {
		libraries := d.Clients(d.Members...).Identify()
		text = describePartitionsUndiscovered(d.ID, unassigned, libraries.PartitionDiscovery(), libraries.Name() != "")
		missesObjective := f.Severity == engine.Critical && d.objective() > 0
		if !missesObjective && d.hasChanged(unassigned, delta.PartitionsAdded, libraries.DiscoveryTime()+normalRebalance) {
			f.Severity, f.IsRoutine = engine.Warning, true
		}
	}
	missing, _ := d.missingTopics()
	lacksTopic := missing != nil && !d.aheadOfMetadata
	if d.Type == groups.Classic && lacksTopic && text.Evidence == "" {
		text.Evidence = "Some clients assign no partitions at all while a subscribed topic is missing."
	}
	if d.Type == groups.Classic && !lacksTopic && !d.PolledMetadata {
		f.Place, f.PlaceEvidence = inApplication, "A member computes the assignment of a classic group."
	}
	d.add(f, text)
}

// hasChanged reports whether a topic of the partitions has had a kind of change within the given time.
func (d *diagnosis) hasChanged(of partitions, kind delta.ChangeKind, within int64) bool {
	return slices.ContainsFunc(d.ChangesBetween(d.Now-within, never, kind), func(c engine.Change) bool { return of[c.Topic] != nil })
}

// judgeUncommitted makes a finding critical if messages have waited too long in an unassigned partition that has no committed
// offset, and therefore no lag.
func (d *diagnosis) judgeUncommitted(f *engine.Finding, unassigned partitions) {
	for i := range d.uncommitted {
		u := &d.uncommitted[i]
		if u.Committed || u.Messages <= 0 || u.FilledAt == 0 || !unassigned.Contains(u.Topic, u.Number) {
			continue
		}
		// The partition may have had an owner until the last rebalance.
		since := max(u.FilledAt, d.stableSince())
		if warning, critical := d.lateLimits(u.Topic); u.At-since >= critical && (f.Since == 0 || since < f.Since) {
			f.Severity, f.Since, f.SinceIsBound, f.Grace = engine.Critical, since, true, warning
		}
	}
}

// Unassigned returns the partitions of a group's subscribed topics that are in no member's current or target assignment,
// by topic name. They are easy to miss, because they cause neither a rebalance nor a client error. The result is nil if
// there are none, or if the group's assignment does not consist of partitions or has not been computed yet.
func Unassigned(g *groups.Group, topics *image.TopicsImage) map[string][]int32 {
	assignsPartitions := g.IsConsumerGroup() || g.Type == groups.Share
	if len(g.Members) == 0 || g.AssignmentEpoch != g.Epoch || !assignsPartitions {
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
				unassigned.Add(name, number)
			}
		}
	}
	return unassigned.Sorted()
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

// describePartitionsUnassigned describes subscribed partitions without an owner.
func describePartitionsUnassigned(group string, partitions map[string][]int32) findingText {
	return findingText{Summary: "No member of " + humanize.Name(group) + " is assigned " + engine.SomePartitions(partitions)}
}

// describePartitionsUndiscovered describes new partitions that the leader of a classic group has not assigned yet. discovery is
// the result of PartitionDiscovery. It is part of the summary if the client library is known, and is then short.
func describePartitionsUndiscovered(group string, partitions map[string][]int32, discovery string, knownLibrary bool) findingText {
	d := describePartitionsUnassigned(group, partitions)
	d.Remedy = "To assign them now, restart a member. A client that starts at the latest offset skips the messages that " +
		"they already hold."
	if knownLibrary {
		d.Summary += "; " + discovery
	} else {
		d.Summary += ", probably because the group leader has not discovered the new partitions yet"
		d.Evidence = "The client library is not known, but " + discovery + "."
	}
	return d
}
