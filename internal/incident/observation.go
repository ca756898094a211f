package incident

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Observation is one diagnosis of a subject.
type Observation struct {
	// Group, Subject and Partition are as in Incident.
	Group     string
	Subject   subject.ID
	Partition int32
	At        int64
	// Symptoms lists the findings, most severe first.
	Symptoms []Symptom
	// Outcome is why an incident ends if this observation shows nothing of it. It is empty if the data is not current.
	Outcome Outcome
	// Unchecked counts the conditions that could not be checked, by problem. The entry for "" applies to all problems.
	Unchecked map[string]int
	// UncheckedNames names those conditions.
	UncheckedNames []Condition
	// WaitingSince is the earliest time since which a partition has had a message waiting without advancing, or 0.
	WaitingSince int64
	// Stalls lists the stalled partitions whose offsets no record dates, up to MaxStalls.
	Stalls []Stall
	// Masked lists the kinds of findings whose cause may persist although this observation does not show them. An incident that
	// peaked and ended with such a finding ends with an unknown outcome.
	Masked []string
	// Intermittent lists the kinds of findings that a single observation can miss. Their incidents end after intermittentFor.
	Intermittent []string
	// NumUnchecked is the length of the diagnosis's list of unchecked conditions.
	NumUnchecked int
	// IsSteady is set for a healthy group whose diagnosis is reused. Its informational symptoms and unchecked conditions may be omitted.
	IsSteady bool
	// IsAbridged is set if no cause was sought, because another group of the same cohort serves as the example.
	IsAbridged bool
}

// About returns the subject of the diagnosis.
func (o *Observation) About() subject.ID { return about(o.Subject, o.Group) }

// Condition is something that a diagnosis checks. Problem is the problem that it can hide, or "" for any.
type Condition struct{ Problem, Name string }

// uncheckedFor returns the names of the unchecked conditions that can hide a problem.
func (o *Observation) uncheckedFor(problem string) (names []string) {
	for _, c := range o.UncheckedNames {
		if c.Problem == "" || c.Problem == problem {
			names = append(names, c.Name)
		}
	}
	return names
}

// provesRecovery reports whether an observation without a symptom shows that an incident is over. It must check everything that
// was checked before, and the messages that were held up must have moved.
func (o *Observation) provesRecovery(i *Incident) bool {
	hasNames := len(i.UncheckedNames) > 0 || i.Unchecked == 0 // an earlier release stored only the number
	isNew := func(name string) bool { return hasNames && !slices.Contains(i.UncheckedNames, name) }
	checksLess := o.Unchecked[""]+o.Unchecked[i.Problem] > i.Unchecked || slices.ContainsFunc(o.uncheckedFor(i.Problem), isNew)
	isStillWaiting := i.Impact.Waiting > 0 && o.WaitingSince > 0 && o.WaitingSince <= i.Start
	return !checksLess && !isStillWaiting
}

// Symptom is a finding, with what an incident and its alert need to know about it.
type Symptom struct {
	Diagnosis
	Problem string
	// Since is when the condition began, or 0 if that is unknown. It was no problem until Grace had passed.
	Since, Grace int64
	SinceIsBound bool
	// Until is the time of the last event, for a finding that outlasts the events that it reports. It is 0 otherwise.
	Until  int64
	Impact Impact
	// Current is the short answer at the time of the diagnosis. Unlike Parts, it includes the momentary parts.
	Current shortanswer.Parts
	// Rows is api.Finding.EvidenceRows.
	Rows []api.EvidenceRow
	// YieldsTo names the causes that would explain the finding better than it does, and that the diagnosis neither supports nor
	// contradicts. An incident that has had one of them keeps it.
	YieldsTo []string
	// Brokers, Groups and MoreGroups are as in engine.Finding.
	Brokers    []kafka.NodeID
	Groups     []string
	MoreGroups bool
	// Persists is set for an informational or routine finding that shows that the group has not recovered.
	Persists bool
	// IsRoutine is set for a wait that Kafka's own timers explain. It counts as informational, whatever its severity.
	IsRoutine bool
	// IsRecovering is set for a backlog that is shrinking, which says nothing about what caused it.
	IsRecovering bool
	// OpensAfter is how long the condition must last to be an incident, because the finding itself shows no impact. It may be
	// Never.
	OpensAfter int64
	// SendsAfter is how long it must last to be an alert, if that is longer than usual.
	SendsAfter int64
	// Pending is how long the symptom must be observed without a break to be sent, if no routine event can explain it. It is 0
	// if it must last for notify.for.
	Pending int64

	// Log.Observe sets these. Incident is the open incident that the symptom belongs to, or nil. IsAftermath is set for a warning
	// that remains of an incident that has ended.
	Incident    *Incident
	IsAftermath bool
}

// Never is the Symptom.OpensAfter of a condition that is known to have no impact.
const Never = math.MaxInt64

// IsProblem reports whether the symptom is a warning or critical, and not routine.
func (s *Symptom) IsProblem() bool { return s.Diagnosis.IsProblem() && !s.IsRoutine }

// Leading returns the most severe symptom that keeps an incident open, or nil. A finding about past events leads only if no
// current finding is as severe.
func (o *Observation) Leading(i *Incident) (lead *Symptom) {
	isPast := func(s *Symptom) bool { return s.Until > 0 && o.At-s.Until > aftermath }
	for n := range o.Symptoms {
		switch s := &o.Symptoms[n]; {
		case !i.isContinuedBy(s):
		case lead == nil, !lead.IsProblem() && s.IsProblem(), isPast(lead) && s.IsProblem() && s.Severity == lead.Severity:
			lead = s
		}
	}
	return lead
}

// isContinuedBy reports whether a symptom shows that an incident is not over. The warnings that accompany an outage, such as a
// rebalance storm, do not delay its resolution.
func (i *Incident) isContinuedBy(s *Symptom) bool {
	isCompanion := i.Peak.Severity == critical && s.Severity != critical && (!slices.Contains(i.criticalProblems(), s.Problem) || s.Until > 0)
	return i.Covers(s.Problem) && (s.IsProblem() || s.Persists) && !isCompanion
}
