package answer

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/cohort"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// IncidentList is the output of `incidents`.
type IncidentList struct {
	// Incidents has the ongoing incidents first. Within both parts, critical incidents precede warnings, latest start first.
	Incidents []api.Incident `json:"incidents"`
	// ClusterIncidents has the incidents of brokers and the cluster, in the same order. Incidents omits them.
	ClusterIncidents []api.Incident `json:"clusterIncidents,omitempty"`
	all              []api.Incident
	Scope
	// Period describes the selected period, as a phrase that ends a sentence.
	Period string `json:"-"`
}

// NewIncidentList sorts the incidents, and wraps them for printing.
func NewIncidentList(incidents []api.Incident, period string, s Scope) *IncidentList {
	rank := func(i *api.Incident) (n int) {
		if !i.Ongoing {
			n += 2
		}
		if i.Severity != "critical" {
			n++
		}
		return n
	}
	incidents = merge.FoldIncidents(incidents, cohort.MinGroups) // a cohort may span several pages
	slices.SortFunc(incidents, func(a, b api.Incident) int { return cmp.Or(rank(&a)-rank(&b), merge.CompareIncidents(&a, &b)) })
	list := &IncidentList{all: incidents, Scope: s, Period: period}
	list.Incidents, list.ClusterIncidents = merge.SplitIncidents(incidents)
	return list
}

// Text prints a table with one row per incident, and its cause below. -o wide adds the ID, and the summary with the impact.
func (a *IncidentList) Text(t *display.Text) {
	defer a.historyNote(t)
	if len(a.all) == 0 {
		t.Sentence("", a.none("incidents", " are known")+" "+a.Period, 2)
		return
	}
	head := []string{"GROUP", "SEVERITY", "BEGAN", "DURATION", "WHAT"}
	shown := a.all
	if len(a.ClusterIncidents) > 0 {
		head[0] = "SUBJECT"
	}
	if !t.Wide {
		shown = merge.WithoutEffects(shown)
	} else {
		head = append(head, "ID", "SUMMARY")
	}
	rows := [][]string{bold(t, head)}
	for at := range shown {
		i := &shown[at]
		began := t.Minute(int64(i.Start))
		if i.StartIsBound {
			began = "by " + began
		}
		row := []string{
			subject.OfIncident(i).String(), t.Severity(humanize.Name(i.Severity), i.Severity == "critical", true), began,
			durationCell(i), kindText(i.Finding.Kind),
		}
		if i.Cohort != nil {
			row[len(row)-1] += ", with at least " + humanize.Count(i.Cohort.Groups-1, "other group")
		}
		if i.Impact.Groups > 0 {
			row[len(row)-1] += ", affecting " + humanize.Count(i.Impact.Groups, "group")
		}
		cause := causeText(i)
		if cause != "" && t.Wide {
			row[len(row)-1] += "; " + cause
		}
		if t.Wide {
			summary := humanize.Escape(i.Finding.Summary)
			if impact := describe.IncidentImpact(&i.Impact); impact != "" {
				summary += " (impact: " + impact + ")"
			}
			row = append(row, humanize.Name(i.ID), summary)
		}
		rows = append(rows, row)
		if cause != "" && !t.Wide { // the row has no room for it
			rows = append(rows, []string{"  " + cause})
		}
	}
	t.Fit("", rows)
}

// causeText names the cause of an incident. It returns "" if the kind of the finding is its own cause.
func causeText(i *api.Incident) string {
	isSuspect := func(p api.AnswerPart) bool { return p.Role == shortanswer.Suspect }
	switch {
	case i.ExplainedBy != nil:
		return "cause: " + kindText(i.ExplainedBy.Kind)
	case i.Cause != "": // an incident does not record whether its cause was proven
		return "likely cause: " + cmp.Or(diagnose.CauseTitle(i.Cause), identifierText(i.Cause))
	case slices.ContainsFunc(i.Finding.Parts, isSuspect):
		return "cause unknown"
	}
	return ""
}

// durationCell formats how long an incident is known to have lasted, without seconds if that is more than a minute.
func durationCell(i *api.Incident) string {
	d := time.Duration(i.KnownUntil()-i.Start) * time.Millisecond
	if d > time.Minute {
		d = d.Truncate(time.Minute)
	}
	text := humanize.Seconds(d.Milliseconds())
	if i.StartIsBound || i.EndIsBound || !i.Ongoing && !i.HasEnded() {
		text = ">=" + text
	}
	switch {
	case d < time.Second && i.Ongoing:
		return "ongoing"
	case d < time.Second:
		return "-"
	case i.Ongoing:
		return text + ", ongoing"
	}
	return text
}
