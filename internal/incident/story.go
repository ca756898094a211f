package incident

import (
	"cmp"
	"slices"
	"sort"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// This file chooses the finding that tells an incident's story. The latest finding cannot, because a repair changes the evidence
// before the group recovers: a dead consumer's replacement looks stalled until its first commit.

// Account is one explanation of an incident: the findings that had the same kind, cause and place, either before or after
// the cause was removed.
type Account struct {
	// Diagnosis is the latest of them that had their highest severity and their highest number of Partitions.
	Diagnosis  Diagnosis `cbor:"Finding"`
	Partitions int       `cbor:"Partitions,omitempty"`
	// Lasted is how long they led the diagnosis, of which they were critical for CriticalFor.
	Lasted      int64 `cbor:"Lasted,omitempty"`
	CriticalFor int64 `cbor:"CriticalFor,omitempty"`
}

// Phase is a period in which an incident's leading finding had one kind, severity and cause. It lasts until the next phase.
type Phase struct {
	At       int64  `cbor:"At"` // when it was first observed
	Kind     string `cbor:"Kind"`
	Severity string `cbor:"Severity"`
	Summary  string `cbor:"Summary"` // the latest summary
	Cause    string `cbor:"Cause,omitempty"`
	// IsAfterRepair is set if the cause had already been removed.
	IsAfterRepair bool `cbor:"IsAfterRepair,omitempty"`
}

func (f *Diagnosis) phase(at int64) Phase {
	return Phase{at, f.Kind, f.Severity, f.Summary, f.Cause, f.IsAfterRepair}
}

// explanation is the part of a finding that both a phase and an account keep constant.
type explanation struct {
	kind, cause   string
	isAfterRepair bool
}

func (f *Diagnosis) explanation() explanation { return explanation{f.Kind, f.Cause, f.IsAfterRepair} }
func (p *Phase) explanation() explanation     { return explanation{p.Kind, p.Cause, p.IsAfterRepair} }

const (
	maxAccounts = 6
	maxPhases   = 12
	// briefPhase is longer than a restarted consumer takes to join its group and commit.
	briefPhase = 30_000
)

func (a *Account) matches(f *Diagnosis) bool {
	return a.Diagnosis.explanation() == f.explanation() && a.Diagnosis.Place == f.Place && a.Diagnosis.explainer() == f.explainer()
}

// recoveryTime is how long clients may take to recover from a fault of the cluster.
const recoveryTime = 120_000

// ExplainedBy returns the finding about another subject of which the incident is only an effect, or the zero value. An incident
// that had its own alert, or that went on without that cause for longer than clients take to recover, stands on its own.
func (i *Incident) ExplainedBy() (cause subject.Finding) {
	for _, a := range slices.Backward(i.accounts()) {
		hasOwnCause := a.Diagnosis.explainer().IsZero() && a.Lasted > recoveryTime
		if hasOwnCause || i.AlertKind != "" {
			return subject.Finding{}
		}
		cause = cmp.Or(a.Diagnosis.explainer(), cause)
	}
	return cause
}

// weight returns whether an account was critical for more than a moment, as 0 or 1, and its duration. Evidence multiplies the
// duration, so that a cause outlives its fix, but not a much longer phase.
func (a *Account) weight() (tier int, weighted int64) {
	if weighted = a.Lasted; a.CriticalFor >= briefPhase {
		tier, weighted = 1, a.CriticalFor
	}
	switch {
	case a.Diagnosis.Cause != "":
		weighted *= 4
	case a.Diagnosis.Place != "" && a.Diagnosis.Place != unknownPlace:
		weighted *= 2
	}
	return tier, weighted
}

// unknownPlace is rootcause.UnknownPlace.
const unknownPlace = "unknown"

func bestFirst(a, b Account) int {
	tierA, weightA := a.weight()
	tierB, weightB := b.weight()
	return cmp.Or(tierB-tierA, cmp.Compare(weightB, weightA), rank(b.Diagnosis.Severity)-rank(a.Diagnosis.Severity))
}

// accounts returns the incident's accounts. A record from the API or from an earlier release has only its peak, whose duration
// the phases give.
func (i *Incident) accounts() []Account {
	if len(i.Accounts) > 0 || !i.Peak.IsProblem() {
		return i.Accounts
	}
	a := Account{Diagnosis: i.Peak, Partitions: i.Impact.Partitions}
	hasCauses := slices.ContainsFunc(i.Phases, func(p Phase) bool { return p.Cause != "" })
	for n, p := range i.Phases {
		if p.explanation() == i.Peak.explanation() || p.Kind == i.Peak.Kind && !hasCauses {
			from := p.At
			if n == 0 {
				from = i.Start
			}
			a.extend(p.Severity, i.phaseEnd(n)-from)
		}
	}
	return []Account{a}
}

func (i *Incident) phaseEnd(n int) int64 {
	if n+1 < len(i.Phases) {
		return i.Phases[n+1].At
	}
	return max(i.SeenAt, i.Phases[n].At)
}

func (a *Account) extend(severity string, by int64) {
	if rank(severity) > 0 {
		a.Lasted += by
	}
	if severity == critical {
		a.CriticalFor += by
	}
}

// accountFor returns the account that a symptom continues, after it has led for the given time. A symptom whose evidence has only faded
// continues the account that still had the cause, unless that cause showed only for a moment.
func (i *Incident) accountFor(s *Symptom, elapsed int64) Account {
	var a Account
	known := i.accounts()
	hasBetterCause := func(a Account) bool {
		isSameProblem := a.Diagnosis.Kind == s.Kind && a.Diagnosis.explainer() == s.explainer()
		return isSameProblem && a.Lasted >= briefPhase && slices.Contains(s.YieldsTo, a.Diagnosis.Cause)
	}
	if n := slices.IndexFunc(known, hasBetterCause); n >= 0 {
		a = known[n]
	} else {
		if n := slices.IndexFunc(known, func(a Account) bool { return a.matches(&s.Diagnosis) }); n >= 0 {
			a = known[n]
		}
		a.Diagnosis, a.Partitions = s.Diagnosis, s.Impact.Partitions
	}
	if !s.IsRecovering {
		a.extend(s.Severity, elapsed)
	}
	return a
}

// observedAfter returns the record without the time that its first finding was credited with before it was observed, if another
// record shows a different finding then.
func (i *Incident) observedAfter(other *Incident) *Incident {
	if len(i.Phases) == 0 {
		return i
	}
	first := &i.Phases[0]
	next := sort.Search(len(other.Phases), func(n int) bool { return other.Phases[n].At >= first.At })
	if next == 0 || other.Phases[next-1].explanation() == first.explanation() {
		return i
	}
	out, credit := *i, first.At-i.Start
	out.Accounts = slices.Clone(i.accounts())
	for n := range out.Accounts {
		if a := &out.Accounts[n]; a.Diagnosis.explanation() == first.explanation() && a.Lasted >= credit {
			a.Lasted, a.CriticalFor = a.Lasted-credit, max(0, a.CriticalFor-credit)
			break
		}
	}
	return &out
}

// tell sets the phases, the accounts and the peak from two records of the incident. Sidecars continue each other's records, so
// their durations overlap, and are not added.
func (i *Incident) tell(earlier, latest *Incident) {
	phases := slices.Concat(earlier.Phases, latest.Phases)
	sorting.StableFunc(phases, func(a, b Phase) int { return cmp.Compare(a.At, b.At) })
	i.Phases = condense(phases)

	i.Accounts = slices.Clone(earlier.accounts())
	for _, next := range latest.accounts() {
		n := slices.IndexFunc(i.Accounts, func(a Account) bool { return a.matches(&next.Diagnosis) })
		if n < 0 {
			i.Accounts = append(i.Accounts, next)
			continue
		}
		a := &i.Accounts[n]
		if cmp.Or(rank(next.Diagnosis.Severity)-rank(a.Diagnosis.Severity), next.Partitions-a.Partitions) >= 0 {
			a.Diagnosis, a.Partitions = next.Diagnosis, next.Partitions
		}
		a.Lasted, a.CriticalFor = max(a.Lasted, next.Lasted), max(a.CriticalFor, next.CriticalFor)
	}
	sorting.StableFunc(i.Accounts, bestFirst)
	// The current account starts last, and must be able to grow.
	current := i.Phases[len(i.Phases)-1]
	for n := len(i.Accounts) - 1; len(i.Accounts) > maxAccounts; n-- {
		if i.Accounts[n].Diagnosis.explanation() != current.explanation() || n == 1 {
			i.Accounts = slices.Delete(i.Accounts, n, n+1)
			n = len(i.Accounts)
		}
	}
	if len(i.Accounts) > 0 {
		i.Peak = i.Accounts[0].Diagnosis
	}
	i.Peak.Severity = slices.MaxFunc([]string{earlier.Peak.Severity, latest.Peak.Severity}, func(a, b string) int { return rank(a) - rank(b) })
}

// condense joins the phases that continue each other, and omits the shortest phases of a long list, except for the first and the
// last. It modifies phases.
func condense(phases []Phase) []Phase {
	if len(phases) == 0 { // only a malformed response of a peer has none
		return nil
	}
	for {
		joined := phases[:1]
		for _, p := range phases[1:] {
			if last := &joined[len(joined)-1]; last.explanation() == p.explanation() && last.Severity == p.Severity {
				last.Summary = p.Summary
			} else {
				joined = append(joined, p)
			}
		}
		if phases = joined; len(phases) <= maxPhases {
			return phases
		}
		shortest := 1
		for n := 2; n < len(phases)-1; n++ {
			if phases[n+1].At-phases[n].At < phases[shortest+1].At-phases[shortest].At {
				shortest = n
			}
		}
		phases = slices.Delete(phases, shortest, shortest+1)
	}
}
