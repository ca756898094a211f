package infer

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// This file words what the pods show, and chooses a fix and a check for it. The command line adds the names and the commands.

// PodEvidence is the part of a fact that only the pods supply. The reference's Step carries out the fix.
type PodEvidence struct {
	podfacts.Reference
	// CheckStep carries out the check.
	CheckStep podfacts.Step
	// Action is what the fix does, besides the hypothesis's Action.
	Action Actions
	// IsFailing is set if pods are failing now, which shows that they are meant to run.
	IsFailing bool
	// IsOfProxy is set if the failing container is a mesh proxy, which does not depend on Kafka.
	IsOfProxy bool
}

// MayFollowCluster reports whether a fault of the cluster can have the same effect on a pod. An application also crashes, hangs or
// fails its probe when it cannot reach Kafka.
func (e *PodEvidence) MayFollowCluster() bool {
	return e.Revision == 0 && !e.IsOfProxy && slices.Contains([]podfacts.Cause{podfacts.Crashed, podfacts.Hung, podfacts.ProbeFailed}, e.Cause)
}

// Truth is the value of a fact.
type Truth uint8

const (
	Undetermined Truth = iota
	True
	False
)

// Source is where the answer to a question comes from.
type Source uint8

const (
	// CurrentState is the members, committed offsets, lag and metadata as they are now. It has no gaps.
	CurrentState Source = iota
	GroupHistory        // the group's records in __consumer_offsets
	MetadataLog
	BrokerLog // which may lack any line
	ClientLog // the application's log or thread dump, of which the same is true
	PodStatus // what Kubernetes says about the consumers, which is never a reason to rule a cause out
)

// Question is something that an inquiry can find out. Its answer may depend on other questions, but not on a hypothesis.
type Question struct {
	source Source
	answer func(asker any) Fact
}

// NewQuestion returns a question that inquiries of type Q can ask. answer may assume that the source is complete, because Inquiry.Ask
// withdraws a negative answer if it is not.
func NewQuestion[Q any](source Source, answer func(Q) Fact) *Question {
	return &Question{source, func(asker any) Fact { return answer(asker.(Q)) }}
}

// Fact is the answer to a question.
type Fact struct {
	Is Truth
	// IsHint is set if some evidence points to the hypotheses that ask the question, without being enough for them.
	IsHint bool
	Source Source
	// Covers is the period that was searched. It defaults to the time from the earliest possible onset until now.
	Covers engine.Period
	// Text says what was found. It has no final period if the fact is false, because ask adds the period that it covers.
	Text string
	// Detail follows text in complete sentences, except in the short answer.
	Detail string
	// isMomentary is set if text would be false for a later reader.
	isMomentary bool

	// Clause states an event, so that it can follow "because" or, for a hint, "That began when". It is empty if the finding's
	// own text says it.
	Clause string
	// The remaining fields, if set, refine a hypothesis that the fact supports.
	RefinedFix   string
	Command      kafkacmd.Command // carries out fix
	RefinedPlace rootcause.Place
	Partitions   engine.Partitions
	sharedID     string // see rootcause.Candidate.SharedID
	// Blamed is the broker whose listener is at fault, or nil. That broker then gets the notification.
	// IsCommonFactor is set if the comparison of partitions and groups points to it too, and no log line is needed for that.
	Blamed         *kafka.NodeID
	IsCommonFactor bool
	// IsAfterRepair is set if the event has been reversed, but its effect lasts.
	IsAfterRepair bool
	// RefinedCheck replaces the check of a hypothesis that the fact hints at, and title its title.
	RefinedCheck, RefinedTitle string
	// IsPlausible is set if the evidence fits the hypothesis, although it may fit another one better. isDoubtful is set if the evidence
	// speaks against the hypothesis, without excluding it.
	IsPlausible, isDoubtful bool

	// ClientEvent is the number of the event in the application's log that the fact rests on, or 0. If the fact is only a hint,
	// condition is the clause under which it would be true.
	ClientEvent int
	Condition   string
	// IsProof is set if the client has named what is stalled. IsRoot is set if the application's other faults can result from this one.
	IsProof, IsRoot bool
	// isOnlyEffect is set if the client shows that it keeps crashing or retrying, but not on what.
	isOnlyEffect bool
	// IsAboutData is set if the client cannot read what it has fetched, which no fault of the coordinator can cause.
	IsAboutData bool
	// Pods is set if the fact is a cause that the pods show.
	Pods *PodEvidence
}

func Observed(text string) Fact { return Fact{Is: True, Text: text} }

func Refuted(text string) Fact { return Fact{Is: False, Text: text} }

func Unknown(text string) Fact { return Fact{Text: text} }

func Hinted(text string) Fact { return Fact{Text: text, IsHint: true} }

func Doubted(text string) Fact { return Fact{Text: text, isDoubtful: true} }

// ObservedIf returns a true fact if a condition holds, and otherwise an unknown fact.
func ObservedIf(condition bool, text string) Fact {
	if condition {
		return Observed(text)
	}
	return Fact{}
}

// HintedIf is like ObservedIf, for a hint.
func HintedIf(condition bool, text string) Fact {
	if condition {
		return Hinted(text)
	}
	return Fact{}
}

// Recorded returns a recorded event whose mechanism, scope and timing fit the symptom.
func Recorded(clause, text string) Fact { return Fact{Is: True, Clause: clause, Text: text} }

// OnCondition turns an event into a hint that is true under a condition, which is a clause that can follow "If".
func (f Fact) OnCondition(condition string) Fact {
	f.Is, f.IsHint, f.Condition = Undetermined, true, condition
	return f
}

// Fits reports whether the result of a comparison is in favor of a hypothesis.
func (f Fact) Fits() bool { return f.Is == True || f.IsHint || f.IsPlausible }

func (f Fact) FullText() string { return engine.JoinSentences(f.Text, f.Detail) }

func (f Fact) AsEvidence() wording.Diagnosis {
	return wording.Diagnosis{Evidence: f.Text, Detail: f.Detail}
}

func (f Fact) Noting(detail string) Fact { f.Detail = engine.JoinSentences(f.Detail, detail); return f }

func (f Fact) ForNow() Fact { f.isMomentary = true; return f }

func (f Fact) In(partitions engine.Partitions) Fact { f.Partitions = partitions; return f }

func (f Fact) SharedAs(id string) Fact { f.sharedID = id; return f }

func (f Fact) FixedBy(fix string) Fact { f.RefinedFix = fix; return f }

func (f Fact) CheckedBy(check string) Fact { f.RefinedCheck = check; return f }

func (f Fact) Leading() Fact { f.IsRoot = true; return f }

func (f Fact) OnlyEffect() Fact { f.isOnlyEffect = true; return f }

func (f Fact) AboutData() Fact { f.IsAboutData = true; return f }

func (f Fact) With(c kafkacmd.Command) Fact { f.Command = c; return f }

func (f Fact) At(p rootcause.Place) Fact { f.RefinedPlace = p; return f }
