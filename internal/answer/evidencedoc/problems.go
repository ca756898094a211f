package evidencedoc

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// This file joins the current findings with the incidents, which remember what the findings no longer show.

// problem is a finding, an incident, or both.
type problem struct {
	api.EvidenceProblem
	explainedBy *api.FindingID
}

func (p *problem) about() subject.ID { return SubjectOf(&p.EvidenceProblem) }

// explains reports whether another problem is only an effect of p.
func (p *problem) explains(effect *problem) bool {
	overlaps := (p.End == 0 || p.End >= effect.Since) && (effect.End == 0 || effect.End >= p.Since)
	isNamedAsCause := effect.explainedBy != nil && p.Subject != nil && effect.explainedBy.Subject == *p.Subject
	return isNamedAsCause && p.explainedBy == nil && overlaps
}

// problems returns the problems of the subject, and counts those that are not known by name.
func (f *Facts) problems() (listed []api.EvidenceProblem, more int) {
	const maxEnded = 3
	var all []problem
	ended := 0
	if !f.IsPast {
		all, more = f.currentProblems()
	}
	all = f.withIncidents(all)
	listed = []api.EvidenceProblem{}
	for i := range all {
		p := &all[i]
		if !f.concerns(p, all) {
			continue
		}
		if p.End != 0 && f.IsDefaultPeriod { // the user asks about the present
			if ended++; ended > maxEnded {
				more++
				continue
			}
		}
		for n := range all {
			if effect := &all[n]; p.explains(effect) && effect.Subject != nil && effect.about() != f.Subject {
				p.Rows = evidence.Limit(slices.Concat(p.Rows, rowsOfEffect(effect)))
			}
		}
		listed = append(listed, p.EvidenceProblem)
	}
	return listed, more
}

// concerns reports whether a problem gets a section. For the cluster, an effect does not. For another subject, its causes do.
func (f *Facts) concerns(p *problem, all []problem) bool {
	if f.Subject.Kind == subject.Cluster {
		return !slices.ContainsFunc(all, func(cause problem) bool { return cause.explains(p) })
	}
	isOwnEffect := func(effect problem) bool { return effect.about() == f.Subject && p.explains(&effect) }
	isRelated := func(r api.RelatedFinding) bool {
		return r.Kind == p.Kind && p.End == 0 && subjectOf(r.Subject, r.Group) == p.about()
	}
	hidesBrokers := f.Subject.Kind == subject.Broker && p.about().Kind == subject.Cluster && p.explainedBy == nil
	return p.about() == f.Subject || slices.ContainsFunc(all, isOwnEffect) || hidesBrokers || slices.ContainsFunc(f.diagnosis().Related, isRelated)
}

// rowsOfEffect returns what a broker's own problem adds to the larger outage that it is a part of.
func rowsOfEffect(effect *problem) (rows []api.EvidenceRow) {
	for _, r := range effect.Rows {
		switch r.Kind {
		case evidence.Cause: // its sentence says "it"
			r.ID, r.Text = r.ID+effect.about().String(), effect.about().Title()+": "+r.Text
			r.Score = evidence.FoundScore
		case evidence.Log:
			r.Leads = false
		default:
			continue
		}
		rows = append(rows, r)
	}
	return rows
}

// diagnosis returns the subject's diagnosis, which is empty if that is not known.
func (f *Facts) diagnosis() *api.Diagnosis {
	if f.Group != nil {
		return cmp.Or(f.Group.Diagnosis, new(api.Diagnosis))
	}
	return cmp.Or(f.Diagnosis, new(api.Diagnosis))
}

func (f *Facts) currentProblems() (all []problem, more int) {
	add := func(group string, findings ...api.Finding) {
		for i := range findings {
			p := f.ofFinding(group, &findings[i])
			if !findings[i].Background && !slices.ContainsFunc(all, func(known problem) bool { return known.about() == p.about() && known.Kind == p.Kind }) {
				all = append(all, p)
			}
		}
	}
	if f.Status == nil {
		add(f.Subject.Name, f.diagnosis().Findings...)
		for _, r := range f.diagnosis().Related {
			add(r.Group, r.Finding)
		}
	} else {
		add("", f.Status.Findings...)
	}
	if f.Status == nil || f.Status.MetadataFrom == nil { // otherwise another sidecar's metadata is fresher
		add("", f.Causes...)
	}
	if f.Status != nil && f.Status.Attention != nil {
		a := f.Status.Attention
		for i := range a.Groups {
			if add(a.Groups[i].Group, a.Groups[i].Finding); a.Groups[i].Cohort != nil {
				last := &all[len(all)-1]
				last.Headline = humanize.Escape(a.Groups[i].Cohort.Summary) + " For example, " + last.Headline
			}
		}
		represented, _ := merge.Represented(a.Groups)
		more = max(0, min(a.Count-represented, a.Count-a.Explained))
	}
	sorting.StableFunc(all, func(a, b problem) int { return diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity)) })
	return all, more
}

func (f *Facts) ofFinding(group string, found *api.Finding) problem {
	parts := describe.Parts(found).Only(shortanswer.What, shortanswer.Lag)
	p := problem{
		Subject: found.Subject, Kind: found.Kind, Severity: found.Severity, Rows: found.EvidenceRows, explainedBy: found.ExplainedBy,
		Headline: humanize.Escape(shortanswer.Join(parts.Summary(shortanswer.Stamped(f.Clock.TimeOfDay)), describe.AffectedGroups(found.AffectedGroups))),
	}
	if found.Subject == nil {
		p.Group = group
	}
	if found.Since != nil {
		p.Since, p.SinceIsBound = *found.Since, found.SinceIsBound
	}
	if found.Severity == string(diagnose.Info) {
		p.Rows = []api.EvidenceRow{evidence.State(evidence.Facts, "", humanize.Escape(found.Evidence), evidence.FactsScore).EvidenceRow}
		p.Rows = evidence.Limit(p.Rows)
	}
	return p
}

// withIncidents adds the stored evidence to the current problems, and appends the other incidents of the period, the nearest first.
func (f *Facts) withIncidents(all []problem) []problem {
	incidents := slices.DeleteFunc(slices.Clone(f.Incidents), func(i api.Incident) bool { return !i.Overlaps(api.Time(f.Since), api.Time(f.Until)) })
	distance := func(i *api.Incident) int64 {
		at := cmp.Or(f.At, f.Until)
		return max(0, int64(i.Start)-at, at-int64(i.KnownUntil())) / 60_000
	}
	sorting.StableFunc(incidents, func(a, b api.Incident) int {
		return cmp.Or(cmp.Compare(min(distance(&a), 1), min(distance(&b), 1)), cmp.Compare(a.Severity, b.Severity), cmp.Compare(distance(&a), distance(&b)))
	})
	current := len(all)
	for n := range incidents {
		i := &incidents[n]
		isOfIncident := func(p problem) bool { return i.Ongoing && p.about() == subject.OfIncident(i) && p.Incident == "" }
		if at := slices.IndexFunc(all[:current], isOfIncident); at >= 0 {
			all[at].Incident, all[at].Rows = i.ID, evidence.Merge(all[at].Rows, i.Evidence)
		} else if isUnlisted := i.Ongoing && !f.IsPast && i.Subject == nil && f.Subject.Kind == subject.Cluster; !isUnlisted {
			all = append(all, ofIncident(i))
		}
	}
	return all
}

func ofIncident(i *api.Incident) problem {
	p := problem{
		Subject: i.Subject, Group: i.Group, Kind: i.Finding.Kind, Severity: i.Severity, Headline: describe.Story(i) + ".",
		Since: i.Start, SinceIsBound: i.StartIsBound, Incident: i.ID, Rows: i.Evidence, explainedBy: i.ExplainedBy,
	}
	if i.HasEnded() {
		p.End, p.EndIsBound = *i.End, i.EndIsBound
	}
	if i.Cohort != nil {
		p.Headline = humanize.Escape(i.Cohort.Summary) + " For example, " + p.Headline
	}
	return p
}
