package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"slices"
)

// This file answers whether a logged failure is the fault of one message. A consumer stops at the first message that fails, so a
// faulty release, a changed format or a failed dependency also yields one error that repeats at one offset. The remedy for a poison
// pill would then divert every message. A message is therefore blamed only while other messages are being processed.

// sparedBy is like advancingBeside, for a logged failure.
func (q *inquiry) sparedBy(e clientEvent) []partition {
	if e.named == nil {
		return q.advancingBeside(q.affected, e.Since)
	}
	return q.advancingBeside([]partition{*e.named}, e.Since)
}

// advancingBeside returns the partitions that show that a failure spares other messages. They belong to the topic of the failing
// partitions, and have advanced since those stalled, and after the given time.
func (q *inquiry) advancingBeside(failing []partition, after int64) []partition {
	return where(q.healthy, func(h partition) bool {
		return engine.Every(failing, func(p partition) bool {
			hasAdvanced := h.CommittedAt > max(q.stopOf(p).Until, after)
			return h.Topic == p.Topic && hasAdvanced && !q.mayRunNewerRelease(p, h)
		})
	})
}

// mayRunNewerRelease reports whether the owner of a failing partition joined with the problem, and the owner of a healthy partition
// before it. That is how a faulty release looks during a rolling deployment.
func (q *inquiry) mayRunNewerRelease(failing, healthy partition) bool {
	isOld := func(p partition) bool { return p.owner != nil && q.joinedAt(p.owner.ID) < q.Onset.From }
	return isOld(healthy) && !isOld(failing)
}

// dependencyFails reports whether the application has logged a failed call with the problem. Other partitions can advance in spite
// of it, for example with cached schemas.
func (q *inquiry) dependencyFails() bool {
	_, isAtOffset := q.failureAtOffset(clientfacts.DependencyFailed)
	_, isStanding := q.standing(clientfacts.DependencyFailed)
	return isAtOffset || isStanding
}

// decodingFailure returns the decoding error that holds up the group, and the place that it names, as in " at offset 7 of orders-0".
func (q *inquiry) decodingFailure() (_ clientEvent, place string, found bool) {
	if e, found := q.failureAtOffset(clientfacts.DeserializerFailed, clientfacts.Undecodable); found {
		return e, " at " + e.position(), true
	}
	// Most frameworks skip a message after they have logged it.
	if e, found := q.standing(clientfacts.DeserializerFailed); found && e.IsCrash {
		return e, e.in(), true
	}
	e, found := q.standing(clientfacts.Undecodable, clientfacts.DeserializerFailed)
	return e, e.in(), found && e.named != nil && e.Offset < 0 && e.Repeats
}

// reportedDecoding returns the fact for a result of decodingFailure. It is certain only if the error names the committed offset.
func (q *inquiry) reportedDecoding(e clientEvent, clause string) fact {
	f := q.proven(e, clause).Leading().AboutData()
	f.IsProof = f.IsProof && e.Offset >= 0
	if e.named != nil {
		f.Partitions = partitionsOf(q.heldUpBy(e))
	}
	return f
}

var badRecordReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	if q.dependencyFails() {
		return fact{}
	}
	e, place, isUndecodable := q.decodingFailure()
	if isUndecodable {
		others := q.sparedBy(e)
		if len(others) == 0 {
			return infer.Hinted("Decoding fails, but no other message is known to succeed.")
		}
		f := q.reportedDecoding(e, "a message"+place+" cannot be decoded (a poison pill)")
		f.IsProof = f.IsProof && e.sharesOwnerWith(others)
		f.Text = "Other partitions of the topic still advance."
		return f.FixedBy("Fix the deserializer or the producer, or send such messages to a dead letter topic.")
	}
	// Any other error may come from the member's own host or state, so the same member must advance.
	if e, found := q.failureAtOffset(clientfacts.Failed); found && q.hasSteadyMembers() && e.sharesOwnerWith(q.sparedBy(e)) {
		return q.reported(e, "the application fails on the message at "+e.position()+" (a poison pill)").In(partitionsOf(q.heldUpBy(e))).Leading().
			FixedBy("Fix the handler, or send such messages to a dead letter topic.")
	}
	e, found := q.standing(clientfacts.Undecodable, clientfacts.DeserializerFailed)
	return infer.HintedIf(found && e.Offset < 0, "The application has logged that it cannot decode something.")
})

// sharesOwnerWith reports whether the owner of the partition that the event names also owns one of some other partitions.
func (e clientEvent) sharesOwnerWith(others []partition) bool {
	return e.named != nil && e.named.owner != nil && slices.ContainsFunc(others, func(p partition) bool { return p.owner == e.named.owner })
}

// decodingFailureReported is a decoding error for which neither a message nor a dependency can be blamed.
var decodingFailureReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	e, place, found := q.decodingFailure()
	if _, callFails := q.failureAtOffset(clientfacts.DependencyFailed); !found || callFails {
		return fact{}
	}
	f := q.reportedDecoding(e, "decoding fails"+place)
	f.Text = "That may affect one message or all of them."
	return f.FixedBy(checkNextMessages)
})
