package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

// This file answers what the application's own errors and threads say. Such an error is a cause only if it names what is stalled, or
// ends the consumer, because an application logs many errors that have nothing to do with Kafka.

var applicationErrors = []clientfacts.Kind{clientfacts.Failed, clientfacts.Undecodable, clientfacts.DependencyFailed}

// handlerErrors is ordered by precedence, because a handler may log a failed call and then its own error.
var handlerErrors = []clientfacts.Kind{clientfacts.DependencyFailed, clientfacts.Failed}

// failureAtOffset returns the first event of some kinds that names an offset at which the group is held up. A later offset than the
// committed one counts only if it recurs, because the application may have skipped that message.
func (q *inquiry) failureAtOffset(kinds ...clientfacts.Kind) (_ clientEvent, found bool) {
	for _, e := range q.clientEvents(kinds...) {
		if e.named == nil || e.Offset < max(e.named.Committed, 0) {
			continue
		}
		if e.Since > 0 && !q.isSinceOnset(e) && !q.IsOnsetRough {
			continue
		}
		endsConsumer := e.IsCrash || e.Kind == clientfacts.DeserializerFailed && q.Symptom == cannotJoin
		isFinal := e.Kind != clientfacts.Seek && e.IsFinal && (e.Offset == e.named.Committed || endsConsumer)
		recurs := e.Repeats && (e.Count > 2 || e.Kind != clientfacts.Seek)
		if isFinal || recurs {
			return e, true
		}
	}
	return clientEvent{}, false
}

func (e clientEvent) position() string {
	return fmt.Sprintf("offset %d of %s", e.Offset, humanize.Partition(e.named.Topic, e.named.Number))
}

// heldUpBy returns the affected partitions that a failure in one of them can explain, because they have the same owner.
func (q *inquiry) heldUpBy(e clientEvent) []partition {
	return where(q.affected, func(p partition) bool { return e.named.owner == nil || p.owner == nil || p.owner == e.named.owner })
}

// describeFailure returns what has failed according to an error of the application, and the fix.
func (e clientEvent) describeFailure() (actor, fix string) {
	switch {
	case e.Kind != clientfacts.DependencyFailed:
		return "the application", fixOrRollBack
	case e.Dependency == clientfacts.SchemaRegistry:
		return "a call to the schema registry", "Check the schema registry, its certificate, and the application's credentials for it."
	case e.Dependency == clientfacts.HTTPService:
		return "a call to an HTTP service", "Check the service that the application calls there."
	}
	return "a call to another system", "Check the system that the error names."
}

var handlerFailureReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	if q.Ask(badRecordReported).ClientEvent != 0 {
		return fact{}
	}
	if f := q.Ask(threadIsBlocked); f.Is == infer.True && f.IsRoot { // a deadlocked thread no longer retries anything
		return f
	}
	if f := q.Ask(decodingFailureReported); f.ClientEvent != 0 {
		return f
	}
	for _, kind := range handlerErrors {
		if e, found := q.failureAtOffset(kind); found {
			actor, fix := e.describeFailure()
			return q.proven(e, actor+" fails at "+e.position()).In(partitionsOf(q.heldUpBy(e))).Leading().FixedBy(fix)
		}
	}
	if e, found := q.failureAtOffset(clientfacts.Seek); found {
		return q.reported(e, "the application keeps seeking back to "+e.position()+" to retry it").In(partitionsOf(q.heldUpBy(e))).
			Leading().OnlyEffect().FixedBy(fixRetriedError)
	}
	_, lacksCoordinator := q.standing(clientfacts.CoordinatorUnavailable)
	for _, kind := range handlerErrors {
		e, found := q.standing(kind)
		isInPartition := found && e.named != nil && e.Offset < 0
		// An application also logs the errors that its client returns, in its own words.
		if isInPartition && e.Repeats && !q.clientFails() && !lacksCoordinator {
			actor, fix := e.describeFailure()
			return q.reported(e, actor+" keeps failing"+e.in()).In(partitionsOf(q.heldUpBy(e))).Leading().FixedBy(fix)
		}
	}
	if f := q.Ask(threadIsBlocked); f.Is == infer.True || f.IsHint {
		return f
	}
	e, isFailing := q.standing(applicationErrors...)
	// A handler that fails whatever the message would stop the member's other partitions too.
	mayStopHandler := isFailing && e.Repeats && q.doubtAbout(e) == "" && q.Ask(ownerMayBeDown).Is != infer.False
	return infer.HintedIf(mayStopHandler, "The application has been logging the same error since the problem began.").
		CheckedBy("Check whether the logged error comes from the message handler.")
})

var threadIsBlocked = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	all := q.clientEvents(clientfacts.Blocked, clientfacts.Busy)
	if len(all) == 0 {
		return fact{}
	}
	e := all[0]
	switch {
	case e.IsDeadlocked && e.Kind == clientfacts.Blocked:
		return q.reported(e, "a deadlock blocks the consumer's thread").Leading().FixedBy(resolveDeadlock)
	case e.IsDeadlocked:
		return infer.Hinted("A deadlock may block the consumer's thread.").CheckedBy(resolveDeadlock)
	case q.clientFails(): // the thread is then between two attempts
		return fact{}
	}
	if isWorking := q.Ask(ownerMayBeDown).Is == infer.False || q.pollsInTime(); isWorking && (!e.Repeats || e.Kind == clientfacts.Busy) {
		return fact{}
	}
	if e.Kind == clientfacts.Busy {
		return infer.Hinted("The consumer's thread may not be polling.").CheckedBy(takeAnotherDump)
	}
	return q.reported(e, "the consumer's thread is blocked in a call that the application makes").FixedBy(limitBlockedCall)
})

// clientFails reports whether the Kafka client itself keeps failing.
func (q *inquiry) clientFails() bool {
	_, found := q.standing(clientfacts.DeserializerFailed, clientfacts.CommitRejected, clientfacts.Denied, clientfacts.Corrupt,
		clientfacts.OutOfRange, clientfacts.MissingCodec, clientfacts.TooLarge, clientfacts.JoinRefused, clientfacts.TLSFailed,
		clientfacts.TLSRequired, clientfacts.NotKafka, clientfacts.AuthenticationFailed, clientfacts.Unreachable,
		clientfacts.UnsupportedVersion, clientfacts.UnsupportedProtocol)
	return found
}

// pollsInTime reports whether the members have provably polled since the problem began, because they would otherwise have left.
func (q *inquiry) pollsInTime() bool {
	return q.hasSteadyMembers() && q.library().All(clients.SendsPollInterval) && engine.Every(q.affected, func(p partition) bool {
		return p.owner != nil && q.Now-max(q.Onset.Until, q.joinedAt(p.owner.ID)) > int64(p.owner.RebalanceTimeoutMs)+engine.MinGrace
	})
}

var threadPolls = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	onlyPolls := len(q.clientEvents(clientfacts.Polling)) > 0 && len(q.clientEvents(clientfacts.Blocked, clientfacts.Busy)) == 0
	return infer.HintedIf(onlyPolls, "The consumer's thread is polling.")
})

var commitFailureReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	if f := q.Ask(commitRejectionReported); f.ClientEvent != 0 {
		return f
	}
	return q.Ask(threadPolls)
})

// A consumer that falls behind because it fetches too slowly spends its time in poll.
var slowHandlerReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	all := q.clientEvents(clientfacts.Blocked)
	if len(all) == 0 || q.Ask(consumptionFell).Is != infer.True {
		return fact{}
	}
	return q.reported(all[0], "processing has slowed down in a call that the application makes").
		FixedBy("Check the latency of that call, and of the system that it reaches.")
})

var crashReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	// The other kinds, and a position, say why the application crashed.
	if q.Ask(badRecordReported).ClientEvent != 0 || q.Ask(handlerFailureReported).IsProof {
		return fact{}
	}
	hasLeft := q.Symptom == cannotJoin || q.Ask(membersLeft).Is == infer.True
	gone := q.clientEvents(clientfacts.Gone)
	for _, e := range q.clientEvents(append(slices.Clip(applicationErrors), clientfacts.ClientError, clientfacts.ReceiveOutOfMemory)...) {
		isLastWord := e.IsCrash && (e.IsFinal || e.Repeats) && !q.isChronic(e) && (e.Since == 0 || q.isSinceOnset(e))
		// A client heartbeats on without the thread that polls it, until the poll interval ends.
		mayStay := e.IsFinal && !e.Repeats && q.Ask(ownerMayBeDown).Is != infer.False && q.Ask(threadPolls).Text == "" && !q.pollsInTime()
		if !isLastWord || !hasLeft && !mayStay {
			continue
		}
		if e.Kind == clientfacts.ReceiveOutOfMemory {
			return q.reported(e, "its client runs out of memory while it reads a response").Leading().FixedBy(adviseOnClientError(e.Event, 0))
		}
		// Several threads of one process may each fail once.
		if e.Count > 1 && (!e.SparesProcess || e.Since > 0 && e.Last-e.Since > engine.MinGrace) {
			return q.reported(e, "the application keeps crashing").Leading().OnlyEffect()
		}
		f := q.reported(e, "an uncaught error has ended the consumer").Leading()
		if e.SparesProcess {
			return f.FixedBy(restartConsumer)
		}
		return f
	}
	if len(gone) > 0 && q.Ask(ownerMayBeDown).Is != infer.False && !q.pollsInTime() {
		if !gone[0].IsFinal {
			return infer.Hinted("The consumer's thread may be gone.")
		}
		return q.reported(gone[0], "no thread of the application still runs a consumer").FixedBy(findConsumersEnd)
	}
	return fact{}
})
