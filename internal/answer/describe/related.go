package describe

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// This file keeps the answer about a subject from reassuring the reader while another answer or an alert reports a problem with it.

// subjectOf returns the subject under which the finding is reported. The cluster's answer omits a finding that another one explains, so
// such a finding counts as reported under the subject of its cause.
func subjectOf(f *api.RelatedFinding) subject.ID {
	if f.ExplainedBy != nil && subject.FromAPI(f.Subject) == subject.OfCluster() {
		return subject.FromAPI(&f.ExplainedBy.Subject)
	}
	return cmp.Or(subject.FromAPI(f.Subject), subject.OfGroup(f.Group))
}

// ownerOf names that subject within a sentence.
func ownerOf(f *api.RelatedFinding) string {
	if f.Subject == nil {
		return "group " + humanize.Name(f.Group)
	}
	return subjectOf(f).String()
}

// isRemark reports whether the finding deserves only a remark in the answer about another subject. That applies to a group's problem
// that has destroyed no message, and whose fault is not known to lie in the cluster or the traffic.
func isRemark(f *api.RelatedFinding) bool {
	isOutside := f.Place == string(rootcause.InCluster) || f.Place == string(rootcause.InTraffic)
	isGroupsOwn := f.Subject == nil && !isOutside && !incident.IsLoss(diagnose.Kind(f.Kind).Problem())
	return isGroupsOwn || f.Severity == string(diagnose.Info)
}

// pointerTo returns a sentence that says where to read more.
func pointerTo(f *api.RelatedFinding) string {
	return "See kraftside explain " + subjectOf(f).Arguments() + "."
}

// AddGroup adds a group's problems that concern the subject to [api.Diagnosis.Related]. A problem concerns the
// topics of its partitions, the broker that explains it, and the cluster if the fault lies there.
// Call SetAnswer afterward.
func AddGroup(d *api.SubjectDiagnosis, group string, of *api.Diagnosis) {
	id, related := subject.FromAPI(&d.Subject), d.Diagnosis.Related
	for _, f := range of.Findings {
		if concerns(&f, id) && f.Severity != string(diagnose.Info) {
			related = append(related, api.RelatedFinding{Group: group, Finding: f})
		}
	}
	sorting.StableFunc(related, mostRelevantFirst)
	d.Diagnosis.Related = related[:min(len(related), api.MaxRelated)]
}

func concerns(f *api.Finding, id subject.ID) bool {
	switch id.Kind {
	case subject.Topic:
		return len(f.Partitions[id.Name]) > 0
	case subject.Broker:
		return f.ExplainedBy != nil && subject.FromAPI(&f.ExplainedBy.Subject) == id
	}
	return f.Place == string(rootcause.InCluster)
}

func mostRelevantFirst(a, b api.RelatedFinding) int {
	switch {
	case isRemark(&a) == isRemark(&b):
		return diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity))
	case isRemark(&a):
		return 1
	}
	return -1
}

// SettlingTime is how long the alert of a closed incident may keep firing. The notifier waits 30 s before it resolves an alert, and
// observes the incident only periodically.
const SettlingTime = time.Minute

// SetSettlingIncident sets [api.Diagnosis.SettlingIncident] from the subject's incidents.
func SetSettlingIncident(d *api.Diagnosis, incidents []api.Incident, now time.Time) {
	isSettling := func(i api.Incident) bool {
		mayHaveAlert := i.AlertKind != "" || i.Subject != nil // only one instance sends those about the cluster
		return i.Ongoing || mayHaveAlert && i.ClosedAt != nil && *i.ClosedAt > api.Time(now.Add(-SettlingTime).UnixMilli())
	}
	if i := slices.IndexFunc(incidents, isSettling); i >= 0 && d.Problem() == nil {
		d.SettlingIncident = &incidents[i]
	}
}

// reservations returns a sentence for each reason not to reassure the reader about a subject that has no problem of its own.
func reservations(d *api.Diagnosis, date shortanswer.Dating) (all []string) {
	if i := d.SettlingIncident; i != nil {
		all = append(all, "It recently "+predicate(i)+", and its recovery is not confirmed yet.")
	}
	return append(all, describeRelated(d.Related, date)...)
}

// describeRelated returns a sentence for each of the first few findings.
func describeRelated(all []api.RelatedFinding, date shortanswer.Dating) (sentences []string) {
	for i := range min(len(all), maxAlso) {
		sentences = append(sentences, what(&all[i].Finding, date)+". "+pointerTo(&all[i]))
	}
	return sentences
}

// withoutSettling omits the incident that the reservations describe.
func withoutSettling(d *api.Diagnosis, all []api.Incident) []api.Incident {
	if d.SettlingIncident == nil {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(i api.Incident) bool { return i.ID == d.SettlingIncident.ID })
}
