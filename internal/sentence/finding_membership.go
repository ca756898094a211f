package sentence

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/human"
)

// This file holds the findings about availability, ownership and stability. Each function takes the group ID first.

// CoordinatorUnavailable describes a group whose __consumer_offsets partition has no leader.
func CoordinatorUnavailable(group string, partition int32) Diagnosis {
	return Diagnosis{
		Summary:  human.Name(group) + " has no coordinator, so members cannot join or commit offsets",
		Evidence: fmt.Sprintf("Partition %d of __consumer_offsets has no leader.", partition),
		Remedy:   "Bring one of that partition's replicas back online. kraftside status names the brokers that are down.",
	}
}

// PartitionsOffline describes consumed partitions that have no leader.
func PartitionsOffline(group string, partitions map[string][]int32) Diagnosis {
	return Diagnosis{
		Summary: human.Name(group) + " cannot consume " + somePartitions(partitions) + ", because there is no leader",
		Remedy:  "Bring an in-sync replica back online. kraftside status names the brokers that are down.",
	}
}

// UnderMinISR describes consumed partitions that are below min.insync.replicas.
func UnderMinISR(group string, partitions map[string][]int32) Diagnosis {
	return Diagnosis{
		Summary: human.Name(group) + " receives no new messages from " + somePartitions(partitions) +
			", because too few replicas are in sync",
		Evidence: "The high watermark does not advance while the ISR is smaller than min.insync.replicas.",
		Remedy:   "Bring the missing replicas back into the ISR.",
	}
}

// Transaction is an open transaction.
type Transaction struct {
	ID        string // the producer's transactional.id
	AgeMs     int64
	TimeoutMs int32
}

// BlockedByTransaction describes partitions that have been stalled for lastedMs at an open transaction, which is nil if
// it has not been identified.
func BlockedByTransaction(group string, partitions map[string][]int32, lastedMs int64, open *Transaction) Diagnosis {
	d := Diagnosis{
		Summary: human.Name(group) + " is probably blocked by an open transaction in " + somePartitions(partitions),
		Evidence: "The group has waited at the last stable offset for " + human.Seconds(lastedMs) +
			", as consumers with isolation.level=read_committed do.",
		Remedy: "Find the producer with kafka-transactions.sh describe-producers. If its transaction is hanging, abort it.",
	}
	if open != nil {
		d.Summary += " (transactional.id " + human.Name(open.ID) + ", open for " + human.Seconds(open.AgeMs) + ")"
		d.Remedy = "Make that producer commit or abort, or restart it. Otherwise the coordinator aborts the transaction " +
			"when it is " + human.Millis(open.TimeoutMs) + " old (transaction.timeout.ms)."
		if open.TimeoutMs == math.MaxInt32 { // see TransactionMetadata.isDistributedTwoPhaseCommitTxn
			d.Remedy = "Make that producer's application commit or abort. The transaction uses two-phase commit " +
				"(KIP-939), so it never times out."
		}
	}
	return d
}

// TopicMissing describes subscribed topics that do not exist. all is set if the group has no other topics.
func TopicMissing(group string, topics []string, all bool) Diagnosis {
	d := Diagnosis{
		Summary: human.Name(group) + " subscribes to topic " + human.Name(topics[0]) + ", which does not exist",
		Remedy:  "Create the topic, or correct its name in the application.",
	}
	if all {
		d.Summary = human.Name(group) + " is not consuming because topic " + human.Name(topics[0]) + " does not exist"
	}
	if len(topics) > 1 {
		d.Evidence = "The missing topics are " + human.And(human.Limit(human.Names(topics), human.MaxListed)) + "."
	}
	return d
}

// TopologyInvalid describes a streams group whose topics do not match its topology. missing lists the internal topics
// that the coordinator has not created.
func TopologyInvalid(group string, missing []string) Diagnosis {
	if len(missing) > 0 {
		return Diagnosis{
			Summary: human.Name(group) + " is not running because Kafka has not created its internal topic " +
				human.Name(missing[0]),
			Remedy: "Check the application's replication.factor and its permission to create topics. The application's " +
				"log has the coordinator's error.",
		}
	}
	return Diagnosis{
		Summary:  human.Name(group) + " is not running because its topics do not match its topology",
		Evidence: "The coordinator has not validated the topology, so it assigns no tasks.",
	}
}

// PartitionsUnassigned describes subscribed partitions without an owner.
func PartitionsUnassigned(group string, partitions map[string][]int32) Diagnosis {
	return Diagnosis{Summary: "No member of " + human.Name(group) + " is assigned " + somePartitions(partitions)}
}

// UnassignedForMissingTopic is the evidence for unassigned partitions in a group that subscribes to a missing topic.
const UnassignedForMissingTopic = "Some clients assign no partitions at all while a subscribed topic is missing."

// PartitionsUndiscovered describes new partitions that the leader of a classic group has not assigned yet. discovery is
// the result of PartitionDiscovery. It is part of the summary if the client library is known, and is then short.
func PartitionsUndiscovered(group string, partitions map[string][]int32, discovery string, knownLibrary bool) Diagnosis {
	d := PartitionsUnassigned(group, partitions)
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

// AssignedToNonSubscriber describes partitions whose owners do not subscribe to their topics.
func AssignedToNonSubscriber(group string, partitions map[string][]int32, owners []GroupMember) Diagnosis {
	return Diagnosis{
		Summary: human.Name(group) + " does not consume " + somePartitions(partitions) +
			", because the assigned member does not subscribe to the topic",
		Evidence: "The group leader assigned these partitions to " + someMembers(owners) + ".",
		Remedy:   "If two applications share this group.id, give each its own.",
	}
}

// AssignedTopicDeleted describes members whose assignment refers to a topic ID that no longer exists.
func AssignedTopicDeleted(group string, members []GroupMember) Diagnosis {
	return Diagnosis{
		Summary:  "The assignment of " + human.Name(group) + " still refers to a topic that was deleted or re-created",
		Evidence: "The topic ID assigned to " + someMembers(members) + " is not in the cluster metadata.",
		Remedy:   "Restart the affected members.",
	}
}

// TopicRecreated describes a topic that was deleted and created again after a classic group's last rebalance.
func TopicRecreated(group, topic string) Diagnosis {
	return Diagnosis{
		Summary: "Topic " + human.Name(topic) + " was deleted and re-created, but " + human.Name(group) +
			" has not rebalanced since",
		Evidence: "Kafka removed the group's offsets with the topic. A member that keeps its old position misses messages.",
		Remedy:   "Restart the members.",
	}
}

// UnevenAssignment describes idle members in a group where another member owns up to most partitions.
func UnevenAssignment(group string, idle, members, most int, assignor string) Diagnosis {
	d := Diagnosis{Summary: fmt.Sprintf("%d of %d members of %s %s idle, while one member owns %d partitions",
		idle, members, human.Name(group), isOrAre(idle), most)}
	if assignor == "range" {
		d.Evidence = "The range assignor divides each topic separately, so the first members get the partitions of small topics."
		d.Remedy = "Use an assignor that balances across topics, such as round-robin, sticky or uniform."
	}
	return d
}

// IdleMembers describes a group that has more members than partitions.
func IdleMembers(group string, idle, members, partitions int) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("%d of %d members of %s %s idle, because the group has only %s",
			idle, members, human.Name(group), isOrAre(idle), human.Count(partitions, "partition")),
		Remedy: "To increase throughput, add partitions rather than members.",
	}
}

func isOrAre(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// SubscriptionsDiffer describes members with different subscriptions, given the members by the result of Subscription.
func SubscriptionsDiffer(group string, bySubscription map[string][]GroupMember) Diagnosis {
	var lists []string
	for _, topics := range slices.Sorted(maps.Keys(bySubscription))[:min(len(bySubscription), human.MaxListed)] {
		lists = append(lists, topics+" by "+someMembers(bySubscription[topics]))
	}
	return Diagnosis{
		Summary:  "The members of " + human.Name(group) + " subscribe to different topics",
		Evidence: "The subscriptions are " + strings.Join(lists, "; ") + ".",
		Remedy:   "Unless a deployment is in progress, check whether two applications share this group.id.",
	}
}

// InstanceIDConflict describes a static member that other consumers replaced count times within withinMs. first holds
// the member as the group recorded it, if it is still in the group.
func InstanceIDConflict(instanceID string, count, withinMs int64, first []GroupMember) Diagnosis {
	d := Diagnosis{
		Summary: fmt.Sprintf("Static member %s was replaced %d times within %s. Either two consumers share "+
			"group.instance.id=%[1]s, or one is in a crash loop", human.Name(instanceID), count, human.Seconds(withinMs)),
		Remedy: "Search your deployments for this group.instance.id, and give each consumer its own. " + instanceIDRules,
	}
	if len(first) > 0 {
		d.Evidence = "The first consumer was client " + human.Name(first[0].ClientID) + " on " + human.Host(first[0].Host) +
			". Kafka does not record the others."
	}
	return d
}

// ClassicWait is the state of a classic group's rebalance in progress.
type ClassicWait struct {
	ElapsedMs int64
	// ForAssignment is set if all members have joined, and the group leader has yet to assign partitions.
	ForAssignment bool
	// Joining lists the new members. WaitedFor lists the members of the last generation, of which at least one has not
	// rejoined. TimeoutMs is their longest rebalance timeout, or 0 if it is unknown.
	Joining, WaitedFor []GroupMember
	TimeoutMs          int32
}

// ClassicRebalanceWaiting describes a classic group's rebalance in progress.
func ClassicRebalanceWaiting(group string, w ClassicWait) Diagnosis {
	text := human.Name(group) + " has been rebalancing for " + human.Seconds(max(0, w.ElapsedMs))
	if w.ForAssignment {
		return Diagnosis{Summary: text + ", and the group leader has not assigned partitions yet"}
	}
	switch n := len(w.Joining); {
	case n == 1:
		text += " while " + MemberInBrief(w.Joining[0]) + " waits to join"
	case n > 1:
		text += fmt.Sprintf(" while %s and %s wait to join", MemberInBrief(w.Joining[0]), human.Count(n-1, "other"))
	}
	if len(w.WaitedFor) == 0 {
		return Diagnosis{Summary: text}
	}
	who := MemberInBrief(w.WaitedFor[0])
	if n := len(w.WaitedFor); n > 1 {
		who = fmt.Sprintf("one or more of %d members, such as %s,", n, who)
	}
	text += ". It is waiting for " + who + " to rejoin"
	if w.TimeoutMs > 0 {
		text += ", for at most " + human.Millis(w.TimeoutMs) + " (max.poll.interval.ms in Java and librdkafka)"
	}
	return Diagnosis{Summary: text, Remedy: "Check whether a member is stuck processing a message."}
}

// RevocationPending describes a rebalance that has waited elapsedMs for members to revoke partitions.
func RevocationPending(group string, elapsedMs int64, members []GroupMember, timeoutMs int32) Diagnosis {
	d := Diagnosis{
		Summary: human.Name(group) + " has been rebalancing for " + human.Seconds(elapsedMs) + ", waiting for " +
			someMembers(members) + " to revoke partitions",
		Remedy: "Check whether the member is stuck processing a message, and restart it if so.",
	}
	if timeoutMs > 0 {
		d.Evidence = "The coordinator removes the member after its rebalance timeout of " + human.Millis(timeoutMs) + "."
	}
	return d
}

// Evictions describes a client that keeps leaving its group.
type Evictions struct {
	Client GroupMember
	// Departures counts how often it left between First and Last, and Timeouts how often that was probably a timeout.
	Departures, Timeouts int
	First, Last          int64
	// TimeoutMs is the last timeout that expired. It is the rebalance timeout if Slow is set, or else the session timeout.
	TimeoutMs int64
	Slow      bool
	Classic   bool // it uses the classic protocol
	// SessionSetting names its session timeout. Remedy is empty unless slow processing is the likely reason.
	SessionSetting, Remedy string
}

// MemberTimeouts describes a client that the coordinator keeps removing from its group.
func MemberTimeouts(group string, e Evictions) Diagnosis {
	reason := "sent no heartbeat within the session timeout"
	remedy := "Check whether the process is being killed, or is blocked by garbage collection, a busy event loop or the " +
		"network. If such pauses are expected, raise " + e.SessionSetting + "."
	if e.Slow {
		reason, remedy = "did not poll within its rebalance timeout", "Check how long it takes to process one batch."
	}
	return Diagnosis{
		Summary: fmt.Sprintf("%s dropped out of %s %d times within %s, probably because it %s (%s)", MemberInBrief(e.Client),
			human.Name(group), e.Departures, human.Seconds(e.Last-e.First), reason, human.Millis(e.TimeoutMs)),
		Evidence: fmt.Sprintf("The timing of %d departures matches a timeout.", e.Timeouts),
		Remedy:   cmp.Or(e.Remedy, remedy),
	}
}

// RebalanceStorm describes a group that rebalanced count times within withinMs. remedy is empty if no setting is known
// to help.
func RebalanceStorm(group string, count int, withinMs int64, remedy string) Diagnosis {
	return Diagnosis{
		Summary:  fmt.Sprintf("%s is in a rebalance storm: %d rebalances in %s", human.Name(group), count, human.Seconds(withinMs)),
		Evidence: "That is more than restarting every member would cause.",
		Remedy:   cmp.Or(remedy, "Check the clients' logs for the reason why they rejoin."),
	}
}

// Loop describes partitions whose owners keep leaving without committing a new offset.
type Loop struct {
	At         []Position
	Departures int
	// HasBacklog is set if messages are known to be waiting in the partitions.
	HasBacklog bool
	// HasMessages is set if a partition without a committed offset holds messages, which may predate the group.
	HasMessages bool
	// SlowEvidence and SlowRemedy are set if the members leave because they process too slowly.
	SlowEvidence, SlowRemedy string
}

// CrashLoop describes a group whose members keep leaving without getting past the same offsets.
func CrashLoop(group string, l Loop) Diagnosis {
	if l.SlowRemedy != "" {
		return Diagnosis{
			Summary: fmt.Sprintf("%s is not getting past %s, probably because processing outlasts a timeout: its "+
				"members dropped out %d times, and re-read their uncommitted messages", human.Name(group), positions(l.At), l.Departures),
			Evidence: l.SlowEvidence + ".", Remedy: l.SlowRemedy,
		}
	}
	d := Diagnosis{
		Summary: fmt.Sprintf("%s is probably in a crash loop: its members left %d times without getting past %s",
			human.Name(group), l.Departures, positions(l.At)),
		Evidence: "Other partitions advanced in the meantime. The log end offset is not known, so the partition may instead be idle.",
		Remedy: "Find the failure in the application's log. If it is a poison pill at that offset, fix the handler, or " +
			"stop the group and skip the message with kafka-consumer-groups.sh --reset-offsets --shift-by 1.",
	}
	if l.HasBacklog {
		d.Evidence = "Messages are waiting there, and no new offset has been committed since the first departure."
	} else if l.HasMessages {
		d.Evidence = "The log holds messages, but they may predate the group. If it starts at the latest offset, it may " +
			"have had nothing to commit."
	}
	if len(l.At) > 1 || l.At[0].Offset < 0 {
		d.Remedy = "Check the application's log for the failure. If a poison pill causes it, the message is at or shortly " +
			"after the position named here."
	}
	return d
}
