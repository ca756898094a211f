package rules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/facts/clients"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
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

// library returns the libraries that the members may use. The log is the better witness, but does not know the framework.
func (q *inquiry) library() clients.Set {
	found := q.Clients(q.Members...).Identify()
	if logged := q.clientFacts().Library; logged != 0 {
		return logged | found.Narrow(logged).Framework()
	}
	return found
}

var denialReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	resource := map[bool]string{true: "the group", false: "a topic"}[e.Code == kerr.GroupAuthorizationFailed.Code]
	if e.named != nil {
		resource = "topic " + humanize.Name(e.named.Topic)
	}
	if q.ask(accessLost).is == isTrue { // that cause says which ACL it is
		return fact{}
	}
	return q.proven(e, "the brokers deny its client access to "+resource).
		fixedBy("Allow the application's principal to read " + resource + ". Then restart the members that have stopped.")
}, clientfacts.Denied)

// denialConfirmed links a logged denial to the ACL change that caused it. It proves nothing by itself.
var denialConfirmed = whenStanding(func(q *inquiry, e clientEvent) (f fact) {
	if q.doubtAbout(e) == "" {
		f.clientEvent = e.number
	}
	return f
}, clientfacts.Denied)

var handshakeFailureReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	switch e.Kind {
	case clientfacts.TLSRequired:
		return q.reported(e, "its client connects in plaintext to a port that expects TLS").at(rootcause.UnknownPlace).
			fixedBy("Enable TLS in the client, or correct the port in its bootstrap servers or in advertised.listeners.")
	case clientfacts.TLSFailed:
		// The brokers' certificate may have expired, which leaves no record.
		return q.reported(e, "its client's TLS handshake with the brokers fails").at(rootcause.UnknownPlace).
			fixedBy("Check that the client's security protocol matches the listener, and that the listener's certificate is valid and trusted.")
	}
	return q.reported(e, "its client fails SASL authentication").fixedBy("Check the client's credentials and its SASL mechanism.")
}, clientfacts.TLSFailed, clientfacts.TLSRequired, clientfacts.AuthenticationFailed)

var connectionFailureReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	// A failed handshake ends the connection too, and a client keeps trying a broker that is down, even if it does not need it.
	if q.ask(handshakeFailureReported).clientEvent != 0 {
		return fact{}
	}
	if wrongPort, found := q.standing(clientfacts.NotKafka); found {
		return q.reported(wrongPort, "its client connects to a port that responds in another protocol than Kafka's").
			at(rootcause.UnknownPlace).fixedBy("Check the client's bootstrap servers, advertised.listeners, and any proxy in between.")
	}
	for b := range q.surroundings.image.Cluster().Brokers() {
		if b.Fenced {
			return fact{}
		}
	}
	return q.reported(e, "its client cannot connect to a broker").
		fixedBy("Test the connection from the application's host. Check DNS, firewalls, advertised.listeners and the security protocol.")
}, clientfacts.Unreachable, clientfacts.NotKafka)

var throttlingReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.reported(e, "the brokers throttle its client")
}, clientfacts.Throttled)

var coordinatorErrorsReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	// A client that loses its connection logs the same.
	if q.ask(connectionFailureReported).clientEvent != 0 || q.ask(handshakeFailureReported).clientEvent != 0 || q.doubtAbout(e) != "" {
		return fact{}
	}
	return hinted("The client keeps losing its coordinator.")
}, clientfacts.CoordinatorUnavailable)

var corruptionReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.proven(e, "its client gets a corrupt batch"+e.in()).fixedBy(adviseOnCorruption)
}, clientfacts.Corrupt)

var missingCodecReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.proven(e, "its client cannot decompress a batch"+e.in()).leading().aboutData()
}, clientfacts.MissingCodec)

var oversizedBatchReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.proven(e, "a response or a batch is larger than its client accepts").leading().aboutData().
		fixedBy("Raise the client's limit for that size, and check that it has enough memory.")
}, clientfacts.TooLarge)

var outOfRangeReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	if _, hasReset := q.standing(clientfacts.OffsetReset); hasReset && e.named == nil {
		return fact{}
	}
	return q.proven(e, "its client has no valid offset"+e.in()+", and does not reset it").leading()
}, clientfacts.OutOfRange)

var commitRejectionReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	return q.proven(e, "the coordinator rejects its commits"+e.errorName()).leading().
		fixedBy("Commit less metadata with each offset, or raise offset.metadata.max.bytes on the brokers. A restart repeats the messages " +
			"since the last commit.")
}, clientfacts.CommitRejected)

var refusalReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	fix := "Compare the client's group.protocol and assignor with the members' settings, and with the assignors that the brokers offer."
	switch e.Code {
	case kerr.InvalidSessionTimeout.Code:
		setting := "the client's session timeout"
		if q.library().Name() != "" {
			setting = q.library().Describe(clients.SessionTimeout)
		}
		fix = "Set " + setting + " between the brokers' group.min.session.timeout.ms and group.max.session.timeout.ms."
	case kerr.GroupMaxSizeReached.Code:
		fix = "Run fewer members, or raise the brokers' limit for the size of a group."
	case kerr.FencedInstanceID.Code, kerr.UnreleasedInstanceID.Code:
		fix = "Check whether two consumers have the same group.instance.id. A dead member holds its ID until its session expires."
	case kerr.InvalidRegularExpression.Code, kerr.InvalidGroupID.Code:
		fix = "Correct the application's topic pattern or its group ID."
	}
	return q.reported(e, "the coordinator refuses its client"+e.errorName()).leading().fixedBy(fix)
}, clientfacts.JoinRefused)

var latePollsReported = &question{clientLog, func(q *inquiry) fact {
	for _, e := range q.clientEvents(clientfacts.PollTimeout) {
		// The client leaves the group when it logs this.
		isRecorded := e.Since > 0 && slices.ContainsFunc(q.recentDepartures(), func(d departure.Departure) bool {
			return period{e.Last - minGrace, e.Last + minGrace}.has(d.At)
		})
		mayBeRecent := q.isSinceOnset(e) || e.Since == 0 && (e.Repeats || e.IsFinal)
		// A member that was late once, and has come back, does not explain a problem that lasts.
		lasts := e.Count > 1 || e.IsFinal || q.symptom == rebalancing
		if !mayBeRecent || !lasts || len(q.Members) > 0 && q.ask(membersLeft).is == isFalse {
			continue
		}
		limit := "its poll interval"
		if ms := cmp.Or(q.clientFacts().PollIntervalMs, q.lastDeparture().RebalanceTimeout); ms > 0 && q.library().All(clients.SendsPollInterval) {
			limit = "its limit of " + humanize.Millis(ms)
		}
		f := q.reported(e, "the application does not poll within "+limit).fixedBy(q.advisePolls(e))
		f.isProof = isRecorded && f.is == isTrue
		return f
	}
	return fact{}
}}

// advisePolls names the settings in the client's own terms, with the values that it has logged.
func (q *inquiry) advisePolls(e clientEvent) string {
	names, logged := q.library().PollSettings(), q.clientFacts()
	lower, raise := "process fewer messages between two polls", "raise "+cmp.Or(names.Interval, "the poll interval")
	switch {
	case logged.PollRecords == 1:
		lower = "speed up the handler"
	case logged.PollRecords > 1 && names.Records != "":
		lower = fmt.Sprintf("lower %s from %d", names.Records, logged.PollRecords)
	case names.Records != "" && names.RecordsLibrary == "":
		lower = "lower " + names.Records
	}
	if logged.PollIntervalMs > 0 {
		raise += fmt.Sprint(" from ", logged.PollIntervalMs)
	}
	advice := "If processing is only slow, " + lower + ", or " + raise + "."
	if slices.ContainsFunc(q.clientEvents(clientfacts.Blocked, clientfacts.Busy), func(e clientEvent) bool { return e.IsDeadlocked }) {
		return resolveDeadlock
	}
	if e.IsFinal && e.Count == 1 && len(q.clientEvents(clientfacts.Blocked)) == 0 {
		return "Take a thread dump, because the handler may be blocked. " + advice
	}
	return advice
}

var evictionsReported = &question{clientLog, func(q *inquiry) fact {
	isRecent := slices.ContainsFunc(q.clientEvents(clientfacts.Evicted), q.isSinceOnset)
	return hintedIf(isRecent && q.ask(latePollsReported).clientEvent == 0, "The client has logged that it was removed from the group.")
}}

var restorationReported = whenStanding(func(q *inquiry, e clientEvent) fact {
	if !e.Repeats {
		return fact{}
	}
	return q.reported(e, "it is restoring its state stores")
}, clientfacts.Restoring)

var pauseReported = &question{clientLog, func(q *inquiry) fact {
	for _, e := range q.clientEvents(clientfacts.Paused) {
		if e.IsFinal && e.Since > 0 && q.onset.has(e.Last) {
			return q.proven(e, "the application has paused consumption"+e.in()+", and has not resumed it").
				fixedBy("Find out what the application waits for before it resumes, such as a full queue or an open circuit breaker.")
		}
	}
	return q.ask(threadPolls)
}}

var otherGroupReported = &question{clientLog, func(q *inquiry) fact {
	for _, e := range q.clientEvents(clientfacts.OtherGroup) {
		if q.isSinceOnset(e) && len(q.Members) == 0 {
			return q.reported(e, "the application has started with another group ID")
		}
	}
	return fact{}
}}

var seekReported = &question{clientLog, func(q *inquiry) fact {
	moved := q.finding.event
	if moved == nil {
		return fact{}
	}
	e, found := q.movedOffset(moved.Topic, moved.Partition, moved.Last)
	if !found {
		return fact{}
	}
	return q.reported(e, "its client moved the offset itself").fixedBy("Find what seeks or resets the offset in the application, and check " +
		"its auto.offset.reset.")
}}
