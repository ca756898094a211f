package wording

import (
	"cmp"
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file holds advice on rebalances. Advice and trade-offs are complete sentences. The names of client settings are
// formatted by ClientSetting.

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
	return humanize.Duration((d + unit - 1).Truncate(unit))
}

// PollSettings holds a client's names for max.poll.interval.ms and max.poll.records. Records is empty if the client has
// no such setting. RecordsLibrary is the library that Records applies to, or empty if the client's library is known.
type PollSettings struct{ Interval, Records, RecordsLibrary string }

// AdviseLongerPolls returns the advice for a member that may have exceeded its poll interval. neededMs is the duration
// that the interval must exceed.
func AdviseLongerPolls(s PollSettings, neededMs int64) string {
	text := "If slow processing was the cause, raise the client's " + s.Interval + " above " +
		DurationRoundedUp(neededMs) + ", or process fewer records per poll"
	switch {
	case s.RecordsLibrary != "":
		text += " (" + s.Records + " in " + s.RecordsLibrary + ")"
	case s.Records != "":
		text += " (" + s.Records + ")"
	}
	return text + "."
}

// Session says where a member's session timeout is configured. GroupType is "classic" for any member that uses the
// classic protocol, and ClientSetting is then the client's name for the timeout.
type Session struct {
	GroupType, ClientSetting string
	// LibrdkafkaPollMs is the member's max.poll.interval.ms if it may use librdkafka, and 0 otherwise. librdkafka does not
	// create a classic consumer whose session timeout is longer.
	LibrdkafkaPollMs int64
}

// change returns the instruction to change the session timeout, such as "raise ... by more than 8 s".
func (s Session) change(verb, amount string) string {
	if s.GroupType == "classic" {
		return verb + " the client's " + s.ClientSetting + amount + "."
	}
	return verb + " the group config " + SessionSetting(s.GroupType) + amount + "."
}

// bound returns the name of the broker setting that is the "min" or "max" bound of the session timeout, and its default
// in milliseconds (GroupCoordinatorConfig).
func (s Session) bound(which string) (name string, defaultMs int64) {
	defaults := map[string]int64{"min": 45_000, "max": 60_000}
	if s.GroupType == "classic" {
		defaults = map[string]int64{"min": 6000, "max": 1_800_000}
	}
	return SessionBoundSetting(s.GroupType, which), defaults[which]
}

// upperBound returns a sentence about the longest session timeout that brokers allow and, if it is exceeded, the client's
// own limit. neededMs is the duration that the timeout must exceed.
func (s Session) upperBound(neededMs int64) string {
	name, ms := s.bound("max")
	text := " Brokers reject values above " + name + " (" + humanize.Millis(ms) + " by default)"
	if neededMs >= ms {
		text += ", so raise that broker setting first unless it is already high enough"
	}
	if s.LibrdkafkaPollMs > 0 && neededMs >= s.LibrdkafkaPollMs {
		text += ". With librdkafka, also raise max.poll.interval.ms to at least the session timeout, or the consumer " +
			"will not start"
	}
	return text + "."
}

// lowerBound returns a sentence about the shortest session timeout that brokers allow. currentMs is the current timeout.
func (s Session) lowerBound(currentMs int64) string {
	name, ms := s.bound("min")
	text := " Brokers reject values below " + name + " (" + humanize.Millis(ms) + " by default)"
	if currentMs <= ms {
		text += ", so reduce that broker setting first unless it is already low enough"
	}
	return text + "."
}

// SessionBoundSetting returns the name of the broker setting that is the "min" or "max" bound of a group type's session
// timeout.
func SessionBoundSetting(groupType, which string) string {
	if groupType == "classic" {
		return "group." + which + ".session.timeout.ms"
	}
	return "group." + groupType + "." + which + ".session.timeout.ms"
}

// SessionBounds returns a sentence that states the range of session timeouts that a group's coordinator allows.
func SessionBounds(minMs, maxMs int64) string {
	return "This group's coordinator allows " + humanize.Millis(minMs) + " to " + humanize.Millis(maxMs) + "."
}

// AdviseLongerSession returns the advice for a static member that rejoined lateMs after its session had expired.
// sessionMs is 0 if the session timeout is unknown.
func AdviseLongerSession(s Session, sessionMs, lateMs int64) string {
	return "If absences this long are expected, " + s.change("raise", " by more than "+DurationRoundedUp(lateMs)) +
		s.upperBound(sessionMs+lateMs)
}

// AdviseShorterDelay returns the advice for Kafka Connect tasks that waited for a departed worker. delay is the
// formatted duration of the wait.
func AdviseShorterDelay(delay string) string {
	return "If departed workers rarely return, lower scheduled.rebalance.max.delay.ms on the workers to less than " +
		delay + ". With 0, tasks move immediately, even when a worker is only restarting."
}

// AdviseStaticMembership returns the advice for members that restart. setting is the client's name for
// group.instance.id, and longestMs is the duration of the longest restart.
func AdviseStaticMembership(setting string, longestMs int64) string {
	return "Use static membership: give each consumer its own " + setting + ". " + instanceIDRules +
		" A restart within the session timeout then causes no rebalance. The longest restart took " +
		DurationRoundedUp(longestMs) + "."
}

// instanceIDRules follows any advice to set group.instance.id. Spring listeners, Kafka Connect tasks and consumer threads
// share their process's configuration, and the coordinator fences or rejects all but one consumer with the same ID.
const instanceIDRules = "The ID must stay the same across restarts. If one process runs several consumers of the group, " +
	"each needs a different ID, or all but one will fail."

// AdviseStreamsReset is the advice for a stateful Kafka Streams application whose source topic grew.
const AdviseStreamsReset = "Check that the source topics still hold all messages from which the application's state was built, and that " +
	"repeating its output is harmless. Only if both are true, use a new application.id, or stop all instances and run " +
	"kafka-streams-application-reset.sh, which deletes the application's internal topics and therefore its state."

// SessionSetting returns the name of the session timeout setting for a group type.
func SessionSetting(groupType string) string {
	if groupType == "classic" {
		return "session.timeout.ms"
	}
	return groupType + ".session.timeout.ms"
}

// Remedy describes a setting that would have helped with a group's rebalances. Finding is the observed problem, worded
// as a clause for RemedyEvidence. Do is the change to make, and TradeOff is the downside of that change.
type Remedy struct{ Finding, Do, TradeOff string }

// RemedyEvidence returns a message stating how many of a group's rebalances a finding applies to.
func RemedyEvidence(group string, affected, total int, finding string) string {
	return fmt.Sprintf("%d of %s of %s: %s", affected, humanize.Count(total, "rebalance"), humanize.Name(group), finding)
}

// Restarts describes the member restarts in the largest application deployment of a group that does not use static
// membership.
type Restarts struct {
	Members         int
	WithinMs        int64
	LongestMs       int64
	InstanceSetting string // the client's name for group.instance.id
	Session         SessionTimeout
}

// RemedyForRestarts recommends static membership.
func RemedyForRestarts(r Restarts) Remedy {
	return Remedy{
		Finding: humanize.Count(r.Members, "member") + " without group.instance.id restarted within " + humanize.Millis(r.WithinMs),
		Do:      AdviseStaticMembership(r.InstanceSetting, r.LongestMs),
		TradeOff: "A member's partitions are not consumed while it restarts. If it stops permanently, they stay paused " +
			"for the session timeout of " + r.Session.String() + ".",
	}
}

// RemedyForSlowMembers recommends a longer poll interval.
func RemedyForSlowMembers(members []GroupMember, limit PollLimit, s PollSettings, neededMs int64) Remedy {
	return Remedy{
		Finding: namesOrCount(MembersInBrief(members...)) + " exceeded " + limit.String() +
			", dropped out of the group and rejoined",
		Do: AdviseLongerPolls(s, neededMs),
		TradeOff: "A hung member keeps its partitions until the new poll interval expires, and can delay a rebalance " +
			"for just as long.",
	}
}

// RemedyForSlowHandlers recommends more frequent heartbeats or a longer session timeout, for a library that has no
// background heartbeat.
func RemedyForSlowHandlers(members []GroupMember, where Session, session SessionTimeout, neededMs int64) Remedy {
	return Remedy{
		Finding: namesOrCount(MembersInBrief(members...)) + " sent no heartbeat for the session timeout of " +
			session.String() + ", dropped out of the group and rejoined",
		Do: "The client does not send heartbeats in the background. If a slow message handler was the cause, call " +
			"heartbeat() from the handler, or " +
			where.change("raise", " and rebalance timeout above "+DurationRoundedUp(neededMs)) + where.upperBound(neededMs),
		TradeOff: "With a longer session timeout, the partitions of a crashed member stay paused for longer.",
	}
}

// RemedyForLateStaticMembers recommends a longer session timeout.
func RemedyForLateStaticMembers(members []GroupMember, lateMs int64, where Session, session SessionTimeout) Remedy {
	return Remedy{
		Finding: namesOrCount(MembersInBrief(members...)) + ", using static membership, rejoined up to " +
			humanize.Millis(lateMs) + " after the session timeout of " + session.String(),
		Do:       where.change("Raise", " by more than "+DurationRoundedUp(lateMs)) + where.upperBound(session.Ms+lateMs),
		TradeOff: "When a member is down or stops permanently, its partitions are not consumed until it returns or the new session timeout expires.",
	}
}

// RemedyForChangingInstanceIDs recommends instance IDs that survive a deployment. setting names group.instance.id in the members'
// library.
func RemedyForChangingInstanceIDs(members []GroupMember, sessionMs int64, setting string) Remedy {
	return Remedy{
		Finding: "members with new instance IDs replaced " + namesOrCount(MembersInBrief(members...)) + ", whose partitions waited " +
			"for the session timeout of " + humanize.Millis(sessionMs),
		Do: "Give each member a value of " + setting + " that survives a deployment, such as a StatefulSet's pod name. " +
			"Otherwise, unset it, so that members leave the group when they shut down.",
		TradeOff: "With stable instance IDs, an old process must stop before its replacement starts. Without them, each restart " +
			"costs two rebalances.",
	}
}

// RemedyForDeadMembers recommends leaving the group on shutdown and, if shorten is set, a shorter session timeout. leave is
// the framework's instruction for leaving, if it has one.
func RemedyForDeadMembers(members []GroupMember, leave string, where Session, session SessionTimeout, shorten bool) Remedy {
	r := Remedy{
		Finding: namesOrCount(MembersInBrief(members...)) + " stopped without leaving the group, which was only " +
			"detected after the session timeout of " + session.String(),
		Do:       cmp.Or(leave, "Make members leave the group when they shut down."),
		TradeOff: "This does not help after a crash, which is still detected only after the session timeout.",
	}
	if shorten {
		r.Do += " To detect crashes sooner, " + where.change("lower", "") + where.lowerBound(session.Ms)
		r.TradeOff = "A member whose process or network stalls for longer than the timeout is removed, " +
			"which costs two rebalances."
	}
	return r
}

// AssignorMigration describes how a group's candidate libraries can switch to a cooperative assignor.
type AssignorMigration struct {
	// MustStop lists the candidates that reject a mix of eager and cooperative assignors. MayRoll is set if there are others.
	MustStop []string
	MayRoll  bool
	// Librdkafka is set if librdkafka is a candidate.
	Librdkafka bool
}

const rollToCooperative = " To migrate, perform two rolling restarts, the first with both assignors configured."

// RemedyForEagerAssignor recommends cooperative rebalancing. setting selects the client's cooperative assignor.
func RemedyForEagerAssignor(assignor, setting string, m AssignorMigration) Remedy {
	r := Remedy{
		Finding: "the eager " + humanize.Name(assignor) + " assignor made members revoke partitions that they then got back",
		Do: "Use cooperative rebalancing: configure " + setting + ". " +
			"Members then continue to consume the partitions that they keep.",
		TradeOff: "Moving a partition takes two rebalances, and partitions with the same number in different topics may " +
			"go to different members.",
	}
	switch {
	case !m.MayRoll:
		r.TradeOff += " To migrate, stop all members first, because the client rejects a mix of eager and cooperative assignors."
	case len(m.MustStop) > 0:
		r.TradeOff += rollToCooperative + " With " + humanize.Or(m.MustStop) + ", stop all members instead."
	default:
		r.TradeOff += rollToCooperative
	}
	if m.Librdkafka {
		r.TradeOff += " With librdkafka, a rebalance callback must call the incremental variants of assign and unassign."
	}
	return r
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
