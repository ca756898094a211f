package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file explains episodes. Every result reads well after "payments rebalanced because", and is kept short. The
// parameter who is a formatted member name.

// These are short forms of rebalance causes whose full description does not fit in a headline.
const (
	BriefRebalanceRequested = "a member requested a rebalance"
	BriefHandover           = "the previous generation left a cooperative rebalance unfinished"
	BriefDelayedTasks       = "Kafka Connect reassigned the tasks that had been waiting for a departed worker"
	BriefLateTopics         = "the group leader discovered newly subscribed topics"
	BriefWritesFailed       = "members dropped out while the coordinator failed to write to __consumer_offsets"
)

// MemberWasStopped names the explanations for a member that closed its consumer, which look the same from the brokers.
// An application also closes its consumer when it fails, so they are only examples.
func MemberWasStopped(who string) string {
	return who + " left the group, for example in a redeployment or after an error"
}

// ThreadsReplaced returns a message stating how often Kafka Streams replaced a thread.
func ThreadsReplaced(times int) string {
	return "Kafka Streams replaced " + humanize.Count(times, "stream thread") + " without a process restart"
}

// BriefStreamsUpgraded is like StreamsUpgraded, but omits the protocol versions.
func BriefStreamsUpgraded(who string) string {
	return who + " switched Kafka Streams protocol versions during an application upgrade"
}

// BriefWorkerLeft returns a message stating that a Kafka Connect worker left the group and that its tasks were not
// reassigned immediately.
func BriefWorkerLeft(who string) string {
	return MemberLeftOrTimedOut(who) + ", and its tasks were held for its return (scheduled.rebalance.max.delay.ms)"
}

// JoinedAndLeft names the members that joined and left in one rebalance.
func JoinedAndLeft(joined, left []GroupMember) string {
	names := MembersInBrief(append(joined[:len(joined):len(joined)], left...)...)
	arrivals := MemberJoined(namesOrCount(names[:len(joined)]))
	departures := MemberLeftOrTimedOut(namesOrCount(names[len(joined):]))
	switch {
	case len(left) == 0:
		return arrivals
	case len(joined) == 0:
		return departures
	}
	return arrivals + ", and " + departures
}

// Took states the duration of a rebalance, which is a lower bound if partial is set.
func Took(ms int64, partial bool) string {
	if partial {
		return "took at least " + humanize.Millis(ms)
	}
	return "took " + humanize.Millis(ms)
}

// BlockedJoin names the members that joined a classic group, if any, and the member that was removed because it did not
// rejoin within its rebalance timeout.
func BlockedJoin(joined []GroupMember, blocker GroupMember, timeoutMs int32) string {
	text := MemberInBrief(blocker) + " blocked the rebalance until it was removed after its rebalance timeout (" +
		humanize.Millis(timeoutMs) + ")"
	if len(joined) == 0 {
		return text
	}
	return JoinedAndLeft(joined, nil) + ", and " + text
}

// AbsenceReasons holds the possible reasons for a member's absence from its group. Any number of them may be set.
type AbsenceReasons struct {
	Held      bool // it did not revoke its partitions within Limit; excludes the other reasons
	Restarted bool
	Slow      bool // it did not poll within Limit
	Silent    bool // its heartbeats did not arrive within SessionMs, which is 0 if unknown
	Late      bool // it did not rejoin within Limit, and its client has no poll interval that equals Limit
	Limit     PollLimit
	// CoordinatorChange is the clause that describes the coordinator change after which the member timed out, if any. It
	// excludes the other reasons.
	CoordinatorChange string
	SessionMs         int32
	// AnyClient is set if the client may be one that has no max.poll.interval.ms.
	AnyClient bool
	// Various is set if the reasons are for several members, and no single timeout applies to all of them. It excludes
	// the other reasons, except Restarted.
	Various bool
}

// Or returns the reasons that cover both members' absences.
func (r AbsenceReasons) Or(other AbsenceReasons) AbsenceReasons {
	sameTimeouts := r.Limit.Ms == other.Limit.Ms && r.SessionMs == other.SessionMs
	sameExclusiveReason := r.Held == other.Held && r.CoordinatorChange == other.CoordinatorChange
	r.Various = r.Various || other.Various || !sameExclusiveReason || !sameTimeouts && r.CoordinatorChange == ""
	r.Restarted, r.Slow = r.Restarted || other.Restarted, r.Slow || other.Slow
	r.Silent, r.Late = r.Silent || other.Silent, r.Late || other.Late
	r.AnyClient = r.AnyClient || other.AnyClient
	return r
}

// MayHaveRun reports whether any reason other than a restart is possible.
func (r AbsenceReasons) MayHaveRun() bool {
	return r.Held || r.Slow || r.Silent || r.Late || r.CoordinatorChange != ""
}

// predicate formats the reasons as alternatives, in a phrase that follows the subject of a sentence. possessive is
// "its" or "their".
func (r AbsenceReasons) predicate(possessive string) string {
	if r.Various && r.Restarted {
		return "restarted or timed out"
	}
	if r.Various {
		return "timed out"
	}
	if r.Held {
		return "did not revoke " + possessive + " partitions within " + r.Limit.String()
	}
	if r.CoordinatorChange != "" {
		return "timed out when " + r.CoordinatorChange
	}
	var reasons []string
	if r.Restarted {
		reasons = append(reasons, "restarted")
	}
	if r.Late {
		reasons = append(reasons, "did not rejoin within "+r.Limit.String())
	}
	if r.Slow && !r.Limit.IsPollInterval {
		reasons = append(reasons, "exceeded "+r.Limit.Setting)
	} else if r.Slow && r.AnyClient {
		reasons = append(reasons, "exceeded max.poll.interval.ms ("+humanize.Millis(r.Limit.Ms)+" in Java and librdkafka)")
	} else if r.Slow {
		reasons = append(reasons, "exceeded "+r.Limit.String())
	}
	if r.Silent && r.SessionMs > 0 {
		reasons = append(reasons, "missed heartbeats for the session timeout ("+humanize.Millis(r.SessionMs)+")")
	} else if r.Silent {
		reasons = append(reasons, "missed heartbeats")
	}
	return humanize.Or(reasons)
}

// Absence describes a member that left its group and rejoined at least once.
type Absence struct {
	Returns   int
	LongestMs int64
	// ExpiredSessionMs is the session timeout if its expiry best explains the last departure, and 0 otherwise.
	ExpiredSessionMs int64
	Gone             bool // it left again and has not returned
	Replaced         bool // each time, a member at another address took its place
	// KeptRunning is set if it kept its member ID, and MayHaveStalled if it may have kept running while its session expired.
	KeptRunning, MayHaveStalled bool
	Reasons                     AbsenceReasons // the zero value if the absences had different reasons
}

// WaitedForPredecessor reports whether a new consumer joined, and the group then waited for the old one to time out.
func (a Absence) WaitedForPredecessor() bool {
	isNewConsumer := a.Replaced || a.Reasons.Restarted && !a.MayHaveStalled
	return !a.Gone && a.Returns == 1 && a.LongestMs == 0 && a.ExpiredSessionMs > 0 && isNewConsumer
}

// MemberWasAbsent returns a message stating that a member left its group and rejoined, for a series of rebalances that
// involves no other member. The who argument is the member's formatted name.
func MemberWasAbsent(who string, a Absence) string {
	if a.Gone {
		return fmt.Sprintf("%s left %d times and has not returned", who, a.Returns+1)
	}
	absence := "was out of the group for " + humanize.Millis(a.LongestMs)
	switch {
	case a.Replaced && a.Returns > 1:
		return fmt.Sprintf("a member was replaced %d times, most recently by %s", a.Returns, who)
	case a.Replaced && a.WaitedForPredecessor():
		return who + " replaced a member at another address, whose session timeout (" + humanize.Millis(a.ExpiredSessionMs) +
			") the group waited for"
	case a.Replaced:
		return who + " replaced a member at another address"
	// A member that came back within one generation has no measured absence.
	case a.WaitedForPredecessor():
		return who + " restarted without leaving the group, which waited for the old member's session timeout (" +
			humanize.Millis(a.ExpiredSessionMs) + ")"
	case a.LongestMs == 0 && a.Returns > 1:
		absence = fmt.Sprintf("rejoined %d times", a.Returns)
	case a.LongestMs == 0:
		absence = "rejoined"
	case a.Returns > 1:
		absence = fmt.Sprintf("was out of the group %d times (for up to %s)", a.Returns, humanize.Millis(a.LongestMs))
	}
	switch r := a.Reasons; {
	case r.CoordinatorChange != "":
		return who + " " + absence + " after it " + r.predicate("its")
	case !r.MayHaveRun() && r.Restarted:
		return who + " restarted and " + absence
	case !r.MayHaveRun():
		return who + " " + absence
	case r.Held || !a.KeptRunning:
		return who + " " + absence + " after it " + r.predicate("its")
	}
	return who + " kept running but " + absence + " after it " + a.Reasons.predicate("its")
}

// AdviseLeavingOnShutdown is the advice for a member whose successor had to wait for its session timeout.
const AdviseLeavingOnShutdown = "Close each consumer when the application shuts down, so that it leaves the group. Its " +
	"successor then does not have to wait for the session timeout."

// MembersWereAbsent returns a clause that lists the possible reasons why several members left and rejoined. It does not
// count the members, because the headline does that.
func MembersWereAbsent(r AbsenceReasons) string { return "they " + r.predicate("their") }

// SlowToRevoke returns cause followed by a note that a member took ms milliseconds to revoke its partitions after it was
// asked to. The who argument is that member's formatted name.
func SlowToRevoke(cause, who string, ms int64) string {
	return cause + ", and " + who + " took " + humanize.Millis(ms) + " to revoke its partitions"
}

// TopologyBroken returns a message stating that a Kafka Streams application shut down. cause is the change to its
// topics, or empty if that is unknown.
func TopologyBroken(cause string) string {
	if cause == "" {
		return TopologyChecked(-1) + ", and the application shut down"
	}
	return cause + ", which invalidated the topology and shut down the application"
}
