package describe

import (
	"slices"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// AffectedGroups returns a sentence about the groups, or "" if a is nil. Its wording may change.
func AffectedGroups(a *api.AffectedGroups) string {
	if a == nil {
		return ""
	}
	return wording.AffectedGroups(a.Groups, a.More)
}

// quotingSignals lists the findings whose evidence already has the high signals.
var quotingSignals = []string{"writesSlow", "writesDelayed"}

// withoutReportedDelays returns the signals, except for the delays if a finding already states them.
func withoutReportedDelays(d *api.SubjectDiagnosis) []api.Signal {
	if !slices.ContainsFunc(d.Diagnosis.Findings, func(f api.Finding) bool { return f.Kind == "writesSlow" }) {
		return d.Signals
	}
	return slices.DeleteFunc(slices.Clone(d.Signals), func(s api.Signal) bool { return signals.Kind(s.Kind).IsDelay() })
}

// SetAnswer selects the answer from the diagnosis and the incidents, and lays it out, for a reader with the given clock.
func SetAnswer(d *api.SubjectDiagnosis, clock humanize.Clock) {
	var a api.Answer
	date := datingOf(clock)
	lead, related, earlier := d.Diagnosis.Problem(), d.Diagnosis.Related, d.Incidents
	switch {
	case lead != nil:
		describeSubjectFinding(&a, lead, clock)
		a.Also = summarize(d.Diagnosis.Findings[1:], date)
	case len(related) > 0 && !isRemark(&related[0]):
		f := &related[0].Finding
		describeSubjectFinding(&a, f, clock)
		if f.Parts == nil { // a list of groups has only the summary, which names the cause, and the full texts
			a.Why = ""
		}
		a.Also = append([]string{"This is reported under " + ownerOf(&related[0]) + ". " + pointerTo(&related[0])}, describeRelated(related[1:], date)...)
	default:
		a, earlier = calmAnswer(d, date), withoutSettling(&d.Diagnosis, earlier)
	}
	if lead == nil || !slices.Contains(quotingSignals, lead.Kind) {
		high := signals.DescribeHigh(withoutReportedDelays(d), clock.Reference().UnixMilli())
		a.Also = append(a.Also, high[:min(len(high), maxAlso)]...)
	}
	if cause := explainedByOthers(lead); cause != "" {
		a.Also = append(a.Also, cause)
	}
	if recent := recentIncident(clock, earlier); recent != "" {
		a.Also = append(a.Also, recent)
	}
	d.Answer = a
	if lead != nil && lead.AffectedGroups != nil {
		a.Effects = humanize.Escape(Finding(lead, clock).Effects)
	}
	d.Document = document.OfAnswer(&a, document.Extras{})
}

// AddDocuments lays out the short answer of each finding in a status.
func AddDocuments(s *api.Status, clock humanize.Clock) {
	for i := range s.Findings {
		var a api.Answer
		describeFinding(&a, &api.Group{}, &s.Findings[i], datingOf(clock))
		s.Findings[i].Document = new(document.OfAnswer(&a, document.Extras{}))
	}
}

func describeSubjectFinding(a *api.Answer, f *api.Finding, clock humanize.Clock) {
	describeFinding(a, &api.Group{}, f, datingOf(clock))
	a.Effects = shortanswer.Join(a.Effects, AffectedGroups(f.AffectedGroups))
}

// summarize returns a sentence for each of the first few findings.
func summarize(all []api.Finding, date shortanswer.Dating) (sentences []string) {
	for i := range min(len(all), maxAlso) {
		sentences = append(sentences, what(&all[i], date)+".")
	}
	return sentences
}

// calmAnswer returns the answer for a subject without a problem. It is never "ok", because no check sees the writes that a broker
// rejects, or that never arrive.
func calmAnswer(d *api.SubjectDiagnosis, date shortanswer.Dating) api.Answer {
	id, remarks := subject.FromAPI(&d.Subject), slices.Concat(reservations(&d.Diagnosis, date), summarize(d.Diagnosis.Findings, date))
	a := api.Answer{State: api.NoProblemSeen, What: describeHealthy(id), Also: remarks}
	if id.Kind == subject.Topic {
		a.What += " " + describeTraffic(d.Traffic) + " kraftside cannot see writes that fail in a producer."
	}
	switch {
	case len(d.Diagnosis.UncheckedConditions) > 0:
		a.NotChecked = NotChecked(&d.Diagnosis)
		a.State, a.What = "unknown", "No problem is known with "+id.String()+", but some checks could not run."
	case len(remarks) > 0:
		a.State = "info"
	}
	return a
}

// explainedByOthers returns a sentence that refers to the larger outage that a broker's finding is part of, or "". f may be nil.
func explainedByOthers(f *api.Finding) string {
	if f == nil || f.ExplainedBy == nil || subject.FromAPI(f.Subject).Kind != subject.Broker {
		return ""
	}
	return "This is part of a larger problem. See kraftside explain " + subject.FromAPI(&f.ExplainedBy.Subject).Arguments() + "."
}

// describeHealthy says only what the rules about a subject have checked. A replica that a reassignment is still adding is not in
// sync, although its partition is not under-replicated.
func describeHealthy(id subject.ID) string {
	switch id.Kind {
	case subject.Broker:
		return id.Title() + " is registered and not fenced."
	case subject.Topic:
		return id.Title() + " has no offline or under-replicated partition."
	}
	return "All brokers are up, and no partition is under-replicated."
}
