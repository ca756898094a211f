package sentence

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/human"
)

// This file holds advice on rebalances. Advice and trade-offs are complete sentences. The Advise functions take a
// duration formatted by DurationRoundedUp.

// DurationRoundedUp formats a duration in milliseconds, rounding up. It is used for a duration that a setting must
// exceed, where a rounded-down value would be too low.
func DurationRoundedUp(ms int64) string {
	d, unit := time.Duration(ms)*time.Millisecond, time.Second
	switch {
	case d > 24*time.Hour:
		unit = time.Hour
	case d > time.Hour:
		unit = time.Minute
	}
	return human.Duration((d + unit - 1).Truncate(unit))
}

// AdviseLongerPolls returns the advice for a member that may have exceeded its poll interval. needed is the formatted
// duration that the interval must exceed.
func AdviseLongerPolls(needed string) string {
	return "If slow processing was the cause, raise max.poll.interval.ms in the client above " + needed +
		", or process fewer records per poll (max.poll.records in Java)."
}

// AdviseLongerSession returns the advice for a static member of a consumer group that rejoined too late. late is the
// formatted duration by which it missed the session timeout.
func AdviseLongerSession(late string) string {
	return "If restarts take this long, raise the group's consumer.session.timeout.ms by more than " + late +
		" with kafka-configs.sh --entity-type groups. Brokers allow up to group.consumer.max.session.timeout.ms."
}

// AdviseLongerClassicSession is like AdviseLongerSession, for a static member of a classic group.
func AdviseLongerClassicSession(late string) string {
	return "If restarts take this long, raise session.timeout.ms in the client (SessionTimeout in franz-go) " +
		"by more than " + late + ". Brokers allow up to group.max.session.timeout.ms."
}

// AdviseShorterDelay returns the advice for Kafka Connect tasks that waited for a departed worker. delay is the
// formatted duration of the wait.
func AdviseShorterDelay(delay string) string {
	return "If departed workers rarely return, lower scheduled.rebalance.max.delay.ms on the workers to less than " +
		delay + ". With 0, tasks move immediately, even when a worker is only restarting."
}

// AdviseStaticMembership returns the advice for members that restart. longest is the formatted duration of the longest
// restart.
func AdviseStaticMembership(longest string) string {
	return "Use static membership: give each process its own group.instance.id (InstanceID in franz-go). " +
		"A restart within the session timeout then causes no rebalance. The longest restart took " + longest + "."
}

// AdviseStreamsReset is the advice for a stateful Kafka Streams application whose source topic grew.
const AdviseStreamsReset = "Restart the application with a new application.id, or stop all instances and run " +
	"kafka-streams-application-reset.sh, which deletes the application's internal topics and therefore its state."

// SessionSetting returns the name of the session timeout setting for a group type.
func SessionSetting(groupType string) string {
	if groupType == "classic" {
		return "session.timeout.ms"
	}
	return groupType + ".session.timeout.ms"
}

// whereToSetSession returns advice text that completes a sentence by saying where to set the session timeout (see
// SessionSetting), followed by a sentence about the setting's limits.
func whereToSetSession(groupType string) string {
	where, prefix := "with kafka-configs.sh --entity-type groups", "group."+groupType
	if groupType == "classic" {
		where, prefix = "in the client (SessionTimeout in franz-go)", "group"
	}
	return fmt.Sprintf("%s. Brokers allow values from %s.min.session.timeout.ms to %[2]s.max.session.timeout.ms.",
		where, prefix)
}

// Remedy describes a setting that would have helped with a group's rebalances. Finding is the observed problem, worded
// as a clause for RemedyEvidence. Do is the change to make, and TradeOff is the downside of that change.
type Remedy struct{ Finding, Do, TradeOff string }

// RemedyEvidence returns a message stating how many of a group's rebalances a finding applies to.
func RemedyEvidence(group string, affected, total int, finding string) string {
	return fmt.Sprintf("%d of %s of %s: %s", affected, human.Count(total, "rebalance"), human.Name(group), finding)
}

// Restarts describes the member restarts in the largest application deployment of a group that does not use static
// membership.
type Restarts struct {
	Members           int
	WithinMs          int64
	LongestMs         int64
	GroupType         string
	Session           SessionTimeout
	LongerThanSession bool
}

// RemedyForRestarts recommends static membership.
func RemedyForRestarts(r Restarts) Remedy {
	do := AdviseStaticMembership(DurationRoundedUp(r.LongestMs))
	if r.LongerThanSession {
		do += " Also raise " + SessionSetting(r.GroupType) + " above that duration " + whereToSetSession(r.GroupType)
	}
	return Remedy{
		Finding: human.Count(r.Members, "member") + " without group.instance.id restarted within " + human.Millis(r.WithinMs),
		Do:      do,
		TradeOff: "A member's partitions are not consumed while it restarts. If it stops permanently, they stay paused " +
			"for the session timeout of " + r.Session.String() + ".",
	}
}

// RemedyForSlowMembers recommends a longer poll interval.
func RemedyForSlowMembers(members []GroupMember, pollMs int32, neededMs int64) Remedy {
	return Remedy{
		Finding: namesOrCount(MembersInBrief(members...)) + " exceeded max.poll.interval.ms (" + human.Millis(pollMs) +
			"), dropped out of the group and rejoined",
		Do:       AdviseLongerPolls(DurationRoundedUp(neededMs)),
		TradeOff: "A hung member keeps its partitions until the new max.poll.interval.ms expires, and can delay a rebalance for just as long.",
	}
}

// RemedyForLateStaticMembers recommends a longer session timeout.
func RemedyForLateStaticMembers(members []GroupMember, lateMs int64, groupType string, session SessionTimeout) Remedy {
	return Remedy{
		Finding: namesOrCount(MembersInBrief(members...)) + ", using static membership, rejoined up to " +
			human.Millis(lateMs) + " after the session timeout of " + session.String(),
		Do: "Raise " + SessionSetting(groupType) + " by more than " + DurationRoundedUp(lateMs) + " " +
			whereToSetSession(groupType),
		TradeOff: "When a member is down or stops permanently, its partitions are not consumed until it returns or the new session timeout expires.",
	}
}

// RemedyForDeadMembers recommends leaving the group on shutdown, and a shorter session timeout.
func RemedyForDeadMembers(members []GroupMember, groupType string, session SessionTimeout) Remedy {
	return Remedy{
		Finding: namesOrCount(MembersInBrief(members...)) + " stopped without leaving the group, which was only " +
			"detected after the session timeout of " + session.String(),
		Do: "Make members leave the group when they shut down. To detect crashes sooner, lower " +
			SessionSetting(groupType) + " " + whereToSetSession(groupType),
		TradeOff: "A member whose process or network stalls for longer than the timeout is removed, " +
			"which costs two rebalances.",
	}
}

// RemedyForEagerAssignor recommends cooperative rebalancing.
func RemedyForEagerAssignor(assignor string) Remedy {
	return Remedy{
		Finding: "the eager " + human.Name(assignor) + " assignor made members revoke partitions that they then got back",
		Do: "Use cooperative rebalancing: set partition.assignment.strategy to CooperativeStickyAssignor " +
			"(cooperative-sticky in librdkafka, CooperativeStickyBalancer in franz-go). " +
			"Members then continue to consume the partitions that they keep.",
		TradeOff: "Moving a partition takes two rebalances, and partitions with the same number in different topics may " +
			"go to different members. To migrate, perform two rolling restarts, the first with both assignors " +
			"configured. With librdkafka, stop all members first.",
	}
}

// RemedyForRacks recommends turning off rack awareness in the clients of a classic group.
func RemedyForRacks() Remedy {
	return Remedy{
		Finding:  "the replica racks of the group's topics changed, and the group leader reacts to rack changes because it sets client.rack",
		Do:       "Remove client.rack from the clients.",
		TradeOff: "Members fetch from partition leaders, even if those are in another rack.",
	}
}

// RemedyForConnectDelay recommends a shorter rebalance delay. advice is the stored result of AdviseShorterDelay.
func RemedyForConnectDelay(advice string) Remedy {
	return Remedy{
		Finding:  "tasks were paused while Kafka Connect waited for a departed worker",
		Do:       advice,
		TradeOff: "If a worker takes longer than the delay to restart, its tasks move to other workers and then back.",
	}
}
