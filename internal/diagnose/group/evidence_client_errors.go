package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/twmb/franz-go/pkg/kerr"
	"slices"
)

// This file answers what the Kafka client itself has reported in the application's log.

// in returns " in PARTITION" if the event names one.
func (e clientEvent) in() string {
	if e.named == nil {
		return ""
	}
	return " in " + humanize.Partition(e.named.Topic, e.named.Number)
}

// errorName returns " (NAME)" if the event has an error code.
func (e clientEvent) errorName() string {
	if known := kerr.TypedErrorForCode(e.Code); known != nil && known.Code == e.Code {
		return " (" + known.Message + ")"
	}
	return ""
}

// library returns the libraries that the members may use. The log is the better observer, but does not know the framework.
func (q *inquiry) library() clients.Set {
	found := q.Clients(q.Members...).Identify()
	if logged := q.clientFacts().Library; logged != 0 {
		return logged | found.Narrow(logged).Framework()
	}
	return found
}

var denialReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	resource := deniedResource(e.Event)
	if e.named != nil {
		resource = "topic " + humanize.Name(e.named.Topic)
	}
	if q.Ask(accessLost).Is == infer.True { // that cause says which ACL it is
		return fact{}
	}
	return q.proven(e, "the brokers deny its client access to "+resource).FixedBy(adviseOnDenial(resource))
}, clientfacts.Denied)

// denialConfirmed links a logged denial to the ACL change that caused it. It proves nothing by itself.
var denialConfirmed = whenStanding(func(q *inquiry, e clientEvent) (f fact) {
	if q.doubtAbout(e) == "" {
		f.ClientEvent = e.number
	}
	return f
}, clientfacts.Denied)

var handshakeFailureReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	fix := adviseOnClientError(e.Event, 0)
	switch e.Kind {
	case clientfacts.TLSRequired:
		return q.reported(e, "its client connects in plaintext to a port that expects TLS").At(rootcause.UnknownPlace).FixedBy(fix)
	case clientfacts.TLSFailed:
		// The brokers' certificate may have expired, which leaves no record.
		return q.reported(e, "its client's TLS handshake with the brokers fails").At(rootcause.UnknownPlace).FixedBy(fix)
	}
	return q.reported(e, "its client fails SASL authentication").FixedBy(fix)
}, clientfacts.TLSFailed, clientfacts.TLSRequired, clientfacts.AuthenticationFailed)

var connectionFailureReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	// A failed handshake ends the connection too, and a client keeps trying a broker that is down, even if it does not need it.
	// A broker also closes the connection after a request of an unsupported version.
	if q.Ask(handshakeFailureReported).ClientEvent != 0 || q.Ask(unsupportedVersionReported).ClientEvent != 0 {
		return fact{}
	}
	if wrongPort, found := q.standing(clientfacts.NotKafka); found {
		return q.reported(wrongPort, "its client connects to a port that responds in another protocol than Kafka's").
			At(rootcause.UnknownPlace).FixedBy(adviseOnClientError(wrongPort.Event, 0))
	}
	for b := range q.Image.Cluster().Brokers() {
		if b.Fenced {
			return fact{}
		}
	}
	fix := adviseOnClientError(e.Event, 0)
	// The Java client and librdkafka do not send a version that the broker does not offer.
	if len(q.Members) > 0 && q.library().Libraries()&^(clients.Java|clients.Librdkafka) != 0 {
		fix += " " + checkClientVersion
	}
	return q.reported(e, "its client cannot connect to a broker").FixedBy(fix)
}, clientfacts.Unreachable, clientfacts.NotKafka)

// A client with a limit on its retries stops for as long as its process lives.
var gaveUpInOutage = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	// KafkaJS reports a handler's error as its own too.
	if _, handlerFails := q.standing(applicationErrors...); handlerFails {
		return fact{}
	}
	for _, e := range q.clientEvents(clientfacts.ClientError, clientfacts.Unreachable, clientfacts.CoordinatorUnavailable) {
		if !e.SparesProcess || !e.IsFinal || e.Since == 0 {
			continue
		}
		for _, stop := range q.restartsAtOnset(brokerStopping...) {
			// The controller fences a crashed broker only after its clients have noticed.
			if (period{From: stop.At - engine.LateCommitLimit, Until: stop.At + longestRetries}).Has(e.Last) {
				return q.reported(e, fmt.Sprintf("its client gave up when broker %d went down", stop.Broker)).Leading().At(inApplication).
					FixedBy("Restart the consumer, whose process may still be running. Then make it retry for longer, or restart by itself.")
			}
		}
	}
	return fact{}
})

// longestRetries is how long a client retries by default before it gives up, as with Java's default.api.timeout.ms and KafkaJS's
// nested retries, with a margin.
const longestRetries = 2 * minute

var throttlingReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.reported(e, "the brokers throttle its client")
}, clientfacts.Throttled)

var coordinatorErrorsReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	// A client that loses its connection logs the same.
	if q.Ask(connectionFailureReported).ClientEvent != 0 || q.Ask(handshakeFailureReported).ClientEvent != 0 || q.doubtAbout(e) != "" {
		return fact{}
	}
	return infer.Hinted("The client keeps losing its coordinator.")
}, clientfacts.CoordinatorUnavailable)

var corruptionReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.proven(e, "its client gets a corrupt batch"+e.in()).FixedBy(adviseOnCorruption)
}, clientfacts.Corrupt)

var missingCodecReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.proven(e, "its client cannot decompress a batch"+e.in()).Leading().AboutData()
}, clientfacts.MissingCodec)

var oversizedBatchReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.proven(e, "a response or a batch is larger than its client accepts").Leading().AboutData().
		FixedBy(adviseOnClientError(e.Event, 0))
}, clientfacts.TooLarge)

var outOfRangeReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	if _, hasReset := q.standing(clientfacts.OffsetReset); hasReset && e.named == nil {
		return fact{}
	}
	return q.proven(e, "its client has no valid offset"+e.in()+", and does not reset it").Leading().FixedBy(q.adviseOnInvalidOffset())
}, clientfacts.OutOfRange)

var commitRejectionReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.proven(e, "the coordinator rejects its commits"+e.errorName()).Leading().FixedBy(adviseOnClientError(e.Event, 0))
}, clientfacts.CommitRejected)

var refusalReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.reported(e, "the coordinator refuses its client"+e.errorName()).Leading().FixedBy(adviseOnClientError(e.Event, q.library()))
}, clientfacts.JoinRefused)

// Either side may be the one that has changed, and no record shows the client's version.
var unsupportedVersionReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	clause := "its client and the brokers have no version of a request in common"
	if e.Kind == clientfacts.UnsupportedProtocol {
		clause = "the cluster does not support its client's group protocol"
	}
	return q.reported(e, clause).Leading().At(rootcause.UnknownPlace).FixedBy(adviseOnClientError(e.Event, 0))
}, clientfacts.UnsupportedProtocol, clientfacts.UnsupportedVersion)

var latePollsReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	for _, e := range q.clientEvents(clientfacts.PollTimeout) {
		// The client leaves the group when it logs this.
		isRecorded := e.Since > 0 && slices.ContainsFunc(q.recentDepartures(), func(d departure.Departure) bool {
			return period{From: e.Last - engine.MinGrace, Until: e.Last + engine.MinGrace}.Has(d.At)
		})
		mayBeRecent := q.isSinceOnset(e) || e.Since == 0 && (e.Repeats || e.IsFinal)
		// A member that was late once, and has come back, does not explain a problem that lasts.
		lasts := e.Count > 1 || e.IsFinal || q.Symptom == rebalancing
		if !mayBeRecent || !lasts || len(q.Members) > 0 && q.Ask(membersLeft).Is == infer.False {
			continue
		}
		limit := "its poll interval"
		if ms := cmp.Or(q.clientFacts().PollIntervalMs, q.lastDeparture().RebalanceTimeout); ms > 0 && q.library().All(clients.SendsPollInterval) {
			limit = "its limit of " + humanize.Millis(ms)
		}
		f := q.reported(e, "the application does not poll within "+limit).FixedBy(q.advisePolls(e))
		f.IsProof = isRecorded && f.Is == infer.True
		return f
	}
	return fact{}
})

func (q *inquiry) advisePolls(e clientEvent) string {
	advice := adviseOnPollSettings(q.clientFacts(), q.library())
	if slices.ContainsFunc(q.clientEvents(clientfacts.Blocked, clientfacts.Busy), func(e clientEvent) bool { return e.IsDeadlocked }) {
		return resolveDeadlock
	}
	if e.IsFinal && e.Count == 1 && len(q.clientEvents(clientfacts.Blocked)) == 0 {
		return "Take a thread dump, because the handler may be blocked. " + advice
	}
	return advice
}

var evictionsReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	isRecent := slices.ContainsFunc(q.clientEvents(clientfacts.Evicted), q.isSinceOnset)
	return infer.HintedIf(isRecent && q.Ask(latePollsReported).ClientEvent == 0, "The client has logged that it was removed from the group.")
})

var restorationReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	if !e.Repeats {
		return fact{}
	}
	return q.reported(e, "it is restoring its state stores")
}, clientfacts.Restoring)

var pauseReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	for _, e := range q.clientEvents(clientfacts.Paused) {
		if e.IsFinal && e.Since > 0 && q.Onset.Has(e.Last) {
			return q.proven(e, "the application has paused consumption"+e.in()+", and has not resumed it").
				FixedBy(adviseOnClientError(e.Event, 0))
		}
	}
	return q.Ask(threadPolls)
})

var otherGroupReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	for _, e := range q.clientEvents(clientfacts.OtherGroup) {
		if q.isSinceOnset(e) && len(q.Members) == 0 {
			return q.reported(e, "the application has started with another group ID")
		}
	}
	return fact{}
})

var seekReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	moved := q.Finding.OffsetEvent
	if moved == nil {
		return fact{}
	}
	e, found := q.movedOffset(moved.Topic, moved.Partition, moved.Last)
	if !found {
		return fact{}
	}
	return q.reported(e, "its client moved the offset itself").FixedBy("Find what seeks or resets the offset in the application, and check " +
		"its auto.offset.reset.")
})
