// Package evidencedoc assembles the evidence about a subject, fits it into a number of words, and lays it out. The terminal, JSON, reports,
// the web UI and MCP all show the result.
package evidencedoc

import (
	"cmp"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// labels holds the label of each kind of row.
var labels = map[string]string{
	evidence.Facts: "Facts", evidence.Cause: "Cause", evidence.Change: "Change", evidence.Members: "Member", evidence.Offsets: "Offset",
	evidence.Signal: "Signal", evidence.Log: "Log", evidence.Comparison: "Scope", evidence.Partitions: "Lag", evidence.Rates: "Rates",
	evidence.Group: "Group", evidence.Pods: "Pods", evidence.Stack: "Stack",
}

// Parts lays out rows. stamp formats a time.
func Parts(rows []api.EvidenceRow, stamp func(ms int64) string) (parts []api.Part) {
	for i := range rows {
		parts = append(parts, partOf(&rows[i], stamp))
	}
	return parts
}

func partOf(r *api.EvidenceRow, stamp func(ms int64) string) api.Part {
	const instant = 2000
	text := shortanswer.Stamped(stamp).Word(r.Text, r.Times)
	switch {
	case r.At == 0:
	case r.Last-r.At < instant:
		text = "At " + stamp(int64(r.At)) + ", " + text + "."
	default:
		text = "At " + stamp(int64(r.At)) + ", " + text + ". Last seen at " + stamp(int64(r.Last)) + "."
	}
	return document.Quoted(cmp.Or(labels[r.Kind], labels[evidence.Facts]), text, r.UntrustedText...)
}

// About returns the subject of the evidence.
func About(e *api.EvidenceReport) subject.ID { return subjectOf(e.Subject, e.Group) }

// SubjectOf returns the subject of a problem.
func SubjectOf(p *api.EvidenceProblem) subject.ID { return subjectOf(p.Subject, p.Group) }

func subjectOf(s *api.Subject, group string) subject.ID {
	if s == nil {
		return subject.OfGroup(group)
	}
	return subject.FromAPI(s)
}

func layOut(e *api.EvidenceReport, clock humanize.Clock) *api.Document {
	period := "from " + clock.Second(int64(e.Since)) + " to " + clock.TimeOfDay(int64(e.Until))
	sections := []api.Section{{Title: "Evidence about " + About(e).String() + ", " + period}}
	if len(e.Problems) == 0 {
		sections[0].Parts = []api.Part{document.Text("State", describeCalm(e))}
	}
	for i := range e.Problems {
		p := &e.Problems[i]
		sections = append(sections, api.Section{State: p.Severity, Kind: p.Kind, Headline: headlineOf(p, clock), Parts: Parts(p.Rows, clock.TimeOfDay)})
	}
	if len(e.Rows) > 0 || e.MoreRows > 0 {
		sections = append(sections, api.Section{Title: "Other observations", Parts: Parts(e.Rows, clock.TimeOfDay)})
	}
	sections = append(sections, api.Section{Title: "Coverage", Parts: document.Filled(
		document.Text("More", describeOmitted(e)), list("Normal", "", e.Normal), list("Unseen", "Not seen", e.NotSeen),
	)})
	return &api.Document{Sections: sections}
}

func describeCalm(e *api.EvidenceReport) string {
	switch {
	case len(e.Missing)+len(e.Loading)+len(e.NotCurrent) > 0:
		return "No problem is known, but some data is missing."
	case e.Past:
		return "No incident is recorded."
	}
	return "No problem is reported."
}

func headlineOf(p *api.EvidenceProblem, clock humanize.Clock) string {
	stamp := func(at api.Time, isBound bool) string {
		if isBound {
			return clock.TimeOfDay(int64(at)) + " or earlier"
		}
		return clock.TimeOfDay(int64(at))
	}
	switch {
	case p.End != 0:
		return p.Headline + " That was from " + stamp(p.Since, p.SinceIsBound) + " to " + stamp(p.End, p.EndIsBound) + "."
	case p.Since != 0:
		return p.Headline + " Onset: " + stamp(p.Since, p.SinceIsBound) + "."
	}
	return p.Headline
}

func describeOmitted(e *api.EvidenceReport) string {
	var omitted []string
	if e.MoreProblems > 0 {
		omitted = append(omitted, humanize.Count(e.MoreProblems, "more problem"))
	}
	if e.MoreRows > 0 {
		omitted = append(omitted, humanize.Count(e.MoreRows, "weaker row"))
	}
	switch {
	case omitted == nil:
		return ""
	case About(e).Kind == subject.Cluster:
		return humanize.And(omitted) + "; select one subject or a period."
	}
	return humanize.And(omitted) + "."
}

func list(label, caption string, phrases []string) api.Part {
	p := document.Text(label, humanize.Sentence(strings.Join(phrases, "; ")))
	p.Caption = caption
	return p
}

func wordsIn(parts ...api.Part) (words int) {
	for _, p := range parts {
		words += shortanswer.Words(p.Label) + shortanswer.Words(p.Paragraphs...) + shortanswer.Words(p.Quotes...) + len(p.Quotes)
	}
	return words
}

// Words returns the length of a document in a terminal.
func Words(d *api.Document) (words int) {
	for _, s := range d.Sections {
		words += shortanswer.Words(s.Title, s.State, s.Headline) + wordsIn(s.Parts...)
	}
	return words
}
