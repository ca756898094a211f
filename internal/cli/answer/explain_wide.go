package answer

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/evidencedoc"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// evidence prints the output of -o wide: the answer, the facts behind it, and last the suspects. For a group without a problem, it
// ends with the incidents and the last rebalance instead.
func (e *Explanation) evidence(t *display.Text) {
	a, lead := *e.Answer, e.Diagnosis.Problem()
	if lead == nil && len(e.Rebalances) > 0 {
		a.Rebalance = nil
	}
	e.printParts(t, &a)
	t.Names = e.podNames()
	if e.Now != nil {
		e.facts(t, lead)
		if lead != nil {
			attempts(t, lead.Comparison)
		}
		partitionEvidence(t, e.Now, lead)
	}
	t.Names = nil // quotes stay as they are
	e.workload(t)
	e.clientLog(t)
	t.Names = e.podNames()
	if lead == nil {
		e.history(t)
		return
	}
	if e.BrokerLog != nil {
		e.brokerLog(t)
	}
	suspects(t, lead.Differential)
	t.Printf("\n%s\n", t.Dim("More: --last 5 for rebalances; -o json for every check; "+shortanswer.Help(lead.Kind)))
}

// podNames returns what replaces hosts with the names of their pods, or nil.
func (e *Explanation) podNames() *strings.Replacer {
	if e.Workload == nil {
		return nil
	}
	return e.Workload.Names()
}

// facts prints what is known about the group and its leading problem, which may be nil.
func (e *Explanation) facts(t *display.Text, lead *api.Finding) {
	g := e.Now
	p := titled(t, "Evidence")
	if lead != nil {
		p.add("Onset", onsetText(t, lead))
		p.addRows(lead)
	}
	p.addFindings(g)
	cells := headCells(t, g)
	if !g.ClientLibraryUnconfirmed || g.Framework != nil {
		cells = append(cells, library(g)...)
	}
	p.add("Group", strings.Join(cells, "; "))
	p.addHabits(g)
	if lead != nil {
		p.add("Phases", e.phases(t)...)
		p.add("Before", e.earlierIncidents(t)...)
	}
}

// addRows adds a problem's evidence, except for what the answer or a table says.
func (p *parts) addRows(f *api.Finding) {
	if f.EvidenceRows == nil {
		p.addNew("Facts", humanize.Escape(shortanswer.Join(f.Evidence, f.PlaceEvidence)))
	}
	rows := slices.DeleteFunc(slices.Clone(f.EvidenceRows), func(r api.EvidenceRow) bool {
		return r.Kind == evidence.Partitions || r.Kind == evidence.Group
	})
	if len(rows) > 0 && rows[0].Kind == evidence.Cause {
		rows = rows[1:]
	}
	for i, part := range evidencedoc.Parts(rows, p.t.TimeOfDay) {
		if evidence.IsState(rows[i]) {
			p.addNew(part.Label, part.Paragraphs[0])
		} else {
			p.print(part)
		}
	}
}

func onsetText(t *display.Text, f *api.Finding) string {
	switch {
	case f.Since == nil:
		return ""
	case f.SinceIsBound:
		return t.Second(int64(*f.Since)) + " or earlier"
	}
	return t.Second(int64(*f.Since))
}

// addFindings adds the findings that the answer has not mentioned, and the checks that could not run.
func (p *parts) addFindings(g *api.Group) {
	if g.Diagnosis == nil {
		return
	}
	var lines []string
	lead := g.Diagnosis.Problem()
	for i := range g.Diagnosis.Findings {
		f := &g.Diagnosis.Findings[i]
		if isOmitted := lead != nil && (f == lead || f.Background); !isOmitted {
			lines = append(lines, p.describeOther(f))
		}
	}
	p.add("Also", lines...)
	if unchecked := describe.NotChecked(g.Diagnosis); unchecked != "" && lead != nil { // any other answer names them
		p.add("Note", "Not checked: "+unchecked+".")
	}
}

// describeOther returns what has not been said about a finding other than the leading problem.
func (p *parts) describeOther(f *api.Finding) string {
	short := describe.Finding(f, p.t.Clock)
	details := f.Evidence
	if f.Severity != "info" {
		details = shortanswer.Join(details, short.Next)
	}
	details = p.unsaid(humanize.Escape(details))
	if p.hasSaid(humanize.Escape(short.What)) {
		return details
	}
	return shortanswer.Join(bySeverity(p.t, humanize.Name(f.Severity), f)+": "+humanize.Escape(f.Summary)+".", details)
}

// addHabits adds what is normal for the group, and what the group rules expect of it.
func (p *parts) addHabits(g *api.Group) {
	lines := describe.Group(g, p.t)
	// The restarts of a crash loop look like the runs of a job, so they distort the habit.
	isInCrashLoop := g.Diagnosis != nil && slices.ContainsFunc(g.Diagnosis.Findings, func(f api.Finding) bool { return f.Kind == "crashLoop" })
	if lines.Usually != "" && !isInCrashLoop && !p.hasSaid("It usually ") { // a finding quotes the habit that matters
		p.add("Habit", "It usually "+lines.Usually+".")
	}
	p.add("Rules", ruleLines(g)...)
	if lines.NotVisible != "" {
		p.add("Note", "Not visible: "+lines.NotVisible+".")
	}
}

// phases returns a line for each ongoing incident whose kind of finding has changed.
func (e *Explanation) phases(t *display.Text) (lines []string) {
	for at := range e.Incidents {
		i := &e.Incidents[at]
		var steps []string
		for _, p := range slices.CompactFunc(slices.Clone(i.Phases), func(a, b api.IncidentPhase) bool { return a.Kind == b.Kind }) {
			steps = append(steps, kindText(p.Kind)+" seen at "+t.TimeOfDay(int64(p.At)))
		}
		if i.Ongoing && len(steps) > 1 {
			lines = append(lines, strings.Join(steps, ", "))
		}
	}
	return lines
}

// earlierIncidents returns a line for each of the latest incidents that are over.
func (e *Explanation) earlierIncidents(t *display.Text) (lines []string) {
	for at := range e.Incidents {
		i := &e.Incidents[at]
		if i.Ongoing {
			continue
		}
		line := t.TimeOfDay(int64(i.Start)) + ": " + describe.Story(i) + "."
		if i.Cause != "" {
			line = shortanswer.Join(line, humanize.Escape(describe.IncidentAnswer(i).Why))
		}
		lines = append(lines, line)
	}
	if more := len(lines) - maxIncidents; more > 0 {
		lines = append(lines[:maxIncidents], "and "+humanize.Count(more, "more incident"))
	}
	return lines
}
