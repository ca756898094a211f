package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// IncidentList is the response of /v1/incidents.
type IncidentList struct {
	// Incidents lists the incidents, latest start first.
	Incidents []Incident `json:"incidents"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// Incident is one problem of one subject, from its start to the recovery, even if its finding changes in between.
type Incident struct {
	// ID identifies the incident. It changes if another instance turns out to have seen an earlier start.
	ID string `json:"id"`
	// Group is the group ID. The group may no longer exist. It is empty if [Incident.Subject] is present.
	Group string `json:"group"`
	// Subject is present if the incident is about a broker, a topic or the cluster. Lists have such incidents only on request.
	Subject *Subject `json:"subject,omitempty"`
	// ExplainedBy is present if the incident is only an effect of a finding about another subject, which has its own incident.
	ExplainedBy *FindingID `json:"explainedBy,omitempty"`
	// Problem names the kinds of findings that matter most in the incident. It is "progress" if messages were held up. A group has
	// at most one open incident per problem. Later releases may add problems.
	Problem string `json:"problem"`
	// OtherProblems lists the further problems that overlapped it, and are part of the incident.
	OtherProblems []string `json:"otherProblems,omitempty"`
	// Start is when the problem began.
	Start Time `json:"start"`
	// StartIsBound is true if the problem began at or before [Incident.Start], because its start was not observed.
	StartIsBound bool `json:"startIsBound,omitempty"`
	// End is when the problem ended. It is null while the incident is open.
	End *Time `json:"end"`
	// EndIsBound is true if the problem ended at or before [Incident.End], because its end was not observed.
	EndIsBound bool `json:"endIsBound,omitempty"`
	// Outcome says why the incident ended, and is null while it is open. Later releases may add outcomes.
	//   - recovered: the problem is gone.
	//   - deleted: the group was deleted or has expired, or the broker was unregistered.
	//   - retired: the consumers have been gone for so long that they are no longer expected.
	//   - ignored: a group rule now ignores the group.
	//   - unknown: the problem could not be checked any longer, so it may have continued.
	Outcome *string `json:"outcome"`
	// ClosedAt is when the incident was closed, which can be later than its end. It is absent while the incident is open.
	ClosedAt *Time `json:"closedAt,omitempty"`
	// LastSeen is when the group was last diagnosed while the incident was open.
	LastSeen Time `json:"lastSeen"`
	// Ongoing is true if the incident is open and was seen in the last two minutes. An open incident that is not ongoing
	// may have ended unobserved.
	Ongoing bool `json:"ongoing"`
	// Severity is the incident's peak severity: "critical" or "warning".
	Severity string `json:"severity"`
	// Finding tells the incident's story. It is the finding with the best evidence that lasted longest, with the peak severity.
	// It names no partitions, members or times.
	Finding Finding `json:"finding"`
	// Cause identifies the cause that the finding leads with. It is absent if the cause is unknown, or if the finding's kind
	// names it.
	Cause string `json:"cause,omitempty"`
	// AfterRepair is true if the finding says that its cause had already been removed.
	AfterRepair bool `json:"afterRepair,omitempty"`
	// SharedID is the same as [Differential.SharedID]. Incidents that overlap in time and have the same value have one cause.
	SharedID string `json:"sharedId,omitempty"`
	// Phases lists the leading finding over time, oldest first. It is never empty. A long list omits its shortest phases.
	Phases []IncidentPhase `json:"phases"`
	// Impact holds the highest values that were observed during the incident.
	Impact IncidentImpact `json:"impact"`
	// Reconstructed is true if the incident was derived from the logs afterward, without consumer lag.
	Reconstructed bool `json:"reconstructed,omitempty"`
	// AlertKind is the kind label of the incident's notifications. It is absent if none was sent.
	AlertKind string `json:"alertKind,omitempty"`
}

// IncidentPhase is a period in which an incident's leading finding had one kind, severity and cause. It lasts until the next
// phase.
type IncidentPhase struct {
	// At is when the phase was first observed.
	At Time `json:"at"`
	// Kind is the kind of the finding.
	Kind string `json:"kind"`
	// Severity is the severity of the finding.
	Severity string `json:"severity"`
	// Summary is the finding's latest summary in the phase, without a final period. Its wording may change.
	Summary string `json:"summary"`
	// Cause is as in [Incident.Cause].
	Cause string `json:"cause,omitempty"`
	// AfterRepair is as in [Incident.AfterRepair].
	AfterRepair bool `json:"afterRepair,omitempty"`
}

// IncidentImpact holds the highest values that were observed during an incident. Each is a lower bound, and is absent if
// it is zero or unknown.
type IncidentImpact struct {
	// Partitions is the number of affected partitions.
	Partitions int `json:"partitions,omitempty"`
	// WaitingMessages is the number of messages that waited to be consumed.
	WaitingMessages int64 `json:"waitingMessages,omitempty"`
	// TimeLagMs is the age of the oldest waiting message, in milliseconds.
	TimeLagMs int64 `json:"timeLagMs,omitempty"`
	// LostMessages is the number of messages that were skipped, dropped, or deleted before they were committed.
	LostMessages int64 `json:"lostMessages,omitempty"`
	// RepeatedMessages is the number of messages that were consumed again.
	RepeatedMessages int64 `json:"repeatedMessages,omitempty"`
	// Groups is the number of groups that a problem of a broker or the cluster affected.
	Groups int `json:"groups,omitempty"`
}

// ongoingWithin is how recently an open incident must have been seen to count as ongoing. It spans a coordinator move or
// an instance restart, during which no instance diagnoses the group.
const ongoingWithin = 2 * time.Minute

// NewIncident converts an incident to its API form as of now.
func NewIncident(i *incident.Incident, now time.Time) Incident {
	out := Incident{
		ID: i.ID, Group: i.Group, Problem: i.Problem, OtherProblems: i.Others, Start: Time(i.Start), StartIsBound: i.StartIsBound,
		End: timeOf(i.End), EndIsBound: i.EndIsBound, Outcome: text(string(i.Outcome)), LastSeen: Time(i.SeenAt),
		Ongoing: i.IsOpen() && now.Sub(time.UnixMilli(i.SeenAt)) <= ongoingWithin, Severity: i.Peak.Severity,
		Finding: Finding{
			Kind: i.Peak.Kind, Severity: i.Peak.Severity, Confidence: i.Peak.Confidence, Summary: i.Peak.Summary,
			Evidence: i.Peak.FullEvidence(), Remedy: i.Peak.Remedy, Place: i.Peak.Place, ManualURL: diagnose.Kind(i.Peak.Kind).ManualURL(),
			Answer: newFindingAnswer(i.Peak.Answer), Parts: newAnswerParts(i.Peak.Parts),
			Subject: newSubject(i.Subject), ExplainedBy: newFindingID(i.Peak.ExplainedBy),
		},
		Phases: make([]IncidentPhase, len(i.Phases)),
		Impact: IncidentImpact{
			Partitions: i.Impact.Partitions, WaitingMessages: i.Impact.Waiting, TimeLagMs: i.Impact.TimeLag,
			LostMessages: i.Impact.Lost, RepeatedMessages: i.Impact.Repeated, Groups: i.Impact.Groups,
		},
		Subject: newSubject(i.Subject), ExplainedBy: newFindingID(i.ExplainedBy()),
		ClosedAt: timeOf(i.ClosedAt), Reconstructed: i.Reconstructed, AlertKind: i.AlertKind,
		Cause: i.Peak.Cause, SharedID: i.Peak.SharedID, AfterRepair: i.Peak.IsAfterRepair,
	}
	for at, p := range i.Phases {
		out.Phases[at] = IncidentPhase{
			At: Time(p.At), Kind: p.Kind, Severity: p.Severity, Summary: p.Summary, Cause: p.Cause, AfterRepair: p.IsAfterRepair,
		}
	}
	return out
}

// About returns the incident's subject.
func (i *Incident) About() subject.ID {
	if i.Subject == nil {
		return subject.OfGroup(i.Group)
	}
	return i.Subject.id()
}

// HasEnded reports whether the problem is known to be over. It is false if the incident is open, or if it was closed only
// because the problem could not be checked any longer.
func (i *Incident) HasEnded() bool {
	return i.End != nil && (i.Outcome == nil || *i.Outcome != "unknown")
}

// KnownUntil returns the latest time at which the problem is known to have existed.
func (i *Incident) KnownUntil() Time {
	if i.HasEnded() && !i.EndIsBound {
		return *i.End
	}
	return i.LastSeen
}

// Overlaps reports whether the incident was open at any time of a period, or may have been because its end was seen late.
func (i *Incident) Overlaps(since, until Time) bool {
	return i.Start <= until && (i.Ongoing || *cmp.Or(i.End, &i.LastSeen) >= since)
}

// PhaseAt returns the phase at a time during the incident, and when that phase ended or was last seen. The first phase also stands
// for the time before it was observed. Phases must not be empty.
func (i *Incident) PhaseAt(at Time) (phase *IncidentPhase, until Time) {
	next := slices.IndexFunc(i.Phases[1:], func(p IncidentPhase) bool { return p.At > at }) + 1
	if next == 0 {
		return &i.Phases[len(i.Phases)-1], i.KnownUntil()
	}
	return &i.Phases[next-1], i.Phases[next].At
}

// record is the inverse of NewIncident, for the fields that incident.Merge needs or that clients see.
func (i *Incident) record() *incident.Incident {
	f := &i.Finding
	out := &incident.Incident{
		ID: i.ID, Group: i.Group, Problem: i.Problem, Others: i.OtherProblems, Start: int64(i.Start), StartIsBound: i.StartIsBound,
		Subject: i.Subject.id(), SeenAt: int64(i.LastSeen), EndIsBound: i.EndIsBound,
		Peak: incident.Finding{
			Kind: f.Kind, Severity: f.Severity, Confidence: f.Confidence, Summary: f.Summary, Evidence: f.Evidence,
			Remedy: f.Remedy, Place: f.Place, Cause: i.Cause, SharedID: i.SharedID, IsAfterRepair: i.AfterRepair,
			Parts: partsOf(f.Parts), ExplainedBy: f.ExplainedBy.record(),
		},
		Impact: incident.Impact{
			Partitions: i.Impact.Partitions, Waiting: i.Impact.WaitingMessages, TimeLag: i.Impact.TimeLagMs,
			Lost: i.Impact.LostMessages, Repeated: i.Impact.RepeatedMessages, Groups: i.Impact.Groups,
		},
		Reconstructed: i.Reconstructed, AlertKind: i.AlertKind,
	}
	if f.Answer != nil {
		out.Peak.Answer = shortanswer.Answer(*f.Answer)
	}
	if i.End != nil {
		out.End = int64(*i.End)
	}
	if i.ClosedAt != nil {
		out.ClosedAt = int64(*i.ClosedAt)
	}
	if i.Outcome != nil {
		out.Outcome = incident.Outcome(*i.Outcome)
	}
	for _, p := range i.Phases {
		out.Phases = append(out.Phases, incident.Phase{
			At: int64(p.At), Kind: p.Kind, Severity: p.Severity, Summary: p.Summary, Cause: p.Cause, IsAfterRepair: p.AfterRepair,
		})
	}
	return out
}

// SplitIncidents separates the incidents of groups from the others, and keeps their order. ofGroups is never nil.
func SplitIncidents(all []Incident) (ofGroups, others []Incident) {
	ofGroups = []Incident{}
	for _, i := range all {
		if i.Subject == nil {
			ofGroups = append(ofGroups, i)
		} else {
			others = append(others, i)
		}
	}
	return ofGroups, others
}

// WithoutEffects returns the incidents without those that are only the effect of another one in the list.
func WithoutEffects(all []Incident) []Incident {
	_, others := SplitIncidents(all)
	return slices.DeleteFunc(slices.Clone(all), func(effect Incident) bool {
		return effect.ExplainedBy != nil && slices.ContainsFunc(others, func(cause Incident) bool {
			return *cause.Subject == effect.ExplainedBy.Subject && cause.Overlaps(effect.Start, effect.KnownUntil())
		})
	})
}

// CompareIncidents is the sort order of incident lists, which is the latest start first.
func CompareIncidents(a, b *Incident) int {
	return cmp.Or(cmp.Compare(b.Start, a.Start), cmp.Compare(b.ID, a.ID))
}

// JoinIncidents merges the records that describe the same incident, and returns the incidents newest first.
func JoinIncidents(lists ...[]Incident) []Incident {
	newestFirst := func(a, b Incident) int { return CompareIncidents(&a, &b) }
	all := slices.Concat(lists...)
	sorting.Func(all, newestFirst)
	joined, bySubject := []Incident{}, make(map[subject.ID][]int)
	for _, i := range slices.Backward(all) {
		record := i.record()
		if n := slices.IndexFunc(bySubject[i.About()], func(at int) bool { return incident.IsSame(joined[at].record(), record) }); n >= 0 {
			at := bySubject[i.About()][n]
			merged := NewIncident(incident.Merge(joined[at].record(), record), time.Time{})
			// Each instance has judged its own record by its own clock.
			merged.Ongoing = merged.End == nil && (joined[at].Ongoing || i.Ongoing)
			merged.ExplainedBy = i.ExplainedBy
			if joined[at].ExplainedBy == nil { // only the instances have all accounts
				merged.ExplainedBy = nil
			}
			for _, source := range []*Finding{&joined[at].Finding, &i.Finding} {
				if source.Kind == merged.Finding.Kind && source.ManualURL != "" {
					merged.Finding.ManualURL = source.ManualURL // only the instances know their manual-url
				}
			}
			joined[at] = merged
			continue
		}
		bySubject[i.About()], joined = append(bySubject[i.About()], len(joined)), append(joined, i)
	}
	sorting.Func(joined, newestFirst)
	return joined
}
