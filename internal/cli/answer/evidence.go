package answer

import (
	"slices"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/answer/evidencedoc"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Evidence is the output of `evidence`.
type Evidence struct {
	api.EvidenceReport
	Scope `json:"-"`
}

// Text prints the document.
func (e *Evidence) Text(t *display.Text) { document.Print(t, e.Document.Sections...) }

// Warn implements Qualified. The document says itself what it lacks.
func (e *Evidence) Warn(t *display.Text) {
	if len(e.Problems) == 0 || t.Wide {
		e.Scope.Warn(t)
	}
}

// AddRows adds rows to the first problem of a subject, or else to the other observations.
func (e *Evidence) AddRows(of subject.ID, rows []api.EvidenceRow) {
	list := &e.Rows
	if i := slices.IndexFunc(e.Problems, func(p api.EvidenceProblem) bool { return evidencedoc.SubjectOf(&p) == of }); i >= 0 {
		list = &e.Problems[i].Rows
	}
	*list = append(*list, rows...)
}

// HasRead says that the user has supplied some of the logs that a phrase of api.EvidenceReport.NotSeen names.
func (e *Evidence) HasRead(logs string) {
	if i := slices.Index(e.NotSeen, logs); i >= 0 {
		e.NotSeen[i] = "other " + logs
	}
	e.Normal = slices.DeleteFunc(e.Normal, func(phrase string) bool { return phrase == logs })
}

// AddNotes says what the user's files and pods do not cover.
func (e *Evidence) AddNotes(notes []string) {
	for _, note := range notes {
		e.Rows = append(e.Rows, evidence.State(evidence.Facts, note, note, evidence.FoundScore).EvidenceRow)
	}
}

// Finish lays out the evidence again, with the logs that could not be read.
func (e *Evidence) Finish(unread []string, clock humanize.Clock) {
	e.AddUnreadLogs(nil, unread)
	e.EvidenceReport.Missing = e.Scope.Missing
	e.NotSeen = append(e.NotSeen, unread[:min(len(unread), 1)]...)
	evidencedoc.Finish(&e.EvidenceReport, clock)
}

// ApplicationRows returns what a group's logs, thread dumps and pods say, and the causes that they support.
func (e *Explanation) ApplicationRows(clock humanize.Clock) (rows []api.EvidenceRow) {
	add := func(kind, text string, score int, quotes ...string) {
		row := evidence.State(kind, text, text, score).EvidenceRow
		row.UntrustedText = quotes
		if text != "" {
			rows = append(rows, row)
		}
	}
	if f := e.Diagnosis.Problem(); f != nil {
		rows = slices.DeleteFunc(slices.Clone(f.EvidenceRows), func(r api.EvidenceRow) bool { return r.Kind != evidence.Cause })
	}
	if log := e.ClientLog; log != nil {
		const maxOfEach, step = 3, 10 // their own order stays, and they alternate with the cluster's rows
		for i := range log.Quotes[:min(len(log.Quotes), maxOfEach)] {
			add(evidence.Log, describeQuote(clock, &log.Quotes[i], log), evidence.FoundScore-step*i, log.Quotes[i].Lines...)
		}
		if len(log.Quotes) == 0 && log.Older != nil {
			add(evidence.Log, describeOlder(clock, log), evidence.StateScore, log.Older.Lines...)
		}
		for i, shown := 0, 0; i < len(log.Patterns) && shown < maxOfEach; i++ {
			if p := &log.Patterns[i]; !p.IsQuoted {
				add(evidence.Log, describePattern(clock, p, log)+".", evidence.ComparisonScore-step*shown, patternLines(p)...)
				shown++
			}
		}
		for i := range log.Threads {
			add(evidence.Stack, describeThread(&log.Threads[i], log.HasSeveralSources), evidence.FoundScore-step*i)
		}
	}
	if r := e.Workload; r != nil && r.NotUsed != "" {
		add(evidence.Pods, "Not used: "+r.NotUsed+".", evidence.FoundScore)
	} else if r != nil {
		add(evidence.Pods, r.Title()+": "+r.State, evidence.FoundScore)
		for _, event := range r.Events {
			score := evidence.Score(evidence.Unusual, evidence.Named, int64(event.At), e.onset(clock))
			rows = append(rows, evidence.Event(evidence.Pods, int64(event.At), event.Text, event.Text, score).EvidenceRow)
		}
	}
	return rows
}

// onset returns when the group's problem began or, if that is unknown, the present.
func (e *Explanation) onset(clock humanize.Clock) int64 {
	if f := e.Diagnosis.Problem(); f != nil && f.Since != nil {
		return int64(*f.Since)
	}
	if e.Past != nil {
		onset, _ := e.PastProblem()
		return int64(onset)
	}
	return clock.Reference().UnixMilli()
}
