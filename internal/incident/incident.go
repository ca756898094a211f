// Package incident remembers the problems that groups have had. An incident is one problem of one group, from its start
// to the group's recovery, however often its finding changes in between. docs/incidents.md describes the behavior.
//
// The package reads no clock and does no I/O. Times are Unix milliseconds, and durations are milliseconds.
package incident

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// Incident is one problem of one group. It is stored and sent to peers as CBOR. An Incident that a Log has returned is
// shared, and must not be modified.
type Incident struct {
	// ID is derived from the group, the problem and the first known start. Merge keeps the ID of the earlier incident.
	ID    string `cbor:"ID"`
	Group string `cbor:"Group"`
	// Partition is the group's __consumer_offsets partition.
	Partition int32 `cbor:"Partition"`
	// Problem names the kinds of findings that belong together. A group has at most one open incident per problem.
	Problem string `cbor:"Problem"`

	// Start is when the problem began, or the latest time at which it can have begun if StartIsBound is set.
	Start        int64 `cbor:"Start"`
	StartIsBound bool  `cbor:"StartIsBound,omitempty"`
	// SeenAt is when the group was last diagnosed while the incident was open.
	SeenAt int64 `cbor:"SeenAt"`
	// End is 0 while the incident is open. If EndIsBound is set, the problem ended at some time before End.
	End        int64   `cbor:"End,omitempty"`
	EndIsBound bool    `cbor:"EndIsBound,omitempty"`
	Outcome    Outcome `cbor:"Outcome,omitempty"`
	// ClosedAt is the time of the diagnosis that ended the incident, or 0.
	ClosedAt int64 `cbor:"ClosedAt,omitempty"`
	// LastEvent is the time of the last event, if the incident's finding outlasts its events. It becomes End.
	LastEvent int64 `cbor:"LastEvent,omitempty"`

	// Peak is the latest finding that had the incident's highest severity: see Incident.outranks.
	Peak Finding `cbor:"Peak"`
	// CauseFrom and CauseUntil are the first and last observations of the peak's cause, or 0 if they are unknown.
	CauseFrom  int64 `cbor:"CauseFrom,omitempty"`
	CauseUntil int64 `cbor:"CauseUntil,omitempty"`
	// Phases lists the leading finding over time, oldest first. It is never empty. The middle of a long list is omitted.
	Phases []Phase `cbor:"Phases"`
	Impact Impact  `cbor:"Impact"`

	// Reconstructed is set if the incident was derived from the logs afterward, without consumer lag.
	Reconstructed bool `cbor:"Reconstructed,omitempty"`
	// AlertKind is the kind with which the incident was first sent as a notification, or empty.
	AlertKind string `cbor:"AlertKind,omitempty"`
	// Unchecked is the number of conditions that went unchecked when the problem was last seen. A later diagnosis that
	// checks fewer conditions does not prove a recovery.
	Unchecked int `cbor:"Unchecked,omitempty"`
	// UncheckedNames names those conditions, because checking other ones does not prove a recovery either.
	UncheckedNames []string `cbor:"UncheckedNames,omitempty"`
}

// Outcome says why an incident ended. It is empty while the incident is open.
type Outcome string

// These are the outcomes.
const (
	Recovered Outcome = "recovered"
	Deleted   Outcome = "deleted" // the group was deleted, or has expired
	Retired   Outcome = "retired" // the consumers have been gone for so long that they are no longer expected
	Ignored   Outcome = "ignored" // a group rule now ignores the group
	Unknown   Outcome = "unknown" // the problem could not be checked any longer
)

// Finding is the part of a finding that an incident keeps. Summary has no final period.
type Finding struct {
	Kind       string `cbor:"Kind"`
	Severity   string `cbor:"Severity"`
	Confidence string `cbor:"Confidence"`
	Summary    string `cbor:"Summary"`
	Evidence   string `cbor:"Evidence,omitempty"`
	Remedy     string `cbor:"Remedy,omitempty"`
	// Cause and SharedID identify the leading differential.Candidate, or are empty. Alternatives holds the sentences about
	// the other candidates.
	Cause        string `cbor:"Cause,omitempty"`
	SharedID     string `cbor:"SharedID,omitempty"`
	Alternatives string `cbor:"Alternatives,omitempty"`
	// Place is a differential.Place. It is empty for an informational or a reconstructed finding.
	Place string `cbor:"Place,omitempty"`
}

// FullEvidence returns the evidence, followed by the sentences about the other candidate causes.
func (f *Finding) FullEvidence() string { return strings.TrimSpace(f.Evidence + " " + f.Alternatives) }

// Phase is a period in which an incident's leading finding had one kind and one severity. It lasts until the next phase.
type Phase struct {
	At       int64  `cbor:"At"` // when it was first observed
	Kind     string `cbor:"Kind"`
	Severity string `cbor:"Severity"`
	Summary  string `cbor:"Summary"` // the latest summary
}

// Impact holds the highest values that were observed during an incident. Each is a lower bound, and 0 if unknown.
type Impact struct {
	Partitions int   `cbor:"Partitions,omitempty"`
	Waiting    int64 `cbor:"Waiting,omitempty"`  // messages
	TimeLag    int64 `cbor:"TimeLag,omitempty"`  // age of the oldest waiting message
	Lost       int64 `cbor:"Lost,omitempty"`     // messages that were deleted, skipped or dropped
	Repeated   int64 `cbor:"Repeated,omitempty"` // messages that were consumed again
}

// Max returns the higher value of each field.
func (i Impact) Max(o Impact) Impact {
	return Impact{
		max(i.Partitions, o.Partitions), max(i.Waiting, o.Waiting), max(i.TimeLag, o.TimeLag), max(i.Lost, o.Lost),
		max(i.Repeated, o.Repeated),
	}
}

const (
	// reopenWithin is how soon after its end a problem must return to continue its incident. It bridges the gaps that a
	// rebalance or a restart leaves in a diagnosis.
	reopenWithin = 30_000
	maxPhases    = 12
)

// IsOpen reports whether the problem has not been seen to end.
func (i *Incident) IsOpen() bool { return i.End == 0 }

func newID(group, problem string, start int64) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %d", group, problem, start))
	return hex.EncodeToString(sum[:8])
}

func rank(severity string) int {
	return slices.Index([]string{"info", "warning", "critical"}, severity)
}

// NewestFirst orders incidents by their start, and then by ID.
func NewestFirst(a, b *Incident) int {
	return cmp.Or(cmp.Compare(b.Start, a.Start), cmp.Compare(b.ID, a.ID))
}

// IsSame reports whether two records describe the same incident. Sidecars begin to observe a group at different times, so
// their records need only overlap.
func IsSame(a, b *Incident) bool {
	overlap := a.Start <= max(b.SeenAt, b.End)+reopenWithin && b.Start <= max(a.SeenAt, a.End)+reopenWithin
	return a.Group == b.Group && a.Problem == b.Problem && overlap
}

// Merge combines two records of the same incident. The earlier one supplies the start, and the later observation the end.
// The order of the arguments does not matter.
func Merge(a, b *Incident) *Incident {
	first, second := a, b
	if NewestFirst(a, b) < 0 {
		first, second = b, a
	}
	earlier, latest := first, second
	if cmp.Or(cmp.Compare(max(first.SeenAt, first.ClosedAt), max(second.SeenAt, second.ClosedAt)), cmp.Compare(first.End, second.End)) > 0 {
		earlier, latest = second, first
	}
	out := *latest
	out.ID, out.Start, out.StartIsBound = first.ID, first.Start, first.StartIsBound
	if from, until := earlier.causePeriod(); earlier.outranks(latest) {
		out.Peak, out.CauseFrom, out.CauseUntil = earlier.Peak, from, until
	} else if earlier.Peak.Cause == latest.Peak.Cause {
		out.CauseFrom = min(from, latest.CauseFrom)
	}
	phases := slices.Concat(earlier.Phases, latest.Phases)
	slices.SortStableFunc(phases, func(a, b Phase) int { return cmp.Compare(a.At, b.At) })
	out.Phases = nil
	for _, p := range phases {
		out.Phases = appendPhase(out.Phases, p)
	}
	out.Impact, out.AlertKind = a.Impact.Max(b.Impact), cmp.Or(first.AlertKind, second.AlertKind)
	out.SeenAt = max(a.SeenAt, b.SeenAt)
	out.Reconstructed = a.Reconstructed && b.Reconstructed
	return &out
}

// outranks reports whether i's peak describes the incident better than the peak of a later record. A fix removes the evidence
// for the cause before the group recovers, so a cause is kept until it has been absent for longer than it was seen. The backlog
// that remains is another kind of finding, and never replaces it.
func (i *Incident) outranks(later *Incident) bool {
	peak, next := &i.Peak, &later.Peak
	if peak.Severity != next.Severity {
		return rank(peak.Severity) > rank(next.Severity)
	}
	from, until := i.causePeriod()
	isBacklog, isBrief := next.Cause == "" && next.Kind != peak.Kind, later.SeenAt-until <= until-from
	return peak.Cause != "" && peak.Cause != next.Cause && (isBacklog || isBrief)
}

// causePeriod returns when the peak's cause was seen. A peer's record does not say, so its cause counts for the whole incident.
func (i *Incident) causePeriod() (from, until int64) {
	if i.Peak.Cause == "" {
		return 0, 0
	}
	return cmp.Or(i.CauseFrom, i.Start), cmp.Or(i.CauseUntil, i.SeenAt)
}

// appendPhase adds p to phases, or updates the summary of the last phase if p continues it. It modifies phases.
func appendPhase(phases []Phase, p Phase) []Phase {
	switch n := len(phases); {
	case n > 0 && phases[n-1].Kind == p.Kind && phases[n-1].Severity == p.Severity:
		phases[n-1].Summary = p.Summary
		return phases
	case n >= maxPhases:
		phases = slices.Delete(phases, maxPhases/2, maxPhases/2+1)
	}
	return append(phases, p)
}
