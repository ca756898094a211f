// Package findings diagnoses a consumer group. A message is processed once and on time only if a chain of conditions
// holds, and each finding reports a condition that fails:
//
//	availability.go  the partition and the coordinator are available
//	ownership.go     the partition has an owner that subscribes to it
//	stability.go     the group is stable
//	crash_loop.go    members stay long enough to commit
//	evictions.go     members do not keep timing out
//	uncommitted.go   the owner commits
//	progress.go      commits advance fast enough
//	continuity.go    commits move only forward, without gaps, and will continue to do so
//	expiry.go        the coordinator keeps the committed offsets
//
// A condition that cannot be checked is reported as such, and never counts as holding. The package keeps no state, reads
// no clock and does no I/O. Times are Unix milliseconds, and durations are milliseconds.
package findings

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/rebalance"
)

// Kind identifies the condition that a finding reports as failed. docs/findings.md lists the evidence for each kind.
type Kind string

const (
	coordinatorUnavailable Kind = "coordinatorUnavailable"
	partitionsOffline      Kind = "partitionsOffline"
	underMinISR            Kind = "underMinIsr"
	openTransaction        Kind = "openTransaction"
	rebalanceWaiting       Kind = "rebalanceWaiting"
	topicMissing           Kind = "topicMissing"
	topologyInvalid        Kind = "topologyInvalid"
	notSubscribed          Kind = "assignedToNonSubscriber"
	partitionsUnassigned   Kind = "partitionsUnassigned"
	topicDeleted           Kind = "assignedTopicDeleted"
	instanceIDConflict     Kind = "instanceIdConflict"
	crashLoop              Kind = "crashLoop"
	messagesLost           Kind = "messagesLost"
	offsetsOscillate       Kind = "offsetsOscillate"
	offsetsRewound         Kind = "offsetsRewound"
	offsetsSkipped         Kind = "offsetsSkipped"
	offsetsRemoved         Kind = "offsetsRemoved"
	offsetResetApplied     Kind = "offsetResetApplied"
	recordsDropped         Kind = "recordsDropped"
	aheadOfLog             Kind = "aheadOfLog"
	commitsOneShort        Kind = "commitsOneShort"
	stuck                  Kind = "stuck"
	noConsumers            Kind = "noConsumers"
	memberTimeouts         Kind = "memberTimeouts"
	rebalanceStorm         Kind = "rebalanceStorm"
	retentionRisk          Kind = "retentionRisk"
	offsetsExpiring        Kind = "offsetsExpiring"
	hotPartition           Kind = "hotPartition"
	fallingBehind          Kind = "fallingBehind"
	behind                 Kind = "behind"
	unevenAssignment       Kind = "unevenAssignment"
	subscriptionsDiffer    Kind = "subscriptionsDiffer"
	idleMembers            Kind = "idleMembers"
	neverCommitted         Kind = "neverCommitted"
	commitsWithoutMembers  Kind = "commitsWithoutMembers"
)

// kinds orders findings of the same severity, so that a cause precedes its symptoms.
var kinds = []Kind{
	coordinatorUnavailable, partitionsOffline, underMinISR, openTransaction, rebalanceWaiting, topicMissing,
	topologyInvalid, notSubscribed, topicDeleted, partitionsUnassigned, instanceIDConflict, crashLoop, messagesLost,
	recordsDropped, memberTimeouts, offsetsOscillate, offsetsRewound, offsetsSkipped, offsetsRemoved, aheadOfLog,
	commitsOneShort, stuck, neverCommitted, noConsumers, rebalanceStorm, retentionRisk, offsetsExpiring,
	hotPartition, fallingBehind, behind, unevenAssignment, subscriptionsDiffer, idleMembers, offsetResetApplied,
	commitsWithoutMembers,
}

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
	order := []Severity{Info, Warning, Critical}
	return cmp.Compare(slices.Index(order, other), slices.Index(order, s))
}

// Finding is one problem with a group, or one notable fact about it.
type Finding struct {
	Kind       Kind
	Severity   Severity
	Confidence rebalance.Confidence
	// Partitions maps topic names to the affected partitions, in ascending order. It is nil if the finding does not
	// concern particular partitions.
	Partitions map[string][]int32
	// Members holds the IDs of the members that the finding concerns.
	Members []string
	// Since is when the condition began, or 0 if that is unknown.
	Since int64
	// Background is set for an informational finding that says only where the group began to consume, and nothing about
	// its current progress.
	Background bool
	// Summary is a sentence, without a final period, that names the group. Evidence and Remedy are complete sentences,
	// and either may be empty. Names in them are escaped, and their wording may change.
	Summary, Evidence, Remedy string
}

// Report is the diagnosis of one group. The group is healthy only if Unchecked is empty and no finding is more severe
// than Info.
type Report struct {
	// Findings is ordered from the most severe finding to the least.
	Findings []Finding
	// Unchecked describes each condition that could not be checked, with the reason. Its wording may change.
	Unchecked []string
}

// add appends finding f with the given text. A finding is certain unless it says otherwise.
func (r *Report) add(f Finding, text sentence.Diagnosis) {
	f.Summary, f.Evidence, f.Remedy = text.Summary, text.Evidence, text.Remedy
	f.Confidence = cmp.Or(f.Confidence, rebalance.Certain)
	r.Findings = append(r.Findings, f)
}

func (r *Report) has(kinds ...Kind) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return slices.Contains(kinds, f.Kind) })
}

func (r *Report) sort() {
	slices.SortStableFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(a.Severity.Compare(b.Severity), slices.Index(kinds, a.Kind)-slices.Index(kinds, b.Kind))
	})
}
