package wording

import (
	"cmp"
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file describes rebalance causes that concern a member. The parameter who is a formatted member name, such as
// the result of MemberInFull or MemberInBrief. Durations are in milliseconds.

// MemberJoined returns a message stating that a member joined.
func MemberJoined(who string) string { return who + " joined" }

// Rejoin describes a member that has rejoined its group.
type Rejoin struct {
	AwayMs int64
	Held   bool // it was removed because it did not revoke its partitions in time
	SameID bool // it has its old member ID, so it kept running
	Polled bool // the timing rules out that it exceeded its poll interval
	Limit  PollLimit
}

// PollLimit holds a member's rebalance timeout, which is 0 if the member has none. IsPollInterval is true if the client
// takes the timeout from max.poll.interval.ms, as the Java and librdkafka clients do.
type PollLimit struct {
	Ms             int32
	IsPollInterval bool
	// Setting is the client's name for max.poll.interval.ms, if it has a different one. If IsPollInterval is false, the
	// client has such a setting, but does not send its value.
	Setting string
}

// IsHidden reports whether the client has a poll interval of unknown length.
func (l PollLimit) IsHidden() bool { return !l.IsPollInterval && l.Setting != "" }

func (l PollLimit) String() string {
	if l.IsPollInterval {
		return cmp.Or(l.Setting, "max.poll.interval.ms") + " (" + humanize.Millis(l.Ms) + ")"
	}
	return "the rebalance timeout (" + humanize.Millis(l.Ms) + ")"
}

// MemberRejoined returns a message stating how long a member was absent from its group and, if known, why.
func MemberRejoined(who string, r Rejoin) string {
	text := who + " rejoined " + humanize.Millis(r.AwayMs) + " after it left or was removed"
	const keptRunning = "; it kept its member ID, so it did not restart and may have "
	switch {
	case r.Held:
		return text + "; it had not revoked its partitions within " + r.Limit.String()
	case !r.SameID:
		return text
	case r.Limit.Ms > 0 && r.Limit.IsPollInterval && !r.Polled:
		return text + keptRunning + "exceeded " + r.Limit.String() + " or missed heartbeats"
	}
	return text + keptRunning + "missed heartbeats"
}

// MemberLeft returns a message stating that a member left its group.
func MemberLeft(who string) string { return who + " left" }

// MemberTimedOut returns a message stating that the coordinator removed a member.
func MemberTimedOut(who string) string { return who + " timed out" }

// MemberTimedOutAfter returns a message stating that a member timed out after an event, which is given as a clause.
func MemberTimedOutAfter(who, event string) string { return MemberTimedOut(who) + " after " + event }

// MemberChangedRack returns a message stating that a member's client.rack changed.
func MemberChangedRack(who string) string { return who + " changed its rack" }

// MemberRackAssumed is the message that explains why the cause reported by MemberChangedRack is uncertain.
const MemberRackAssumed = "the records show no other change, but only some Kafka releases bump the epoch for this one"

// MemberLeftOrTimedOut returns a message stating that a member left or timed out, for when the records do not show
// which happened.
func MemberLeftOrTimedOut(who string) string { return who + " left or timed out" }

// ClassicDeparture holds the consequences of a departure from a classic group.
type ClassicDeparture struct {
	StreamsSessionMs int32         // the session timeout of a Kafka Streams instance; 0 for other members
	HeldTasks        []ConnectTask // tasks that Kafka Connect leaves unassigned for DelayMs
	DelayMs          int32
}

// ClassicMemberLeft returns a message stating that a member is no longer in its classic group.
func ClassicMemberLeft(who string, d ClassicDeparture) string {
	text := MemberLeftOrTimedOut(who)
	if d.StreamsSessionMs > 0 {
		text += "; a stopped Kafka Streams instance is only detected after the session timeout (" +
			humanize.Millis(d.StreamsSessionMs) + ")"
	}
	if len(d.HeldTasks) > 0 {
		text += fmt.Sprintf("; Kafka Connect leaves %s unassigned for %s in case the worker returns "+
			"(scheduled.rebalance.max.delay.ms)", connectTasks(d.HeldTasks), humanize.Millis(d.DelayMs))
	}
	return text
}

// MemberResubscribed returns a message stating that a member changed its topic subscription.
func MemberResubscribed(who string) string { return who + " changed its topic subscription" }

// MemberChangedRegex returns a message stating that a member changed its subscription regex.
func MemberChangedRegex(who string) string { return who + " changed its subscription regex" }

// PatternMatched returns a message stating that a client-side pattern subscription picked up new topics.
func PatternMatched(who string, topics []string) string {
	return namedWas("topic", topics) + " created and matched the subscription pattern of " + who
}

// PatternAssumed is the message that explains why the cause reported by PatternMatched is uncertain.
const PatternAssumed = "the client sends topic names rather than its pattern, " +
	"so this is indistinguishable from subscribing to the new topic by name"

// StreamsMemberUpdated returns a message stating which properties of a streams group member changed. properties is
// empty if the changed properties are unknown.
func StreamsMemberUpdated(who string, properties []string) string {
	if len(properties) == 0 {
		return who + " changed its member metadata"
	}
	return who + " changed its " + humanize.And(properties)
}

// StreamsUpgraded returns a message stating that a member of a classic Kafka Streams group uses a different protocol
// version.
func StreamsUpgraded(who string, before, after int) string {
	return fmt.Sprintf("%s switched from Kafka Streams protocol version %d to %d during an application upgrade",
		who, before, after)
}

// SessionTimeout is a member's session timeout, in milliseconds. If Known is false, Ms is Kafka's default.
type SessionTimeout struct {
	Ms    int64
	Known bool
}

func (t SessionTimeout) String() string {
	if t.Known {
		return humanize.Millis(t.Ms)
	}
	return humanize.Millis(t.Ms) + " (Kafka's default, unless server.properties overrides it)"
}

// DepartureClue is the observation that suggests whether a member left or timed out.
type DepartureClue int

// These are the values of DepartureClue. Where a comment names a duration, it is what Departure.ElapsedMs measures.
const (
	ClueNone             DepartureClue = iota
	ClueRemovedTogether                // several members were removed in one operation
	ClueNotRevoked                     // the time since it was asked to revoke partitions
	ClueStaticAway                     // a static member had left temporarily
	ClueRecentlyAlive                  // the time since its last sign of life, less than the session timeout
	ClueSilentForSession               // the same, about equal to the session timeout
	ClueSilentForLonger                // the same, much longer than the session timeout
	ClueCoordinatorMoved               // the time since the coordinator moved
)

// Departure holds what is known about a member's removal from a consumer, share or streams group.
type Departure struct {
	MemberID           string
	Clue               DepartureClue
	Removed            int // the number of members removed in the operation
	ElapsedMs          int64
	RebalanceTimeoutMs int64
	Session            SessionTimeout
}

// DepartureReason returns a message that explains why a member is thought to have left or timed out, and why that
// conclusion is uncertain.
func DepartureReason(d Departure) string {
	elapsed, session := humanize.Millis(d.ElapsedMs), d.Session.String()
	clue := "no record shows when it was last alive"
	switch d.Clue {
	case ClueRemovedTogether:
		clue = humanize.Count(d.Removed, "member") + " were removed together, which suggests an admin request"
	case ClueNotRevoked:
		clue = "it had not revoked its partitions after " + elapsed + ", and the rebalance timeout is " +
			humanize.Millis(d.RebalanceTimeoutMs)
	case ClueStaticAway:
		clue = "it had left temporarily and did not rejoin within the session timeout of " + session
	case ClueRecentlyAlive:
		clue = "it was alive " + elapsed + " earlier, and the session timeout is " + session
	case ClueSilentForSession:
		clue = "it was last seen " + elapsed + " earlier, and the session timeout is " + session
	case ClueSilentForLonger:
		clue = "it was last seen " + elapsed + " earlier, so the session timeout of " + session + " may have expired"
	case ClueCoordinatorMoved:
		clue = "the coordinator moved " + elapsed + " earlier, which restarted the session timeout of " + session
	}
	return "Kafka does not record whether member " + humanize.Name(d.MemberID) + " left or timed out; " + clue
}
