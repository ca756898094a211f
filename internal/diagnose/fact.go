package diagnose

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
)

// truth is the value of a fact.
type truth uint8

const (
	isUnknown truth = iota
	isTrue
	isFalse
)

// period is a closed interval of time. The zero value is an unknown period.
type period struct{ from, until int64 }

func (p period) has(at int64) bool { return p.from <= at && at <= p.until }

// source is where the answer to a question comes from.
type source uint8

const (
	// currentState is the members, committed offsets, lag and metadata as they are now. It has no gaps.
	currentState source = iota
	groupHistory        // the group's records in __consumer_offsets
	metadataLog
	brokerLog // which may lack any line
	clientLog // the application's log or thread dump, of which the same is true
	podStatus // what Kubernetes says about the consumers, which is never a reason to rule a cause out
)

// question is something that an inquiry can find out. Its answer may depend on other questions, but not on a hypothesis.
type question struct {
	source source
	// answer may assume that the source is complete, because inquiry.ask withdraws a negative answer if it is not.
	answer func(*inquiry) fact
}

// fact is the answer to a question.
type fact struct {
	is truth
	// isHint is set if some evidence points to the hypotheses that ask the question, without being enough for them.
	isHint bool
	source source
	// covers is the period that was searched. It defaults to the time from the earliest possible onset until now.
	covers period
	// text says what was found. It has no final period if the fact is false, because ask adds the period that it covers.
	text string
	// detail follows text in complete sentences, except in the short answer.
	detail string
	// isMomentary is set if text would be false for a later reader.
	isMomentary bool

	// clause states an event, so that it can follow "because" or, for a hint, "That began when". It is empty if the finding's
	// own text says it.
	clause string
	// The remaining fields, if set, refine a hypothesis that the fact supports.
	fix        string
	command    kafkacmd.Command // carries out fix
	place      rootcause.Place
	partitions []partition
	sharedID   string // see rootcause.Candidate.SharedID
	// blamed is the broker whose listener is at fault, or nil. That broker then gets the notification.
	// isCommonFactor is set if the comparison of partitions and groups points to it too, and no log line is needed for that.
	blamed         *kafka.NodeID
	isCommonFactor bool
	// isAfterRepair is set if the event has been reversed, but its effect lasts.
	isAfterRepair bool
	// check replaces the check of a hypothesis that the fact hints at, and title its title.
	check, title string
	// isPlausible is set if the evidence fits the hypothesis, although it may fit another one better. isDoubtful is set if the evidence
	// speaks against the hypothesis, without excluding it.
	isPlausible, isDoubtful bool

	// clientEvent is the number of the event in the application's log that the fact rests on, or 0. If the fact is only a hint,
	// condition is the clause under which it would be true.
	clientEvent int
	condition   string
	// isProof is set if the client has named what is stalled. isRoot is set if the application's other faults can result from this one.
	isProof, isRoot bool
	// isOnlyEffect is set if the client shows that it keeps crashing or retrying, but not on what.
	isOnlyEffect bool
	// isAboutData is set if the client cannot read what it has fetched, which no fault of the coordinator can cause.
	isAboutData bool
	// pods is set if the fact is a cause that the pods show.
	pods *podEvidence
}

func observed(text string) fact { return fact{is: isTrue, text: text} }
func refuted(text string) fact  { return fact{is: isFalse, text: text} }
func unknown(text string) fact  { return fact{text: text} }
func hinted(text string) fact   { return fact{text: text, isHint: true} }
func doubted(text string) fact  { return fact{text: text, isDoubtful: true} }

// observedIf returns a true fact if a condition holds, and otherwise an unknown fact.
func observedIf(condition bool, text string) fact {
	if condition {
		return observed(text)
	}
	return fact{}
}

// hintedIf is like observedIf, for a hint.
func hintedIf(condition bool, text string) fact {
	if condition {
		return hinted(text)
	}
	return fact{}
}

// event returns a recorded event whose mechanism, scope and timing fit the symptom.
func event(clause, text string) fact { return fact{is: isTrue, clause: clause, text: text} }

// trigger returns a routine event that only its timing links to the problem. No problem begins before its group exists.
func (q *inquiry) trigger(at int64, clause string) fact {
	if at < q.createdAt() {
		return unknown("Shortly before the group was created, " + clause + ".")
	}
	return fact{isHint: true, clause: clause, text: "The problem began when " + clause + "."}
}

// onCondition turns an event into a hint that is true under a condition, which is a clause that can follow "If".
func (f fact) onCondition(condition string) fact {
	f.is, f.isHint, f.condition = isUnknown, true, condition
	return f
}

// fits reports whether the result of a comparison is in favor of a hypothesis.
func (f fact) fits() bool { return f.is == isTrue || f.isHint || f.isPlausible }

func (f fact) fullText() string        { return joinSentences(f.text, f.detail) }
func (f fact) asEvidence() findingText { return findingText{Evidence: f.text, Detail: f.detail} }

func (f fact) noting(detail string) fact      { f.detail = joinSentences(f.detail, detail); return f }
func (f fact) forNow() fact                   { f.isMomentary = true; return f }
func (f fact) in(partitions []partition) fact { f.partitions = partitions; return f }
func (f fact) sharedAs(id string) fact        { f.sharedID = id; return f }
func (f fact) fixedBy(fix string) fact        { f.fix = fix; return f }
func (f fact) checkedBy(check string) fact    { f.check = check; return f }
func (f fact) leading() fact                  { f.isRoot = true; return f }
func (f fact) onlyEffect() fact               { f.isOnlyEffect = true; return f }
func (f fact) aboutData() fact                { f.isAboutData = true; return f }
func (f fact) with(c kafkacmd.Command) fact   { f.command = c; return f }
func (f fact) at(p rootcause.Place) fact      { f.place = p; return f }

// ask returns the answer to a question, which is computed once. A search that found nothing is false only if its source saw
// the whole period.
func (q *inquiry) ask(about *question) fact {
	f, isAnswered := q.memory.answer(about)
	if isAnswered || q.diagnosis == nil { // see Reconsider
		return f
	}
	f = about.answer(q)
	f.source, f.covers = about.source, cmp.Or(f.covers, period{q.onset.from, q.now})
	switch gap := q.gapIn(f.source, f.covers); {
	case f.is != isFalse:
	case gap != "":
		f.is, f.text, f.detail = isUnknown, gap, ""
	case f.source == currentState:
		f.text += "."
	default:
		f.text += " (checked for the last " + humanize.Seconds(q.now-f.covers.from) + ")."
	}
	q.memory.setAnswer(about, f)
	return f
}

// gapIn says why a source may have missed something in a period. It returns "" if the source is complete.
func (q *inquiry) gapIn(s source, p period) string {
	switch {
	case s == currentState:
		return ""
	case s == brokerLog:
		return "A missing line in the broker's log proves nothing."
	case s == clientLog:
		return "A missing line in the application's log proves nothing."
	case s == metadataLog && (q.noMetadata || q.polledMetadata):
		return "Only the metadata log shows this, and kraftside does not read it here."
	case s == groupHistory && q.Polled:
		return "Polling may have missed this."
	case q.onset.from == 0 || q.isOnsetRough:
		return "It is not known when the problem began."
	case s == metadataLog && !q.surroundings.knowsChanges(p.from), s == groupHistory && q.completeSince > p.from:
		return "The history is incomplete for the time when the problem began."
	}
	return ""
}
