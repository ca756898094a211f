package api

import "strings"

// Diagnosis is the result of checking a group or another subject, which is healthy only if no condition is unchecked, it is not idle, every
// finding has the severity "info", and nothing is related or settling.
type Diagnosis struct {
	// Findings lists the group's problems and notable facts, most severe first.
	Findings []Finding `json:"findings"`
	// Related lists up to 10 findings that are reported under other subjects but also concern this one, most relevant first. It is
	// absent if the subject has a problem of its own.
	Related []RelatedFinding `json:"related,omitempty"`
	// UncheckedConditions lists the conditions that could not be checked.
	UncheckedConditions []UncheckedCondition `json:"uncheckedConditions,omitempty"`
	// Idle is true if the group has not been seen to make progress recently, usually because its topics have no traffic.
	Idle bool `json:"idle,omitempty"`
	// SilentTopics is present if the group is idle because its topics are silent, or if one of them has a finding for that.
	SilentTopics *SilentTopics `json:"silentTopics,omitempty"`
	// OpenIncidents lists the group's incidents that have not been seen to end, newest first. It is present only in the
	// response for a single group.
	OpenIncidents []Incident `json:"openIncidents,omitempty"`
	// SettlingIncident is present if the subject has no problem, but this incident is still open, or closed so recently that its alert
	// may still be firing.
	SettlingIncident *Incident `json:"settlingIncident,omitempty"`
}

// Finding is one problem with a group, a broker, a topic or the cluster, or one notable fact about it.
//
// Incidents store the fields that have a CBOR name, so those names must not change.
type Finding struct {
	// Kind identifies the failed condition, such as "crashLoop". Later releases may add kinds.
	Kind string `json:"kind" cbor:"Kind"`
	// Subject is what the finding is about. It is absent for a group.
	Subject *Subject `json:"subject,omitempty" cbor:"-"`
	// ExplainedBy identifies the finding about a broker or the cluster that causes this one, which then has no alert of its own.
	ExplainedBy *FindingID `json:"explainedBy,omitempty" cbor:"ExplainedBy,omitempty"`
	// AffectedGroups is present if the finding makes partitions unavailable that groups depend on.
	AffectedGroups *AffectedGroups `json:"affectedGroups,omitempty" cbor:"-"`
	// Severity is "critical", "warning" or "info".
	Severity string `json:"severity" cbor:"Severity"`
	// Confidence is "certain" or "likely".
	Confidence string `json:"confidence" cbor:"Confidence"`
	// Partitions lists the affected partitions, if the finding concerns particular partitions.
	Partitions Assignment `json:"partitions,omitempty" cbor:"-"`
	// Members lists the IDs of the members that the finding concerns.
	Members []string `json:"members,omitempty" cbor:"-"`
	// Since is when the condition began, or null if that is unknown.
	Since *Time `json:"since" cbor:"-"`
	// SinceIsBound is true if the condition began at or before [Finding.Since], because its start was not observed.
	SinceIsBound bool `json:"sinceIsBound,omitempty" cbor:"-"`
	// Messages counts the lost, skipped, repeated or waiting messages. It is absent if the finding proves no such count.
	Messages *MessageCount `json:"messages,omitempty" cbor:"-"`
	// Background is true for an informational finding that says only where the group began to consume, and nothing about
	// its current progress.
	Background bool `json:"background,omitempty" cbor:"-"`
	// Summary states the finding, without a final period. Its wording may change.
	Summary string `json:"summary" cbor:"Summary"`
	// Evidence says what the finding is based on. Its wording may change.
	Evidence string `json:"evidence,omitempty" cbor:"Evidence,omitempty"`
	// Place says where the fault lies: "cluster", "application", "applicationOrNetwork", "traffic" or "unknown". It is absent
	// for an informational finding, unless the pods explain it. Later releases may add places.
	Place string `json:"place,omitempty" cbor:"Place,omitempty"`
	// PlaceEvidence gives the reason for the place, unless the summary does. Its wording may change.
	PlaceEvidence string `json:"placeEvidence,omitempty" cbor:"-"`
	// Exception names the classes of a failed Kafka Connect task's exception and of its root cause, if the status topic is read. It is
	// absent in a list of groups.
	Exception string `json:"exception,omitempty" cbor:"-"`
	// Remedy says what to do: a fix if that is harmless whatever the cause, and otherwise a check. Its wording may change.
	Remedy string `json:"remedy,omitempty" cbor:"Remedy,omitempty"`
	// Command is the shell command that carries out the remedy, or a part of it.
	Command string `json:"command,omitempty" cbor:"-"`
	// Parts holds the short answer: what is wrong, where, why, and the next step. It is absent in a list of groups.
	Parts []AnswerPart `json:"parts,omitempty" cbor:"Parts,omitempty"`
	// Document lays out the short answer. It is present only in [Status.Findings].
	Document *Document `json:"document,omitempty" cbor:"-"`
	// Differential holds the candidate causes. It is absent for an informational finding, and for a kind that names its
	// own cause. If a cause is supported, the summary, the evidence and the remedy are about that cause.
	Differential *Differential `json:"differential,omitempty" cbor:"-"`
	// Comparison holds the scope, the change of members and the attempts of a stall or a crash loop. It is absent for other
	// findings, and in a list of groups.
	Comparison *Comparison `json:"comparison,omitempty" cbor:"-"`
	// EvidenceRows holds what differs from normal around the problem, the strongest evidence first. It is absent for an informational
	// finding, for a group's finding that another subject explains, and in a list of groups.
	EvidenceRows []EvidenceRow `json:"evidenceRows,omitempty" cbor:"-"`
	// ClientEvent is the position, counted from 1, of the event in the request's [ClientFacts] that the finding rests on.
	ClientEvent int `json:"clientEvent,omitempty" cbor:"-"`
	// Pods identifies the request's [PodFacts] that the leading cause or the next step rests on.
	Pods *PodReference `json:"pods,omitempty" cbor:"-"`
	// ManualURL links to the kind's section in the manual, which says how to confirm the finding and lists known false
	// alarms.
	ManualURL string `json:"manualUrl,omitempty" cbor:"-"`
	// Notification says whether a critical finding has been sent. It is absent if the group's instance sends no notifications,
	// and in a list of groups. A finding that would be critical if a group rule did not ignore the group always has it.
	Notification *Notification `json:"notification,omitempty" cbor:"-"`
}

// MessageCount is a number of messages that may be a lower bound.
type MessageCount struct {
	// Value is the number of messages.
	Value int64 `json:"value"`
	// Bound is "exact", or "atLeast" if the true number may be higher.
	Bound string `json:"bound"`
}

// Problem returns the most severe finding, or nil if there is none above the severity "info". d may be nil.
func (d *Diagnosis) Problem() *Finding {
	if d == nil || len(d.Findings) == 0 || d.Findings[0].Severity == "info" {
		return nil
	}
	return &d.Findings[0]
}

// FullRemedy returns the remedy, followed by its command.
func (f *Finding) FullRemedy() string { return strings.TrimSpace(f.Remedy + " " + f.Command) }
