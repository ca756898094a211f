// Package incident remembers the problems that groups, brokers, topics and the cluster have had. An incident is one outage or
// other problem of one subject, from its start to the recovery, whichever symptoms it has in between.
// docs/incidents.md describes the behavior.
//
// The package reads no clock and does no I/O. Times are Unix milliseconds, and durations are milliseconds.
//
// A group's owner diagnoses it periodically, and feeds the result to the Log. Alerts are derived in the same pass. An incident
// keeps an account of each explanation, and shows the best one. A finding whose evidence has only faded continues the account of
// its earlier cause (Symptom.YieldsTo).
//
// Incidents have no common identity across sidecars, so backfill and the API merge the records that share a problem and overlap
// in time. Every sidecar with current metadata records the incidents of the cluster and its brokers, so they outlive any one
// sidecar. Only the sidecar that reports the cluster sends them.
package incident

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// Incident is one problem of one subject. It is stored and sent to peers as CBOR. An Incident that a Log has returned is
// shared, and must not be modified.
type Incident struct {
	// ID is derived from the group, the problem and the first known start. Merge keeps the ID of the earlier incident.
	ID    string `cbor:"ID"`
	Group string `cbor:"Group"`
	// Subject is the zero value for a group. For another subject, Group is empty.
	Subject subject.ID `cbor:"Subject,omitzero"`
	// Partition is the group's __consumer_offsets partition, or NoPartition for another subject.
	Partition int32 `cbor:"Partition"`
	// Problem names the kinds of findings that matter most in the incident: see Incident.cover. Others lists the further problems
	// that it covers, sorted. A group has at most one open incident per problem.
	Problem string   `cbor:"Problem"`
	Others  []string `cbor:"Others,omitempty"`
	// Critical lists the problems that have been critical, sorted. It is empty in the records of earlier releases.
	Critical []string `cbor:"Critical,omitempty"`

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

	// Peak is the finding of the best account, with the highest severity that the incident has had.
	Peak Diagnosis `cbor:"Peak"`
	// Accounts lists the best accounts, best first. It is empty in the records of earlier releases.
	Accounts []Account `cbor:"Accounts,omitempty"`
	// Phases lists the leading finding over time, oldest first. It is never empty. A long list omits its shortest phases.
	Phases []Phase `cbor:"Phases"`
	Stalls []Stall `cbor:"Stalls,omitempty"`
	Impact Impact  `cbor:"Impact"`

	// Evidence holds the best rows since the onset, within evidence.MaxBytes. Those that describe a state are from the time of Peak.
	Evidence []api.EvidenceRow `cbor:"Evidence,omitempty"`

	// Reconstructed is set if the incident was derived from the logs afterward, without consumer lag.
	Reconstructed bool `cbor:"Reconstructed,omitempty"`
	// IsAbridged is set if every observation of the incident was: see Observation.IsAbridged.
	IsAbridged bool `cbor:"IsAbridged,omitempty"`
	// AlertKind is the kind with which the incident was first sent as a notification, or empty.
	AlertKind string `cbor:"AlertKind,omitempty"`
	// Unchecked is the number of conditions that went unchecked when the problem was last seen. A later diagnosis that
	// checks fewer conditions does not prove a recovery.
	Unchecked int `cbor:"Unchecked,omitempty"`
	// UncheckedNames names those conditions, because checking other ones does not prove a recovery either.
	UncheckedNames []string `cbor:"UncheckedNames,omitempty"`
}

// NoPartition is the Incident.Partition of a subject that is not a group.
const NoPartition = -1

// About returns the incident's subject.
func (i *Incident) About() subject.ID { return about(i.Subject, i.Group) }

func about(other subject.ID, group string) subject.ID {
	if other.IsGroup() {
		return subject.OfGroup(group)
	}
	return other
}

// Outcome says why an incident ended. It is empty while the incident is open.
type Outcome string

// These are the outcomes.
const (
	Recovered Outcome = "recovered"
	Deleted   Outcome = "deleted" // the group was deleted or has expired, or the broker was unregistered
	Retired   Outcome = "retired" // the consumers have been gone for so long that they are no longer expected
	Ignored   Outcome = "ignored" // a group rule now ignores the group
	Unknown   Outcome = "unknown" // the problem could not be checked any longer
)

// Diagnosis is a finding as an incident keeps it. The finding has only its stored fields, its lasting parts, and absolute times. Its
// differential is reduced to the leading cause.
type Diagnosis struct {
	api.Finding
	// Cause and SharedID identify the leading rootcause.Candidate, or are empty. Alternatives holds the sentences about
	// the other candidates.
	Cause        string `cbor:"Cause,omitempty"`
	SharedID     string `cbor:"SharedID,omitempty"`
	Alternatives string `cbor:"Alternatives,omitempty"`
	// IsAfterRepair is set if the cause has been removed, but its effect lasts. The finding then has another remedy.
	IsAfterRepair bool `cbor:"IsAfterRepair,omitempty"`
	// StoredAnswer is only read: Log.Restore turns it into parts.
	StoredAnswer *shortanswer.Answer `cbor:"Answer,omitempty"`
}

// explainer returns the finding about another subject that causes this one, or the zero value.
func (f *Diagnosis) explainer() subject.Finding { return subject.FindingFromAPI(f.ExplainedBy) }

// IsProblem reports whether the finding is a warning or critical.
func (f *Diagnosis) IsProblem() bool { return rank(f.Severity) > 0 }

// Impact holds the highest values that were observed during an incident. Each is a lower bound, and 0 if unknown.
type Impact struct {
	Partitions int   `cbor:"Partitions,omitempty"`
	Waiting    int64 `cbor:"Waiting,omitempty"`  // messages
	TimeLag    int64 `cbor:"TimeLag,omitempty"`  // age of the oldest waiting message
	Lost       int64 `cbor:"Lost,omitempty"`     // messages that were deleted, skipped or dropped
	Repeated   int64 `cbor:"Repeated,omitempty"` // messages that were consumed again
	Groups     int   `cbor:"Groups,omitempty"`   // groups that a problem of another subject affected
}

// Max returns the higher value of each field.
func (i Impact) Max(o Impact) Impact {
	return Impact{
		max(i.Partitions, o.Partitions), max(i.Waiting, o.Waiting), max(i.TimeLag, o.TimeLag), max(i.Lost, o.Lost),
		max(i.Repeated, o.Repeated), max(i.Groups, o.Groups),
	}
}

// reopenWithin is how soon after its end a problem must return to continue its incident. It bridges the gaps that a rebalance or a
// restart leaves in a diagnosis.
const reopenWithin = 30_000

// Progress is the problem of messages that are held up.
const Progress = "progress"

// IsLoss reports whether a problem is about messages that will never be processed. A recovery does not undo that, so such a problem
// never shares an incident with the others.
func IsLoss(problem string) bool { return problem == "loss" || problem == "offsetsJumped" }

// Covers reports whether the findings of a problem belong to the incident.
func (i *Incident) Covers(problem string) bool {
	return i.Problem == problem || slices.Contains(i.Others, problem)
}

func (i *Incident) criticalProblems() []string {
	if i.Critical == nil && i.Peak.Severity == critical {
		return []string{i.Problem}
	}
	return i.Critical
}

func union(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// cover makes i cover the problems of two records. Its main problem is Progress if either has that, and otherwise the more
// severe record's problem.
func (i *Incident) cover(a, b *Incident) {
	main := a.Problem
	if isWorse := rank(b.Peak.Severity) > rank(a.Peak.Severity); b.Problem == Progress || isWorse && main != Progress {
		main = b.Problem
	}
	others := slices.DeleteFunc(union(a.Others, b.Others, []string{a.Problem, b.Problem}), func(p string) bool { return p == main })
	i.Problem, i.Others, i.Critical = main, append([]string(nil), others...), union(a.criticalProblems(), b.criticalProblems())
}

// IsOpen reports whether the problem has not been seen to end.
func (i *Incident) IsOpen() bool { return i.End == 0 }

func newID(of subject.ID, problem string, start int64) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s%q %q %d", of.Kind, of.Name, problem, start))
	return hex.EncodeToString(sum[:8])
}

const info, warning, critical = "info", "warning", "critical"

func rank(severity string) int { return slices.Index([]string{info, warning, critical}, severity) }

// NewestFirst orders incidents by their start, and then by ID.
func NewestFirst(a, b *Incident) int {
	return cmp.Or(cmp.Compare(b.Start, a.Start), cmp.Compare(b.ID, a.ID))
}

// IsSame reports whether two records describe the same incident. Sidecars begin to observe a group at different times, so
// their records need only overlap.
func IsSame(a, b *Incident) bool {
	return coincide(a, b) && (a.Covers(b.Problem) || b.Covers(a.Problem))
}

// coincide reports whether two incidents of a subject overlap, and could have been one.
func coincide(a, b *Incident) bool {
	overlap := a.Start <= max(b.SeenAt, b.End)+reopenWithin && b.Start <= max(a.SeenAt, a.End)+reopenWithin
	return a.About() == b.About() && IsLoss(a.Problem) == IsLoss(b.Problem) && overlap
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
	out := merge(first, earlier.observedAfter(latest), latest.observedAfter(earlier))
	out.cover(first, second)
	out.AlertKind = cmp.Or(first.AlertKind, second.AlertKind)
	return out
}

// merge combines the observations of two records, of which first has the earlier start.
func merge(first, earlier, latest *Incident) *Incident {
	out := *latest
	out.ID, out.Start, out.StartIsBound = first.ID, first.Start, first.StartIsBound
	out.tell(earlier, latest)
	if isLatestPeak := out.Peak.explanation() == latest.Peak.explanation() && out.Peak.Summary == latest.Peak.Summary; isLatestPeak {
		out.Evidence = evidence.Merge(latest.Evidence, earlier.Evidence)
	} else {
		out.Evidence = evidence.Merge(earlier.Evidence, latest.Evidence)
	}
	out.Impact, out.Stalls = earlier.Impact.Max(latest.Impact), mergeStalls(earlier.Stalls, latest.Stalls)
	out.SeenAt, out.Reconstructed = max(earlier.SeenAt, latest.SeenAt), earlier.Reconstructed && latest.Reconstructed
	out.IsAbridged = earlier.IsAbridged && latest.IsAbridged
	return &out
}
