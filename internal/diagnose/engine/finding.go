package engine

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// SilentTopics describes the topics of a group that receive no messages.
type SilentTopics struct {
	// Topics is sorted. It lists all of the group's topics if IsAll is set, and otherwise those with a finding.
	Topics []string
	// IsAll is set if the group has no lag and all its topics are silent, so that it has nothing to consume.
	IsAll bool
	// Summary names the topics and the time, as a clause.
	Summary string
	// Reported is the topic with the most severe finding, or "". Why is a sentence with the cause of that finding, or "".
	Reported, Why string
}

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

// Finding is a rule's draft of an api.Finding, which documents the fields. Statement returns the result.
// A rule
// leaves Kind and the text to Diagnosis.Add, and Confidence too if the finding is certain. Messages stays unknown unless the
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
	Differential  *rootcause.Result
	Comparison    *rootcause.Comparison
	Place         rootcause.Place
	PlaceEvidence string
	Exception     string
	Ignored       bool
	ClientEvent   int
	Pods          *podfacts.Reference
	EvidenceRows  []api.EvidenceRow `json:"-"`
	// These are documented on incident.Symptom.
	Grace, Until                      int64
	Persists, IsRoutine, IsRecovering bool

	// Brokers lists the brokers that the finding is about. The first is the label of its alert.
	Brokers []kafka.NodeID

	// CoversSubject is set if the finding supersedes other rules in all partitions, and not only in its own.
	CoversSubject bool

	Intermediate `json:"-"`
}

// Intermediate holds what the rules and the engine note about a finding while they complete it. No output shows it.
type Intermediate struct {
	// Rule is the rule that reported the finding.
	Rule *Rule
	// Backlog completes a headline with the figures that it omits. DefaultNext, if set, is the next step if nothing else suggests one.
	Backlog, DefaultNext string
	// isMuted is set if a rule in the configuration ignores the subject.
	isMuted bool
	// Reach says which findings about other subjects this one can explain.
	Reach Reach
	// Involves lists the other topics and brokers that the finding is about, unless Brokers or Reach implies them.
	Involves []subject.ID
	// Pending is the rule's value for incident.Symptom.Pending. See diagnosis.pendingFor.
	Pending int64
	// IsEntrenched is set if the problem is known not to end by itself, so that its rule's Alert.After does not apply.
	IsEntrenched bool
	// IsUnexpected is set if no routine event accounts for the problem, so that only its alert waits for Alert.After.
	IsUnexpected bool
	// EarliestEffect is when a fault of running brokers can first have affected clients, or 0.
	EarliestEffect int64
	// Blame is set if the leading cause lies in a broker's listener. SuspectedBrokers lists the brokers for which that is possible.
	Blame            *Blame
	SuspectedBrokers []kafka.NodeID
	// NumPartitions counts the unavailable partitions, for a finding that does not list them.
	NumPartitions int
	// Clause states the finding after "because", for the findings that it explains. Cause is the finding that ExplainedBy identifies.
	Clause string
	Cause  *Finding
	// Addendum holds a sentence that follows the summary, and optionally the remedy, whichever cause rewrites the text.
	Addendum wording.Diagnosis
	// What, Why and Next, if set, replace the headline, the evidence and the remedy in the short answer. NextCommand belongs to Next.
	What, Next  string
	Why         shortanswer.Parts
	NextCommand kafkacmd.Command
	// Caution follows the fix of the leading cause, for a subject that is not a group.
	Caution string
	// ImpactDetail follows Text.Impact, unless an output lacks the room.
	ImpactDetail string
	// PlaceDetail follows PlaceEvidence, except in the short answer.
	PlaceDetail string
	// Found holds the rows of evidence that only the finding's own subject or its inquiry knows.
	Found []evidence.Row
	// leadingRow is the evidence.Row.Lead that takes the place of the suspects, or "".
	leadingRow string
	// RuleText is Text before an inquiry has rewritten it.
	RuleText wording.Diagnosis
	// draft is Text before finishText has worded its times and added the addendum's summary.
	draft wording.Diagnosis
	// remedy and command are the two halves of the finished Text.Remedy.
	remedy, command string
	// now words the times for a reader at the time of the diagnosis.
	now shortanswer.Dating
	// SharedID is like rootcause.Candidate.SharedID, for a finding that names its own cause.
	SharedID string
	// OffsetEvent is the offset event that the finding reports, if any.
	OffsetEvent *groups.OffsetEvent
	// LacksPlaceEvidence is set if PlaceEvidence only names a fact that is not known.
	LacksPlaceEvidence bool
	// IsConsequence is set if the finding can result from messages being held up: see placeConsequences.
	IsConsequence bool
	// NamesCause is set if a rule that usually lacks a cause has found one.
	NamesCause bool
	// IsAfterRepair is set if the leading cause has been removed, but its effect lasts.
	IsAfterRepair bool
	// YieldsTo is incident.Symptom.YieldsTo.
	YieldsTo []string
}

// Ignore makes the finding informational, because a rule in the configuration ignores its subject.
func (f *Finding) Ignore() {
	f.Severity, f.Ignored, f.isMuted = Info, f.Severity == Critical, true
}

// isReplay reports whether the finding is about an unfinished replay.
func (f *Finding) isReplay() bool { return f.OffsetEvent != nil && f.Addendum.Summary != "" }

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

// IsOnlyAbout reports whether a finding concerns some partitions, and all of their topics match.
func (f *Finding) IsOnlyAbout(matches func(topic string) bool) bool {
	for topic := range f.Partitions {
		if !matches(topic) {
			return false
		}
	}
	return len(f.Partitions) > 0
}
