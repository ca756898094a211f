package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

// This file says what an application's log reports if no cluster can be queried. It names no cause, because only the brokers show
// whether the group has a problem at all.

// LogReading is the most telling thing that an application's log or thread dump reports.
type LogReading struct {
	// Event is the number of the event that the reading rests on, counted from 1. It is 0 if no event is telling.
	Event int
	// Reported is a noun phrase for it.
	Reported string
	// Lasts is set if the log ends in that state. Next is empty otherwise.
	Lasts bool
	Next  string
}

// logSign is something that a log can report.
type logSign struct {
	kinds []clientfacts.Kind
	// only, if not nil, narrows the events of those kinds.
	only func(*clientfacts.Event) bool
	// reported is a noun phrase. next is the next step if adviseOnClientError has none.
	reported, next string
}

func kinds(all ...clientfacts.Kind) []clientfacts.Kind { return all }

// minRetries is the number of failures at one offset that show that the application retries the message.
const minRetries = 3

func isAtOneOffset(e *clientfacts.Event) bool {
	return e.Offset >= 0 && (e.Count >= minRetries || e.IsCrash)
}

func isRetry(e *clientfacts.Event) bool { return e.Repeats && isAtOneOffset(e) }

func isCrash(e *clientfacts.Event) bool { return e.IsCrash }

func isRecurring(e *clientfacts.Event) bool { return e.Repeats }

func isCertain(e *clientfacts.Event) bool { return e.IsFinal }

func isDeadlocked(e *clientfacts.Event) bool { return e.IsDeadlocked }

var (
	decodingErrors = kinds(clientfacts.DeserializerFailed, clientfacts.Undecodable)
	otherErrors    = kinds(clientfacts.ClientError, clientfacts.Failed, clientfacts.DependencyFailed)
	threadsInCalls = kinds(clientfacts.Blocked, clientfacts.Busy)
)

const checkRelevance = "Check whether those entries concern the processing of messages."

// logSigns is ordered so that a cause precedes its effects.
var logSigns = []logSign{
	{kinds: threadsInCalls, only: isDeadlocked, reported: "a deadlock", next: resolveDeadlock},
	{kinds: kinds(clientfacts.TLSRequired), reported: "a plaintext connection to a port that expects TLS"},
	{kinds: kinds(clientfacts.TLSFailed), reported: "a failed TLS handshake with a broker"},
	{kinds: kinds(clientfacts.AuthenticationFailed), reported: "a failed SASL authentication"},
	{kinds: kinds(clientfacts.UnsupportedProtocol), reported: "a group protocol that the cluster does not support"},
	{kinds: kinds(clientfacts.UnsupportedVersion), reported: "a request version that is not supported"},
	{kinds: kinds(clientfacts.NotKafka), reported: "a port that responds in another protocol than Kafka's"},
	{kinds: kinds(clientfacts.ReceiveOutOfMemory), reported: "a client that runs out of memory while it reads a response"},
	{kinds: kinds(clientfacts.MissingCodec), reported: "a missing compression codec", next: "Install the codec in the client."},
	{kinds: kinds(clientfacts.TooLarge), reported: "a response or a batch that is larger than the client accepts"},
	{kinds: kinds(clientfacts.Corrupt), reported: "a corrupt batch", next: "Ask the cluster's operators to check the leader's log segment."},
	{kinds: kinds(clientfacts.Denied), reported: "denied access"},
	{kinds: kinds(clientfacts.JoinRefused), reported: "a refused join"},
	{kinds: kinds(clientfacts.CommitRejected), reported: "a rejected offset commit"},
	{kinds: kinds(clientfacts.OutOfRange), reported: "a missing or out-of-range offset",
		next: "Check auto.offset.reset. With earliest, the consumer reads the oldest remaining messages, and with latest, it skips them."},
	{kinds: kinds(clientfacts.DependencyFailed), only: isAtOneOffset, reported: "a failed call to another system",
		next: "Check the system that the error names."},
	{kinds: decodingErrors, only: isAtOneOffset, reported: "a decoding error", next: checkNextMessages},
	{kinds: kinds(clientfacts.Failed), only: isAtOneOffset, reported: "an error", next: fixOrRollBack},
	{kinds: kinds(clientfacts.DeserializerFailed), reported: "a decoding error", next: checkNextMessages},
	{kinds: kinds(clientfacts.Undecodable), only: isCrash, reported: "an uncaught decoding error", next: checkNextMessages},
	{kinds: kinds(clientfacts.DependencyFailed), only: isCrash, reported: "an uncaught error from a failed call",
		next: "Check the system that the error names, which may be a broker."},
	{kinds: otherErrors, only: isCrash, reported: "an uncaught error", next: fixOrRollBack},
	{kinds: kinds(clientfacts.Seek), only: isRetry, reported: "repeated seeks", next: fixRetriedError},
	{kinds: kinds(clientfacts.Blocked), only: isRecurring, reported: "a consumer's thread that stays in one call", next: limitBlockedCall},
	{kinds: kinds(clientfacts.PollTimeout), reported: "an exceeded poll interval"},
	{kinds: kinds(clientfacts.Unreachable), reported: "failed connections to a broker"},
	{kinds: kinds(clientfacts.Throttled), reported: "throttling by the brokers", next: "Ask the cluster's operators about the client's quota."},
	{kinds: kinds(clientfacts.UnknownTopic), reported: "an unknown topic or partition", next: "Check the topic's name and the bootstrap servers."},
	{kinds: kinds(clientfacts.CoordinatorUnavailable), only: isRecurring, reported: "an unavailable group coordinator",
		next: "Test the connection from the application's host, and ask the cluster's operators about the coordinator."},
	{kinds: kinds(clientfacts.Evicted), reported: "a member's removal from its group",
		next: "Check whether the process was blocked, for example by a slow handler, garbage collection or the network."},
	{kinds: kinds(clientfacts.Paused), only: isCertain, reported: "a pause without a later resume"},
	{kinds: kinds(clientfacts.Restoring), only: isRecurring, reported: "a state restoration",
		next: "Compare the position with the end in those entries."},
	{kinds: kinds(clientfacts.Gone), only: isCertain, reported: "a process without a consumer's thread", next: findConsumersEnd},
	{kinds: kinds(clientfacts.Undecodable), only: isRecurring, reported: "a repeating decoding error", next: checkRelevance},
	{kinds: otherErrors, only: isRecurring, reported: "a repeating error or warning", next: checkRelevance},
	{kinds: kinds(clientfacts.Blocked), reported: "a consumer's thread in a call", next: takeAnotherDump},
}

// ReadLogAlone returns the most telling reading that lasts until the end of the log, or else an earlier error of the Kafka client.
func ReadLogAlone(logged *clientfacts.Facts) LogReading {
	var earlier LogReading
	for _, sign := range logSigns {
		for i := range logged.Events {
			e := &logged.Events[i]
			if !slices.Contains(sign.kinds, e.Kind) || sign.only != nil && !sign.only(e) {
				continue
			}
			reading := LogReading{Event: i + 1, Reported: sign.reported + describeLoggedDetail(e)}
			if !hasEnded(e) || e.IsDeadlocked {
				reading.Lasts, reading.Next = true, sign.advise(e, logged)
				return reading
			}
			earlier = cmp.Or(earlier, reading)
		}
	}
	return earlier
}

func (s *logSign) advise(e *clientfacts.Event, logged *clientfacts.Facts) string {
	switch {
	case e.Kind == clientfacts.PollTimeout:
		return adviseOnPollSettings(logged, logged.Library) + " If the handler may be blocked, take a thread dump."
	case e.Kind == clientfacts.Unreachable && logged.Library&(clients.Java|clients.Librdkafka) == 0:
		return adviseOnClientError(e, 0) + " " + checkClientVersion
	case e.SparesProcess && s.next == fixOrRollBack:
		return "Fix that error, and then restart the consumer."
	}
	return cmp.Or(s.next, adviseOnClientError(e, logged.Library))
}

// describeLoggedDetail returns the offset or the error code of an event, so that it can follow a noun phrase.
func describeLoggedDetail(e *clientfacts.Event) string {
	switch {
	case isAtOneOffset(e) && e.Topic != "":
		return fmt.Sprintf(" at offset %d of %s", e.Offset, humanize.Partition(e.Topic, e.Partition))
	case isAtOneOffset(e):
		return " at one offset"
	case e.Kind == clientfacts.Denied:
		return " to " + deniedResource(e)
	case e.Kind == clientfacts.JoinRefused, e.Kind == clientfacts.CommitRejected:
		return clientEvent{Event: e}.errorName()
	}
	return ""
}
