package infer

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
)

// Inquiry is the search for the cause of one finding. The package of each subject embeds it, and adds what its questions examine.
type Inquiry struct {
	Finding *engine.Finding
	Symptom rootcause.Symptom
	// Catalog holds the hypotheses about the subject. Its order breaks ties.
	Catalog []Hypothesis
	// Onset is when the fault began. If IsOnsetRough is set, it may also have begun outside that period.
	Onset        engine.Period
	IsOnsetRough bool
	// EarlierCauses names the causes that the finding has had in its open incidents.
	EarlierCauses []string
	Memory        *Memory

	// The remaining exported fields are zero unless the subject is a group.

	// IsStall is set if partitions have stopped, so that Hypothesis.Compared applies.
	IsStall bool
	// IsPolled is set if the group's records are polled. Otherwise they are complete since CompleteSince.
	IsPolled      bool
	CompleteSince int64
	// Pods is the question that the consumers' pods answer, or nil if the request has not supplied them.
	Pods *Question

	facts *engine.Diagnosis
	asker Asker
}

// Asker is the inquiry that embeds an Inquiry. It is what the questions receive.
type Asker interface {
	// Fill replaces the placeholders in a check or a fix.
	Fill(text string) string
	// CheckCommand returns the command that carries out a hypothesis's check, or the zero value.
	CheckCommand(*Judgment) kafkacmd.Command
}

// Start returns the Inquiry for asker to embed. If facts is nil, the only answers are those that are put into its Memory.
func Start(asker Asker, facts *engine.Diagnosis, f *engine.Finding, catalog []Hypothesis) Inquiry {
	return Inquiry{Finding: f, Symptom: f.Kind.Rule().Symptom, Catalog: catalog, Memory: newMemory(), facts: facts, asker: asker}
}

// Ask returns the answer to a question, which is computed once. A search that found nothing is false only if its source saw
// the whole period.
func (q *Inquiry) Ask(about *Question) Fact {
	f, isAnswered := q.Memory.answer(about)
	if isAnswered || q.facts == nil {
		return f
	}
	f = about.answer(q.asker)
	f.Source, f.Covers = about.source, cmp.Or(f.Covers, engine.Period{From: q.Onset.From, Until: q.facts.Now})
	switch gap := q.gapIn(f.Source, f.Covers); {
	case f.Is != False:
	case gap != "":
		f.Is, f.Text, f.Detail = Undetermined, gap, ""
	case f.Source == CurrentState:
		f.Text += "."
	default:
		f.Text += " (checked for the last " + humanize.Seconds(q.facts.Now-f.Covers.From) + ")."
	}
	q.Memory.SetAnswer(about, f)
	return f
}

// gapIn says why a source may have missed something in a period. It returns "" if the source is complete.
func (q *Inquiry) gapIn(s Source, p engine.Period) string {
	switch {
	case s == CurrentState:
		return ""
	case s == BrokerLog:
		return "A missing line in the broker's log proves nothing."
	case s == ClientLog:
		return "A missing line in the application's log proves nothing."
	case s == MetadataLog && (q.facts.NoMetadata || q.facts.PolledMetadata):
		return "Only the metadata log shows this, and kraftside does not read it here."
	case s == GroupHistory && q.IsPolled:
		return "Polling may have missed this."
	case q.Onset.From == 0 || q.IsOnsetRough:
		return "It is not known when the problem began."
	case s == MetadataLog && !q.facts.KnowsChanges(p.From), s == GroupHistory && q.CompleteSince > p.From:
		return "The history is incomplete for the time when the problem began."
	}
	return ""
}
