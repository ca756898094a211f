package wording

import "github.com/kraftside/kraftside/internal/text/humanize"

// These are the reasons why a cause is not certain although the broker's log covers its rebalance.
const (
	AfterLoggedStart = "the broker's log shows that something else started the rebalance"
	LoggedOnly       = "the broker's log says so, but no record has this member"
	LoggedRejoin     = "the broker's log shows which member rejoined, but not that this was the reason"
)

// SuggestBrokerLog tells the user that the broker's log would answer an open question.
const SuggestBrokerLog = "the broker's log would show why members left, rejoined or were refused: pass it with --broker-log"

// LoggedDeparture is the way in which a member departed, according to the broker's log.
type LoggedDeparture uint8

// These are the values of LoggedDeparture. Zero means that the log says nothing.
const (
	SentLeave LoggedDeparture = iota + 1
	ClosedConsumer
	ExceededPollInterval
	SessionExpired
	MissedJoin
	MissedSync
	MissedRevocation
)

// MemberDeparted returns a message stating how a member left its group.
func MemberDeparted(who string, how LoggedDeparture) string {
	switch how {
	case ClosedConsumer:
		return who + " left normally"
	case ExceededPollInterval:
		return who + " left after exceeding max.poll.interval.ms"
	case SessionExpired:
		return who + " sent no heartbeat within its session timeout"
	case MissedJoin:
		return who + " did not rejoin within the rebalance timeout"
	case MissedSync:
		return who + " did not request its assignment within the rebalance timeout"
	case MissedRevocation:
		return who + " did not revoke its partitions within the rebalance timeout"
	}
	return MemberLeft(who)
}

// MemberRequestedRebalance returns a message stating that a member rejoined its classic group, with its reason if it sent one.
func MemberRequestedRebalance(who, reason string) string {
	if reason == "" {
		return who + " requested a rebalance"
	}
	return who + " requested a rebalance, with the reason " + humanize.Name(reason)
}
