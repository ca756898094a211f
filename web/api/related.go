package api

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
)

// This file keeps the answer about a subject from reassuring the reader while another answer or an alert reports a problem with it.

// RelatedFinding is a finding that is reported under another subject, but also concerns the diagnosed one.
type RelatedFinding struct {
	// Group is the ID of the group that has the finding. It is absent if the finding has a subject.
	Group string `json:"group,omitempty"`
	Finding
}

// maxRelated limits Diagnosis.Related.
const maxRelated = 10

// about returns the subject under which the finding is reported.
func (f *RelatedFinding) about() subject.ID {
	return cmp.Or(f.Subject.id(), subject.OfGroup(f.Group))
}

// owner names that subject within a sentence.
func (f *RelatedFinding) owner() string {
	if f.Subject == nil {
		return "group " + humanize.Name(f.Group)
	}
	return f.about().String()
}

// isRemark reports whether the finding deserves only a remark in the answer about another subject. That applies to a group's problem
// that has destroyed no message, and whose fault is not known to lie in the cluster or the traffic.
func (f *RelatedFinding) isRemark() bool {
	isOutside := f.Place == string(rootcause.InCluster) || f.Place == string(rootcause.InTraffic)
	isGroupsOwn := f.Subject == nil && !isOutside && !incident.IsLoss(diagnose.Kind(f.Kind).Problem())
	return isGroupsOwn || f.Severity == string(diagnose.Info)
}

// pointer returns a sentence that says where to read more.
func (f *RelatedFinding) pointer() string {
	return "See kraftside explain " + f.about().Arguments() + "."
}

// AddGroup adds a group's problems that concern the subject to [Diagnosis.Related]. A problem concerns the
// topics of its partitions, the broker that explains it, and the cluster if the fault lies there.
// Call [SubjectDiagnosis.SetAnswer] afterward.
func (d *SubjectDiagnosis) AddGroup(group string, of *Diagnosis) {
	id, related := d.Subject.id(), d.Diagnosis.Related
	for _, f := range of.Findings {
		if f.concerns(id) && f.Severity != string(diagnose.Info) {
			related = append(related, RelatedFinding{group, f})
		}
	}
	sorting.StableFunc(related, mostRelevantFirst)
	d.Diagnosis.Related = related[:min(len(related), maxRelated)]
}

func (f *Finding) concerns(id subject.ID) bool {
	switch id.Kind {
	case subject.Topic:
		return len(f.Partitions[id.Name]) > 0
	case subject.Broker:
		return f.ExplainedBy != nil && f.ExplainedBy.Subject.id() == id
	}
	return f.Place == string(rootcause.InCluster)
}

func mostRelevantFirst(a, b RelatedFinding) int {
	switch {
	case a.isRemark() == b.isRemark():
		return diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity))
	case a.isRemark():
		return 1
	}
	return -1
}

// SettlingTime is how long the alert of a closed incident may keep firing. The notifier waits 30 s before it resolves an alert, and
// observes the incident only periodically.
const SettlingTime = time.Minute

// SetSettlingIncident sets [Diagnosis.SettlingIncident] from the subject's incidents.
func (d *Diagnosis) SetSettlingIncident(incidents []Incident, now time.Time) {
	isSettling := func(i Incident) bool {
		mayHaveAlert := i.AlertKind != "" || i.Subject != nil // only one instance sends those about the cluster
		return i.Ongoing || mayHaveAlert && i.ClosedAt != nil && *i.ClosedAt > Time(now.Add(-SettlingTime).UnixMilli())
	}
	if i := slices.IndexFunc(incidents, isSettling); i >= 0 && d.Problem() == nil {
		d.SettlingIncident = &incidents[i]
	}
}

// reservations returns a sentence for each reason not to reassure the reader about a subject that has no problem of its own.
func (d *Diagnosis) reservations() (all []string) {
	if i := d.SettlingIncident; i != nil {
		all = append(all, "It recently "+i.predicate()+", and its recovery is not confirmed yet.")
	}
	return append(all, describeRelated(d.Related)...)
}

// describeRelated returns a sentence for each of the first few findings.
func describeRelated(all []RelatedFinding) (sentences []string) {
	for i := range min(len(all), maxAlso) {
		sentences = append(sentences, humanize.Escape(all[i].short().What)+". "+all[i].pointer())
	}
	return sentences
}

// withoutSettling omits the incident that the reservations describe.
func (d *Diagnosis) withoutSettling(all []Incident) []Incident {
	if d.SettlingIncident == nil {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(i Incident) bool { return i.ID == d.SettlingIncident.ID })
}
