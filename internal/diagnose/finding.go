package diagnose

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// Severity says how urgent a finding is.
type Severity string

// These are the severities, most urgent first.
const (
	Critical Severity = "critical"
	Warning  Severity = "warning"
	Info     Severity = "info"
)

// Compare orders severities from the most urgent to the least.
func (s Severity) Compare(other Severity) int {
	order := []Severity{Info, Warning, Critical}
	return cmp.Compare(slices.Index(order, other), slices.Index(order, s))
}

// Finding is one problem with a subject, or one notable fact about it. api.Finding documents the fields. A rule
// leaves Kind and the text to diagnosis.add, and Confidence too if the finding is certain. Messages stays unknown unless the
// rule proves a count.
type Finding struct {
	Kind          Kind
	Subject       subject.ID
	ExplainedBy   subject.Finding
	Groups        []string
	MoreGroups    bool
	Severity      Severity
	Confidence    rebalance.Confidence
	Partitions    map[string][]int32
	Members       []string
	Since         int64
	SinceIsBound  bool
	Messages      measure.Value
	Background    bool
	Text          wording.Diagnosis
	Parts         shortanswer.Parts
	Answer        shortanswer.Answer
	Differential  *rootcause.Result
	Comparison    *rootcause.Comparison
	Place         rootcause.Place
	PlaceEvidence string
	Exception     string
	Instruction   string
	Command       string
	Ignored       bool
	ClientEvent   int
	Pods          *podfacts.Reference
	// These are documented on incident.Symptom.
	Grace, Until                      int64
	Persists, IsRoutine, IsRecovering bool

	// Brokers lists the brokers that the finding is about. The first is the label of its alert.
	Brokers []kafka.NodeID

	rule *rule
	// reach says which findings about other subjects this one can explain.
	reach reach
	// involves lists the other topics and brokers that the finding is about, unless Brokers or reach implies them.
	involves []subject.ID
	// pending is the rule's value for incident.Symptom.Pending. See diagnosis.pendingFor.
	pending int64
	// isEntrenched is set if the problem is known not to end by itself, so that its rule's Alert.After does not apply.
	isEntrenched bool
	// earliestEffect is when a fault of running brokers can first have affected clients, or 0.
	earliestEffect int64
	// blame is set if the leading cause lies in a broker's listener. suspectedBrokers lists the brokers for which that is possible.
	blame            *blame
	suspectedBrokers []kafka.NodeID
	// numPartitions counts the unavailable partitions, for a finding that does not list them.
	numPartitions int
	// clause states the finding after "because", for the findings that it explains. cause is the finding that ExplainedBy identifies.
	clause string
	cause  *Finding
	// addendum holds a sentence that follows the summary, and optionally the remedy, whichever cause rewrites the text.
	addendum findingText
	// what, why and next, if set, replace the headline, the evidence and the remedy in the short answer. command belongs to next.
	what, next string
	why        shortanswer.Parts
	command    kafkacmd.Command
	// caution follows the fix of the leading cause, for a subject that is not a group.
	caution string
	// impactDetail follows Text.Impact, unless an output lacks the room.
	impactDetail string
	// placeDetail follows PlaceEvidence, except in the short answer.
	placeDetail string
	// ruleText is Text before an inquiry has rewritten it.
	ruleText findingText
	// draft is Text before finishText has worded its times and added the addendum's summary.
	draft findingText
	// sharedID is like rootcause.Candidate.SharedID, for a finding that names its own cause.
	sharedID string
	// event is the offset event that the finding reports, if any.
	event *groups.OffsetEvent
	// lacksPlaceEvidence is set if PlaceEvidence only names a fact that is not known.
	lacksPlaceEvidence bool
	// isConsequence is set if the finding can result from messages being held up: see placeConsequences.
	isConsequence bool
	// isAfterRepair is set if the leading cause has been removed, but its effect lasts.
	isAfterRepair bool
	// yieldsTo is incident.Symptom.YieldsTo.
	yieldsTo []string
}

// Outlook returns the sentence, without a final period, that says how much harm can still be prevented, or "".
func (f *Finding) Outlook() string { return f.addendum.Summary }

// isReplay reports whether the finding is about an unfinished replay.
func (f *Finding) isReplay() bool { return f.event != nil && f.addendum.Summary != "" }

// Report is the diagnosis of one subject, which is healthy only if Unchecked is empty, it is not Idle, no finding is
// more severe than Info, and Related is empty.
type Report struct {
	Findings []Finding // most severe first
	// Related lists the findings about brokers, topics and the cluster that also concern this subject, most severe first. It is empty
	// if the subject has a problem of its own.
	Related   []Finding
	Unchecked []shortanswer.Unchecked
	// Idle is set if the group has not been seen to make progress recently, usually because its topics have no traffic.
	Idle bool
	// SilentTopics is nil unless a group's topics are silent. checkBriefly omits it.
	SilentTopics *SilentTopics
}

// byDuration returns the severity of a condition that has lasted for the given time. If the time is only a bound that
// does not prove a problem, it also reports the subject, such as "the stall", as not checked.
func (d *diagnosis) byDuration(subject string, lasted measure.Value, warningAfter, criticalAfter int64) Severity {
	severity := severityOf(lasted, warningAfter, criticalAfter)
	if severity == Info && !lasted.IsBelow(warningAfter) {
		d.notCheckedIn("the age of "+subject, "", mayBeOlder)
	}
	return severity
}

func severityOf(lasted measure.Value, warningAfter, criticalAfter int64) Severity {
	switch {
	case lasted.Reaches(criticalAfter):
		return Critical
	case lasted.Reaches(warningAfter):
		return Warning
	}
	return Info
}

// mayBeOlder is why the age of a condition went unchecked.
const mayBeOlder = "it may be older than kraftside has observed"

// ifActive returns the given severity for a group with members, and Info for a group without.
func (d *diagnosis) ifActive(severity Severity) Severity {
	if len(d.Members) == 0 {
		return Info
	}
	return severity
}

// unlessDormant returns the given severity, or Info for a group that appears to be abandoned.
func (d *diagnosis) unlessDormant(severity Severity) Severity {
	if d.lag != nil && d.lag.Dormant {
		return Info
	}
	return severity
}
