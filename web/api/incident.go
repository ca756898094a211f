package api

import (
	"cmp"
	"slices"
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
	// Evidence holds the best rows of evidence since the onset. It is present only with `evidence=true`, and in a report.
	Evidence []EvidenceRow `json:"evidence,omitempty"`
	// Reconstructed is true if the incident was derived from the logs afterward, without consumer lag.
	Reconstructed bool `json:"reconstructed,omitempty"`
	// AlertKind is the kind label of the incident's notifications. It is absent if none was sent.
	AlertKind string `json:"alertKind,omitempty"`
	// Cohort is present if the incident stands for those of many groups that began together, which the list omits.
	Cohort *Cohort `json:"cohort,omitempty"`
	// Abridged is true if no cause was sought for this group, because another group of its [Cohort] served as the example.
	Abridged bool `json:"abridged,omitempty"`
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
