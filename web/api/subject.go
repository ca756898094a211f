package api

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// Subject is what a finding or an incident is about, if that is not a group.
type Subject struct {
	// Kind is "broker", "topic" or "cluster". Later releases may add kinds.
	Kind string `json:"kind"`
	// Name is the broker ID or the topic name. It is absent for the cluster.
	Name string `json:"name,omitempty"`
}

func newSubject(id subject.ID) *Subject {
	if id.IsGroup() {
		return nil
	}
	return &Subject{string(id.Kind), id.Name}
}

// id returns the zero value if s is nil.
func (s *Subject) id() subject.ID {
	if s == nil {
		return subject.ID{}
	}
	return subject.ID{Kind: subject.Kind(s.Kind), Name: s.Name}
}

// FindingID identifies a finding about a broker, a topic or the cluster.
type FindingID struct {
	// Subject is what the finding is about.
	Subject Subject `json:"subject"`
	// Kind is the kind of the finding.
	Kind string `json:"kind"`
}

func newFindingID(f subject.Finding) *FindingID {
	if f.IsZero() {
		return nil
	}
	return &FindingID{Subject{string(f.Subject.Kind), f.Subject.Name}, f.Kind}
}

// Is reports whether id, which may be nil, identifies a finding.
func (id *FindingID) Is(f *Finding) bool {
	return id != nil && f.Subject != nil && *id == FindingID{*f.Subject, f.Kind}
}

func (id *FindingID) record() subject.Finding {
	if id == nil {
		return subject.Finding{}
	}
	return subject.Finding{Subject: id.Subject.id(), Kind: id.Kind}
}

// AffectedGroups lists the groups with members whose partitions or coordinator are unavailable because of a finding.
type AffectedGroups struct {
	// Groups holds the sorted group IDs. Each instance contributes at most 200.
	Groups []string `json:"groups"`
	// More is true if other groups may be affected too.
	More bool `json:"more,omitempty"`
}

func newAffectedGroups(f *diagnose.Finding) *AffectedGroups {
	if len(f.Groups) == 0 {
		return nil
	}
	return &AffectedGroups{f.Groups, f.MoreGroups}
}

// Describe returns a sentence about the groups, or "" if a is nil. Its wording may change.
func (a *AffectedGroups) Describe() string {
	if a == nil {
		return ""
	}
	return wording.AffectedGroups(a.Groups, a.More)
}

// addAffectedGroups adds to some findings the groups that another instance knows for the same findings.
func addAffectedGroups(to, others []Finding) {
	for i := range to {
		f := &to[i]
		n := slices.IndexFunc(others, func(other Finding) bool { return other.Kind == f.Kind && other.Subject.id() == f.Subject.id() })
		switch {
		case n < 0 || others[n].AffectedGroups == nil:
		case f.AffectedGroups == nil:
			f.AffectedGroups = others[n].AffectedGroups
		default:
			ours, theirs := f.AffectedGroups, others[n].AffectedGroups
			all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(ours.Groups, theirs.Groups))))
			f.AffectedGroups = &AffectedGroups{all, ours.More && theirs.More}
		}
	}
}

// SubjectDiagnosis is the response of /v1/diagnosis.
type SubjectDiagnosis struct {
	// Subject is the broker, the topic or the cluster.
	Subject Subject `json:"subject"`
	// Hosts lists the host names that a broker advertises. Older instances omit it.
	Hosts []string `json:"hosts,omitempty"`
	// Traffic is as in [Topic]. It is absent for other subjects.
	Traffic *TopicTraffic `json:"traffic,omitempty"`
	// DiskHistory holds up to 6 hours of a broker's disk usage, oldest first, as far as this instance has learned it since its start.
	// It is present only on request.
	DiskHistory []DiskSpan `json:"diskHistory,omitempty"`
	// TrafficHistory is present only on request, and only for a topic whose traffic is watched.
	TrafficHistory *TrafficHistory `json:"trafficHistory,omitempty"`
	// Answer is what a reader needs to know first.
	Answer Answer `json:"answer"`
	// Diagnosis holds the findings. For the cluster, it includes the findings about its brokers, but none that another one explains.
	// For a subject without a problem, it includes an outage of the cluster that hides the metadata.
	Diagnosis Diagnosis `json:"diagnosis"`
	// Incidents lists the subject's incidents, latest start first.
	Incidents []Incident `json:"incidents"`
	Completeness
}

// NewSubjectDiagnosis converts the report about a broker, a topic or the cluster to its API form.
func NewSubjectDiagnosis(clock humanize.Clock, id subject.ID, r diagnose.Report, incidents IncidentList) *SubjectDiagnosis {
	d := &SubjectDiagnosis{Subject: *newSubject(id), Diagnosis: *NewDiagnosis(r), Incidents: list(incidents.Incidents)}
	d.Completeness = incidents.Completeness
	d.Diagnosis.SetSettlingIncident(d.Incidents, clock.Now)
	d.SetAnswer(clock)
	return d
}

// SetAnswer selects the answer from the diagnosis and the incidents, for a reader with the given clock.
func (d *SubjectDiagnosis) SetAnswer(clock humanize.Clock) {
	var a Answer
	lead, related, earlier := d.Diagnosis.Problem(), d.Diagnosis.Related, d.Incidents
	switch {
	case lead != nil:
		a.describeSubjectFinding(lead, clock)
		a.Also = summarize(d.Diagnosis.Findings[1:])
	case len(related) > 0 && !related[0].isRemark():
		f := &related[0].Finding
		a.describeSubjectFinding(f, clock)
		if f.Answer == nil { // a list of groups has only the summary, which names the cause, and the full texts
			a.Why, a.ShortWhy, a.Next, a.Command = "", "", humanize.Escape(f.instruction()), humanize.Escape(f.Command)
		}
		a.Also = append([]string{"This is reported under " + related[0].owner() + ". " + related[0].pointer()}, describeRelated(related[1:])...)
	default:
		a, earlier = d.calmAnswer(), d.Diagnosis.withoutSettling(earlier)
	}
	if cause := lead.explainedByOthers(); cause != "" {
		a.Also = append(a.Also, cause)
	}
	if recent := recentIncident(clock, earlier); recent != "" {
		a.Also = append(a.Also, recent)
	}
	d.Answer = a
}

func (a *Answer) describeSubjectFinding(f *Finding, clock humanize.Clock) {
	a.describeFinding(&Group{}, f, datingOf(clock))
	a.Effects = shortanswer.Join(a.Effects, f.AffectedGroups.Describe())
}

// summarize returns a sentence for each of the first few findings.
func summarize(all []Finding) (sentences []string) {
	for i := range min(len(all), maxAlso) {
		sentences = append(sentences, humanize.Escape(all[i].short().What)+".")
	}
	return sentences
}

// calmAnswer returns the answer for a subject without a problem. It is never "ok", because no check measures whether writes are slow
// or fail.
func (d *SubjectDiagnosis) calmAnswer() Answer {
	id, remarks := d.Subject.id(), slices.Concat(d.Diagnosis.reservations(), summarize(d.Diagnosis.Findings))
	a := Answer{State: NoProblemSeen, What: describeHealthy(id), Also: remarks}
	if id.Kind == subject.Topic {
		a.What += " " + d.Traffic.describe()
	}
	switch {
	case len(d.Diagnosis.Unchecked) > 0:
		a.NotChecked = humanize.Escape(strings.Join(d.Diagnosis.Unchecked, "; "))
		a.State, a.What = "unknown", "No problem is known with "+id.String()+", but some checks could not run."
	case len(remarks) > 0:
		a.State = "info"
	}
	return a
}

// explainedByOthers returns a sentence that refers to the larger outage that a broker's finding is part of, or "". f may be nil.
func (f *Finding) explainedByOthers() string {
	if f == nil || f.ExplainedBy == nil || f.Subject.id().Kind != subject.Broker {
		return ""
	}
	return "This is part of a larger problem. See kraftside explain " + f.ExplainedBy.Subject.id().Arguments() + "."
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
