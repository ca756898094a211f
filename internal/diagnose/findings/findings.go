// Package findings diagnoses groups, brokers, topics and the cluster. A message is processed once and on time only if a chain of conditions
// holds, and each finding reports a condition that fails. docs/findings.md describes them.
//
// A condition that cannot be checked is reported as such, and never counts as holding. The package keeps no state of its
// own, reads no clock and does no I/O. Times are Unix milliseconds, and durations are milliseconds.
package findings

import (
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/rebalance"
)

// Kind identifies the condition that a finding reports as failed. docs/findings.md lists the evidence for each kind.
type Kind string

// Kinds returns all kinds of findings about groups, sorted.
func Kinds() (all []Kind) {
	for _, kind := range diagnose.Kinds() {
		if kind.About() == subject.Group {
			all = append(all, Kind(kind))
		}
	}
	return all
}

// ManualURL returns the URL of the kind's section in the manual.
func (k Kind) ManualURL() string { return diagnose.Kind(k).ManualURL() }

// Problem names the incidents that findings of this kind belong to. Several kinds may share a problem.
func (k Kind) Problem() string { return diagnose.Kind(k).Problem() }

// ConcernsCluster reports whether findings of this kind describe the effect of a problem that cluster health reports.
func (k Kind) ConcernsCluster() bool { return diagnose.Kind(k).Overlaps() == diagnose.Cluster }

// ConcernsPastRebalances reports whether findings of this kind summarize the group's recent rebalances.
func (k Kind) ConcernsPastRebalances() bool {
	return diagnose.Kind(k).Overlaps() == diagnose.PastRebalances
}

// ConcernsOpenRebalance reports whether findings of this kind describe the rebalance in progress.
func (k Kind) ConcernsOpenRebalance() bool {
	return diagnose.Kind(k).Overlaps() == diagnose.OpenRebalance
}

// Was returns the predicate of a sentence about a past finding, such as "was stalled for 6 min". lasted is the duration as text, or ""
// if it is unknown. The wording may change.
func (k Kind) Was(lasted string) string { return diagnose.Kind(k).Was(lasted) }

// Severity says how urgent a finding is.
type Severity string

// These are the severities, most urgent first.
const (
	Critical Severity = "critical" // messages are not being processed, or have been lost
	Warning  Severity = "warning"  // messages are late, repeated or at risk
	Info     Severity = "info"     // worth knowing, and possibly intended
)

// Compare orders severities from the most urgent to the least.
func (s Severity) Compare(other Severity) int {
	return diagnose.Severity(s).Compare(diagnose.Severity(other))
}

// Finding is one problem with a subject, or one notable fact about it.
type Finding struct {
	Kind Kind
	// Subject is the zero value for a finding about a group.
	Subject subject.ID
	// ExplainedBy identifies the finding about a broker or the cluster that causes this one. It is the zero value if there is none.
	ExplainedBy subject.Finding
	// Groups lists, sorted, the groups with members whose partitions or coordinator are unavailable because of this finding.
	// MoreGroups is set if others may be affected too.
	Groups     []string
	MoreGroups bool
	Severity   Severity
	Confidence rebalance.Confidence
	// Partitions maps topic names to the affected partitions, in ascending order. It is nil if the finding does not
	// concern particular partitions.
	Partitions map[string][]int32
	// Members holds the IDs of the members that the finding concerns.
	Members []string
	// Since is when the condition began, or 0 if that is unknown.
	Since int64
	// SinceIsBound is set if the condition began at or before Since, because its start was not observed.
	SinceIsBound bool
	// Messages is the number of lost, skipped, repeated or waiting messages, or 0 if the finding proves no such count.
	// MessagesIsBound is set if the true number may be higher.
	Messages        int64
	MessagesIsBound bool
	// Exception is the first line of a failed Kafka Connect task's stack trace. It may quote a message or a credential, so it
	// must not be stored, logged or sent to a third party.
	Exception string
	// Background is set for an informational finding that says only where the group began to consume, and nothing about
	// its current progress.
	Background bool
	// Ignored is set if the finding would be critical, but a group rule ignores the group.
	Ignored bool
	// ClientEvent is the position, counted from 1, of the event in the view's ClientFacts that the finding rests on, or 0.
	ClientEvent int
	// Pods identifies the view's PodFacts that the leading cause or the next step rests on. It is nil if neither does.
	Pods *podfacts.Reference
	// Summary is a sentence, without a final period, that names the group. Evidence and Remedy are complete sentences,
	// and either may be empty. Names in them are escaped, and their wording may change.
	Summary, Evidence, Remedy string
	// Command is the shell command with which Remedy ends, if it has one. Instruction is the rest of Remedy.
	Instruction, Command string
	// Parts holds what a reader needs first, and Answer words it. Outlook, if not empty, is a sentence that follows its What.
	Parts   shortanswer.Parts
	Answer  shortanswer.Answer
	Outlook string
	// Differential holds the candidate causes. It is nil for an informational finding, and for a kind that names its own cause.
	// If a cause is supported, Summary, Evidence and Remedy are about that cause.
	Differential *rootcause.Result
	// Comparison holds the scope, the change of members and the attempts of a stall. It is nil for other findings.
	Comparison *rootcause.Comparison
	// Place says where the fault lies. It is empty for an informational finding. PlaceEvidence gives the reason in complete
	// sentences, and is empty if the finding's own text does.
	Place         rootcause.Place
	PlaceEvidence string
}

// Report is the diagnosis of one subject, which is healthy only if Unchecked is empty, it is not Idle, no finding is
// more severe than Info, and Related is empty.
type Report struct {
	// Findings is ordered from the most severe finding to the least.
	Findings []Finding
	// Related lists the findings about brokers, topics and the cluster that also concern this subject, most severe first. It is empty
	// if the subject has a problem of its own.
	Related []Finding
	// Unchecked describes each condition that could not be checked, with the reason. Its wording may change.
	Unchecked []string
	// UncheckedConditions holds the parts of each entry of Unchecked.
	UncheckedConditions []shortanswer.Unchecked
	// Idle is set if the group has not been seen to make progress recently, usually because its topics have no traffic.
	Idle bool
	// SilentTopics is nil unless the group is idle because its topics are silent, or one of them has a finding for that.
	SilentTopics *diagnose.SilentTopics
}
