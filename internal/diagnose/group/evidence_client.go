package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"slices"
)

// This file selects the events in the application's log and thread dump that concern a finding. The questions in
// evidence_client_errors.go and evidence_client_handler.go interpret them.

// clientEvent is an event that concerns the affected members and partitions.
type clientEvent struct {
	*clientfacts.Event
	number int // its position among all events, counted from 1
	// named is the affected partition that the event names, or nil.
	named *partition
}

// clientFacts returns what the request has supplied about the group, or nil.
func (d *diagnosis) clientFacts() *clientfacts.Facts {
	if all := d.surroundings.client; all != nil && all.Group == d.ID {
		return all
	}
	return nil
}

// clientEvents returns the events of some kinds, the most telling first. It omits the events of other members and partitions.
func (q *inquiry) clientEvents(kinds ...clientfacts.Kind) (found []clientEvent) {
	all := q.clientFacts()
	for i := 0; all != nil && i < len(all.Events); i++ {
		e := clientEvent{Event: &all.Events[i], number: i + 1}
		if !slices.Contains(kinds, e.Kind) {
			continue
		}
		if at := slices.IndexFunc(q.affected, func(p partition) bool { return p.Topic == e.Topic && p.Number == e.Partition }); at >= 0 {
			e.named = &q.affected[at]
		}
		isOwner := func(p partition) bool { return p.owner == nil || slices.Contains(e.Members, p.owner.ID) }
		isOfOwner := len(e.Members) == 0 || len(q.affected) == 0 || q.Symptom == rebalancing || slices.ContainsFunc(q.affected, isOwner)
		if e.named != nil || isOfOwner && (e.Topic == "" || len(q.affected) == 0) {
			found = append(found, e)
		}
	}
	return found
}

// isSinceOnset reports whether an event has provably occurred since the problem began.
func (q *inquiry) isSinceOnset(e clientEvent) bool { return e.Last > 0 && e.Last >= q.Onset.From }

// isChronic reports whether an event had been recurring while the group still worked.
func (q *inquiry) isChronic(e clientEvent) bool {
	return e.Since > 0 && e.Since < q.Onset.From-engine.LateCommitLimit && !q.IsOnsetRough
}

// hasEnded reports whether the log shows that an error is over. A client reports some errors only once, and then stops or stays silent.
func hasEnded(e *clientfacts.Event) bool {
	isRetried := e.Kind == clientfacts.Unreachable || e.Kind == clientfacts.CoordinatorUnavailable || e.Kind == clientfacts.Throttled
	return !e.Repeats && (!e.IsFinal || isRetried && !e.IsCrash)
}

// standing returns the first event of some kinds that began with the problem and has not ended, or may not have.
func (q *inquiry) standing(kinds ...clientfacts.Kind) (_ clientEvent, found bool) {
	all := slices.DeleteFunc(q.clientEvents(kinds...), func(e clientEvent) bool {
		return hasEnded(e.Event) || q.isChronic(e) || e.Since > 0 && !q.isSinceOnset(e)
	})
	if len(all) == 0 {
		return clientEvent{}, false
	}
	return all[max(0, slices.IndexFunc(all, func(e clientEvent) bool { return q.doubtAbout(e) == "" }))], true
}

// longestSilence is how long before a problem a log's last timestamp may be, for a later crash to count as recent. Runtimes print an
// uncaught error without a timestamp, and an application may log nothing after its start.
const longestSilence = 24 * hour

// doubtAbout returns the condition under which an event is about this problem, or "" if it certainly is. An offset that is still
// waiting dates an entry, and so does the crash that ends a log, unless the log had long been silent.
func (q *inquiry) doubtAbout(e clientEvent) string {
	namesOffset := e.named != nil && e.Offset >= 0
	mayBeOldLog := e.Last > 0 && e.Last < q.Onset.From-longestSilence
	switch {
	case e.IsAnonymous && e.Kind.IsThreadState():
		return "the thread dump is from this group's process"
	case e.IsAnonymous:
		return "the logged error is from this group"
	case e.Kind.IsThreadState() && !q.isSinceOnset(e):
		return "the thread dump is recent"
	case !q.isSinceOnset(e) && !namesOffset && (!e.IsCrash || mayBeOldLog):
		return "the logged error is recent"
	}
	return ""
}

// reported returns the fact that the client has reported a cause. It is only a hint while there is a doubt about the event.
func (q *inquiry) reported(e clientEvent, clause string) fact {
	f := infer.Recorded(clause, "")
	f.ClientEvent = e.number
	if doubt := q.doubtAbout(e); doubt != "" {
		return f.OnCondition(doubt)
	}
	return f
}

// proven is like reported, but certain if the event names an affected partition, and no other offset than the committed one.
func (q *inquiry) proven(e clientEvent, clause string) fact {
	f := q.reported(e, clause)
	f.IsProof = f.Is == infer.True && e.named != nil && (e.Offset < 0 || e.Offset == e.named.Committed)
	return f
}

// whenStanding returns the question whether the client keeps reporting an error of some kinds.
func whenStanding(interpret func(*inquiry, clientEvent) fact, kinds ...clientfacts.Kind) *question {
	return infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
		if e, found := q.standing(kinds...); found {
			return interpret(q, e)
		}
		return fact{}
	})
}

// movedOffset returns the seek or the reset that the client logged in a partition just before its commit at the given time.
func (q *inquiry) movedOffset(topic string, number int32, committedAt int64) (_ clientEvent, found bool) {
	probe := inquiry{diagnosis: q.diagnosis}
	for _, e := range probe.clientEvents(clientfacts.OffsetReset, clientfacts.Seek) {
		// An error handler that seeks back again and again commits nothing by that.
		isTimely := e.Since > 0 && period{From: committedAt - engine.LateCommitLimit, Until: committedAt + engine.MinGrace}.Has(e.Last)
		if isTimely && e.Topic == topic && e.Partition == number && (e.Kind == clientfacts.OffsetReset || e.Count <= 2) {
			return e, true
		}
	}
	return clientEvent{}, false
}
