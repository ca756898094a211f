package sentence

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/human"
)

// This file holds the findings about commits and consumer lag. Each function takes the group ID first.

// CommitsWithoutMembers describes a group that has never had members, and whose last commit is ageMs old.
func CommitsWithoutMembers(group string, ageMs int64) Diagnosis {
	return Diagnosis{
		Summary: human.Name(group) + " has no members, but is in use: its last offset commit is " + human.Seconds(ageMs) + " old",
		Evidence: "This is normal for Flink and for consumers that call assign(), which commit without joining the " +
			"group. Kafka does not divide partitions among such consumers, so two that assign themselves the same " +
			"partition both receive every message. A one-time offset reset looks the same.",
	}
}

// NeverCommitted describes a group whose members have owned partitions for ownedMs without any committed offset.
func NeverCommitted(group string, ownedMs int64) Diagnosis {
	return Diagnosis{
		Summary: human.Name(group) + " has not committed any offsets in the " + human.Seconds(ownedMs) + " since its last rebalance",
		Evidence: "Without a committed offset, auto.offset.reset decides where each restart begins. Some clients commit " +
			"nothing until they receive a message.",
		Remedy: "If the topic has traffic, commit after processing, unless the application stores its offsets elsewhere.",
	}
}

// NothingToConsume describes a group that has no committed offsets, and whose assigned partitions are all empty.
func NothingToConsume(group string, topics []string) Diagnosis {
	return Diagnosis{
		Summary: human.Name(group) + " has nothing to consume, because its assigned partitions are empty",
		Remedy: "If you expect messages, check that producers write to " +
			human.And(human.Limit(human.Names(topics), maxInSummary)) + " in this cluster, and the topic's retention.",
	}
}

// BacklogWithoutCommit describes partitions that hold messages, and have been assigned for ownedMs without a commit.
func BacklogWithoutCommit(group string, partitions map[string][]int32, messages, ownedMs int64) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("%s has no committed offset in %s after %s, although the log holds %s",
			human.Name(group), somePartitions(partitions), human.Seconds(ownedMs), human.Count(messages, "message")),
		Evidence: "Without a committed offset, a consumer starts where auto.offset.reset says. With latest, the default " +
			"of most clients, it skips the existing messages.",
		Remedy: "To consume the existing messages, start at the earliest offset. If the consumer already does, check " +
			"that it gets through its first batch and commits.",
	}
}

// ReceivedWithoutCommit describes partitions that have no committed offset, although their owners were sent a message at
// least agoMs ago. commitsElsewhere is set if the group has committed offsets in other partitions.
func ReceivedWithoutCommit(
	group string, partitions map[string][]int32, agoMs int64, owners []GroupMember, commitsElsewhere bool,
) Diagnosis {
	d := Diagnosis{
		Summary: human.Name(group) + " has no committed offset in " + somePartitions(partitions) +
			", although messages have been arriving for at least " + human.Seconds(agoMs),
		Evidence: "Assigned to " + someMembers(owners) + ". Every restart or rebalance falls back to auto.offset.reset, " +
			"which repeats or skips messages.",
		Remedy: "Check that the application commits, and that it is not stuck on its first batch. This is harmless if it " +
			"stores its offsets elsewhere.",
	}
	if commitsElsewhere {
		d.Remedy = "The group commits in other partitions, so look for a poison pill or a hung handler near the start " +
			"of these."
	}
	return d
}

// OffsetResetApplied describes partitions that got a new owner count times while they held messages and had no committed
// offset. messages is an upper bound. first is set if they had no previous owner.
func OffsetResetApplied(group string, partitions map[string][]int32, count int, messages int64, first bool) Diagnosis {
	if first {
		return Diagnosis{
			Summary: fmt.Sprintf("%s had no committed offset in %s, so auto.offset.reset decided whether it "+
				"read or skipped a backlog of up to %s",
				human.Name(group), somePartitions(partitions), human.Count(messages, "message")),
			Evidence: "With earliest, nothing was skipped. With latest, the default of most clients, the group " +
				"started at the log end. No record holds that setting.",
			Remedy: "If messages were skipped, stop the group and reset its offsets. Start at the earliest offset to " +
				"prevent this.",
		}
	}
	times := ""
	if count > 1 {
		times = fmt.Sprintf(" %d times", count)
	}
	return Diagnosis{
		Summary: fmt.Sprintf("%s had no committed offset in %s when ownership changed%s, so auto.offset.reset applied",
			human.Name(group), somePartitions(partitions), times),
		Evidence: "The log held up to " + human.Count(messages, "message") + ". With latest, the new owner skipped " +
			"any that were unprocessed. With earliest, it started over.",
		Remedy: "If the previous owner received messages there, check why it did not commit. If messages were skipped, " +
			"configure the client to start at the earliest offset.",
	}
}

// RecordsDropped describes records that a share group archived after several deliveries. last is the most recent one.
func RecordsDropped(group string, records int64, partitions map[string][]int32, last Position, deliveries int16) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("%s dropped at least %s in %s after repeated deliveries",
			human.Name(group), human.Count(records, "record"), somePartitions(partitions)),
		Evidence: fmt.Sprintf("The record in %s was archived after %d deliveries. Kafka archives a record that reaches "+
			"the delivery count limit, or that a consumer rejects. If the group has a dead-letter queue "+
			"(errors.deadletterqueue.topic.name), Kafka first tries to report the record there.",
			positions([]Position{last}), deliveries),
		Remedy: "Check the application's log for the failure. If processing outlasts the record lock, increase " +
			"share.record.lock.duration.ms.",
	}
}

// CommitsOneShort describes a group whose lag stays at exactly one message in all of its partitions.
func CommitsOneShort(group string, partitions int) Diagnosis {
	return Diagnosis{
		Summary:  human.Name(group) + " probably commits one offset short, so it repeats a message after every rebalance",
		Evidence: fmt.Sprintf("The lag stays at exactly 1 in each of its %d partitions.", partitions),
		Remedy:   "Commit the offset of the next message, which is the processed offset plus 1.",
	}
}

// Stall describes partitions in which messages have waited for LastedMs without a new commit.
type Stall struct {
	At                 []Position
	Messages, LastedMs int64
	Owners             []GroupMember
	Share              bool // members acknowledge records instead of committing offsets
	Brief              bool // the stall is short enough to be the group's commit interval
	// Recommits is set if the same offset is still being committed. AdvancesElsewhere is set if the owners commit new
	// offsets in other partitions.
	Recommits, AdvancesElsewhere bool
}

const mayCommitRarely = "This is normal if the application commits rarely."

// Stuck describes a group that has members but makes no progress in some partitions.
func Stuck(group string, s Stall) Diagnosis {
	d := Diagnosis{
		Summary: fmt.Sprintf("%s has not advanced past %s for %s, with %s waiting",
			human.Name(group), positions(s.At), human.Seconds(s.LastedMs), human.Count(s.Messages, "message")),
		Remedy: "Check the consumer's log for a message that keeps failing (a poison pill), or take a thread dump to " +
			"find a hung handler. If it is processing messages, it has stopped committing them.",
	}
	if len(s.Owners) > 0 {
		d.Evidence = "Assigned to " + someMembers(s.Owners) + ", still in the group."
	}
	switch {
	case s.AdvancesElsewhere:
		d.Evidence += " Other partitions of the same member advance, so the problem is specific to the partition."
		d.Remedy = "Look for a message at that offset that keeps failing (a poison pill) or is never marked as " +
			"processed, and check that the application has not paused the partition."
	case s.Recommits:
		d.Evidence += " The client keeps committing the same offset."
	}
	if s.Messages == int64(len(s.At)) && !s.Share {
		d.Summary = fmt.Sprintf("%s has stayed exactly one message behind in %s for %s: either it commits one offset "+
			"short, or it is stuck on the last message", human.Name(group), positions(s.At), human.Seconds(s.LastedMs))
		d.Remedy = "Check that the application commits the processed offset plus 1. If it does, check its log for a " +
			"poison pill or a hung handler."
	}
	switch {
	case s.Share:
		d.Remedy = "Check that the members acknowledge records, and that none is holding a record that it cannot process."
	case s.Brief:
		d.Summary = fmt.Sprintf("%s has not committed past %s for %s", human.Name(group), positions(s.At), human.Seconds(s.LastedMs))
		d.Evidence, d.Remedy = strings.TrimSpace(d.Evidence+" "+mayCommitRarely), ""
	}
	return d
}

// NoConsumers describes a group without members in which messages have waited for lastedMs. neverHadMembers is set if
// its consumers commit without joining. timedOut is set if the last member probably timed out.
func NoConsumers(group string, messages, lastedMs int64, neverHadMembers, timedOut bool) Diagnosis {
	state := " has no members"
	if neverHadMembers {
		state = " has not committed a new offset"
	}
	d := Diagnosis{
		Summary: fmt.Sprintf("%s%s, and %s waiting, the oldest for at least %s", human.Name(group), state,
			human.Plural(messages, "message is", "messages are"), human.Seconds(lastedMs)),
		Remedy: "Check that the application is running. If it has been retired, delete the group.",
	}
	if timedOut {
		d.Evidence = "The last member probably timed out instead of leaving, so its process was killed or is hung."
		d.Remedy = "If the process is still running, take a thread dump and restart it. Otherwise, check why it died."
	}
	return d
}

// BetweenCommits describes a job that commits without joining the group, and has not committed a new offset for lastedMs.
func BetweenCommits(group string, messages, lastedMs int64) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("%s has not committed a new offset for %s, and has a lag of %s",
			human.Name(group), human.Seconds(lastedMs), human.Count(messages, "message")),
		Evidence: mayCommitRarely,
	}
}

// Rates describes partitions whose lag is growing. The rates are in messages per second, and AgeMs is the time lag.
type Rates struct {
	Consumed, Produced float64
	AgeMs              int64
	// Starved lists the partitions that do not advance while their owners work through a backlog in other partitions.
	Starved map[string][]int32
}

func (r Rates) evidence() string {
	var sentences []string
	if consumed, unit := Rate(r.Consumed), " messages"; r.Consumed > 0 {
		if consumed == "1" {
			unit = " message"
		}
		sentences = append(sentences,
			"It consumes "+consumed+unit+" per second there, while producers write "+Rate(r.Produced)+".")
	}
	if r.Starved != nil {
		sentences = append(sentences, "It is not advancing in "+somePartitions(r.Starved)+
			", probably because the same member is working through another partition's backlog.")
	}
	return strings.Join(sentences, " ")
}

// Rate formats a number of messages per second.
func Rate(perSecond float64) string {
	if perSecond >= 10 {
		return fmt.Sprintf("%.0f", perSecond)
	}
	return fmt.Sprintf("%.2g", perSecond)
}

// FallingBehind describes a group that consumes more slowly than producers write. canScale is set if more members would
// be assigned partitions.
func FallingBehind(group string, partitions map[string][]int32, r Rates, canScale bool) Diagnosis {
	d := Diagnosis{
		Summary:  human.Name(group) + " is falling behind in " + somePartitions(partitions) + ", with a lag of " + human.Seconds(r.AgeMs),
		Evidence: r.evidence(),
		Remedy:   "Speed up processing, or add partitions. More members alone will not help, because every partition already has its own member.",
	}
	if canScale {
		d.Remedy = "Add members, or speed up processing."
	}
	return d
}

// Behind describes a group whose lag is constant or, if catchingUp is set, shrinking.
func Behind(group string, partitions map[string][]int32, r Rates, catchingUp bool) Diagnosis {
	d := Diagnosis{Summary: human.Name(group) + " is " + human.Seconds(r.AgeMs) + " behind in " + somePartitions(partitions)}
	d.Evidence = r.evidence()
	if catchingUp {
		d.Summary += ", and is catching up"
	} else if r.Consumed > 0 {
		d.Remedy = "To work off the backlog, add members or speed up processing."
	}
	return d
}

// HotPartition describes a group that falls behind only in one partition, which has much more traffic than the others.
func HotPartition(group string, partition map[string][]int32, r Rates) Diagnosis {
	return Diagnosis{
		Summary: human.Name(group) + " is falling behind only in the hot partition " + somePartitions(partition) +
			", with a lag of " + human.Seconds(r.AgeMs),
		Evidence: r.evidence() + " No other partition of the topic receives more than half as many.",
		Remedy:   "Spread the message keys more evenly, or speed up processing. More members cannot share one partition.",
	}
}

// MessagesLost describes messages that retention deleted before the group committed them.
func MessagesLost(group string, messages int64, partitions map[string][]int32) Diagnosis {
	return Diagnosis{
		Summary: "Kafka deleted " + human.Count(messages, "message") + " in " + somePartitions(partitions) + " before " +
			human.Name(group) + " committed past them",
		Evidence: "The log start offset passed the committed offset.",
		Remedy:   "Recover the messages from their source. If retention deleted them, increase it to stop further loss.",
	}
}

// AheadOfLog describes committed offsets that exceed the log end offsets by a total of ahead.
func AheadOfLog(group string, ahead int64, partitions map[string][]int32) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("The committed offsets of %s exceed the log end offsets of %s by %d",
			human.Name(group), somePartitions(partitions), ahead),
		Evidence: "The topic was re-created, its log was truncated, or the offsets come from another cluster.",
		Remedy:   "Stop the group and reset its offsets with kafka-consumer-groups.sh. Otherwise auto.offset.reset applies.",
	}
}

// RetentionRisk describes partitions in which retention may delete unconsumed messages in inMs.
func RetentionRisk(group string, partitions map[string][]int32, inMs int64) Diagnosis {
	return Diagnosis{
		Summary: human.Name(group) + " may lose messages in " + somePartitions(partitions) + " to retention " + FromNow(inMs),
		Remedy:  "Increase the topic's retention.ms or retention.bytes until the group has caught up.",
	}
}

// ExpiryBasis identifies the rule by which the coordinator expires an offset.
type ExpiryBasis uint8

// These are the possible values of ExpiryBasis.
const (
	SinceCommit ExpiryBasis = iota // offsets.retention.minutes after the partition's last commit
	SinceEmpty                     // offsets.retention.minutes after a classic group became empty
	SetByClient                    // at the time that the commit specified
)

// Expiry describes committed offsets of which the first expires in InMs, after being kept for RetentionMs.
type Expiry struct {
	Partitions         map[string][]int32 // nil if all of the group's offsets expire
	InMs, RetentionMs  int64
	Basis              ExpiryBasis
	Gradual            bool // other offsets expire later
	Assumed            bool // no broker has reported offsets.retention.minutes
	HasMembers, Simple bool // a simple group has never had members
}

// OffsetsExpiring describes committed offsets that the coordinator will soon remove.
func OffsetsExpiring(group string, e Expiry) Diagnosis {
	subject, verb, source := human.Name(group), " will ", "offsets.retention.minutes"
	if e.Partitions != nil {
		subject += " in " + somePartitions(e.Partitions)
	}
	if e.Assumed {
		verb, source = " will probably ", "Kafka's default offsets.retention.minutes"
	}
	if e.Gradual {
		verb += "start to "
	}
	d := Diagnosis{Summary: "The committed offsets of " + subject + verb + "expire " + FromNow(e.InMs)}
	kept := human.Millis(e.RetentionMs)
	switch e.Basis {
	case SinceEmpty:
		d.Evidence = "The coordinator keeps an empty group's offsets for " + kept + " (" + source + ")."
	case SinceCommit:
		d.Evidence = "Unless a member subscribes to the topic, the coordinator keeps each offset for " + kept +
			" after its last commit (" + source + ")."
	case SetByClient:
		d.Evidence = "The client committed with a retention time of " + kept + ", which overrides " + source + "."
	}
	action := "start a member"
	if e.HasMembers {
		action = "subscribe a member to their topics"
	} else if e.Simple {
		action = "commit them again"
	}
	d.Remedy = "To keep the offsets, " + action + " before then. Otherwise auto.offset.reset applies when these " +
		"partitions are next consumed."
	return d
}

// OffsetChange describes an irregular change of committed offsets. From and To describe the first affected partition,
// Changes counts all changes, and Distance is the sum of the distances that the offsets moved.
type OffsetChange struct {
	From              Position
	To                int64
	Changes, Distance int64
	RecordOffset      int64 // the first record in __consumer_offsets
	Polled            bool  // the change is a difference between two polls, and has no record
}

func (c OffsetChange) evidence() string {
	text := fmt.Sprintf("%s went from %d to %d", c.From.partition(), c.From.Offset, c.To)
	if c.To < 0 {
		text = fmt.Sprintf("%s was at offset %d", c.From.partition(), c.From.Offset)
	}
	if c.Changes > 1 {
		text += fmt.Sprintf(", the first of %d such changes", c.Changes)
	}
	if c.Polled {
		return text + " (found by polling)."
	}
	return fmt.Sprintf("%s (record %d in the group's __consumer_offsets partition).", text, c.RecordOffset)
}

// OffsetsRewound describes committed offsets that went backward.
func OffsetsRewound(group string, c OffsetChange, hadMembers, afterRebalance bool) Diagnosis {
	if c.Polled {
		return polledRewind(group, c, hadMembers)
	}
	d := Diagnosis{
		Summary:  fmt.Sprintf("The offsets of %s were rewound by at least %s", human.Name(group), human.Count(c.Distance, "message")),
		Evidence: c.evidence(),
	}
	switch {
	case !hadMembers:
		d.Summary += " while the group had no members, as an offset reset does"
	case afterRebalance:
		d.Summary += " after a rebalance, so those messages are read again"
		d.Remedy = "Check that the application finishes and commits its work before it revokes partitions, and that it " +
			"does not seek when it is assigned them."
	default:
		d.Summary += " by a member, so those messages are read again"
		d.Remedy = "Check whether the application seeks backward, or commits out of order."
	}
	return d
}

// CommitOutOfOrder describes a rewind that is small enough to be a delayed commit.
func CommitOutOfOrder(group string, c OffsetChange) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("The offsets of %s went back by %s, probably because a commit arrived out of order",
			human.Name(group), human.Count(c.Distance, "message")),
		Evidence: c.evidence(),
	}
}

// OffsetsOscillate describes a partition whose committed offset went backward repeatedly within one epoch.
func OffsetsOscillate(group string, c OffsetChange, rewinds int64) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("The offset of %s in %s went backward %d times, probably because two consumers commit to it",
			human.Name(group), c.From.partition(), rewinds),
		Evidence: c.evidence(),
		Remedy:   "Look for a second job that uses this group.id, or for an application that commits out of order.",
	}
}

// OffsetsSkipped describes committed offsets that jumped forward while the group was empty.
func OffsetsSkipped(group string, c OffsetChange) Diagnosis {
	if c.Polled {
		return polledSkip(group, c)
	}
	return Diagnosis{
		Summary: fmt.Sprintf("%s probably skipped %s, because its offsets jumped forward while it had no members",
			human.Name(group), human.Count(c.Distance, "message")),
		Evidence: c.evidence(),
		Remedy: "If this was an unintended offset reset, stop the group and reset it to the previous offsets. " +
			"A late commit from an evicted member looks the same, but skips nothing.",
	}
}

// OffsetsRemoved describes a group that restarted after its committed offsets had been removed.
func OffsetsRemoved(group string, c OffsetChange) Diagnosis {
	return Diagnosis{
		Summary: "Offsets of " + human.Name(group) + " expired or were deleted while it had no members, so " +
			"auto.offset.reset applies to those partitions",
		Evidence: c.evidence(),
		Remedy: "If the group or one of its partitions stays idle for longer than offsets.retention.minutes, raise that " +
			"broker setting.",
	}
}
