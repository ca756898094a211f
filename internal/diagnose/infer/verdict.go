package infer

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// ObservationOf returns what the pods show about a hypothesis.
func (q *Inquiry) ObservationOf(h *Hypothesis) Fact {
	if !h.InPods || q.Pods == nil {
		return Fact{}
	}
	if f := q.Ask(q.Pods); f.Is == True && string(f.Pods.Cause) == h.Name {
		return f
	}
	return Fact{}
}

// Judgment is the verdict on a hypothesis, with the fact that best explains it.
type Judgment struct {
	*Hypothesis
	Fact
	Verdict  rootcause.Verdict
	IsProven bool
	// IsByComparison is set if the verdict rests on Hypothesis.Compared.
	IsByComparison bool
	// Fit says how well an undecided hypothesis matches the evidence: contrary, neutral, inScope, PointedTo or
	// reportedWithDoubt.
	Fit int
	// HasLed is set for an undecided hypothesis that is the cause of the group's open incident, if no evidence speaks against it.
	HasLed bool
}

const (
	contrary = iota - 1
	Neutral
	inScope
	PointedTo
	reportedWithDoubt
)

// JudgeAll returns the judgments of the hypotheses that can lead to the symptom, most probable first. Among supported
// causes, the catalog's order puts the cluster first, because its faults make healthy applications misbehave. It must be called once per inquiry.
func (q *Inquiry) JudgeAll() []Judgment {
	all := q.Memory.judgments
	for i := range q.Catalog {
		h := &q.Catalog[i]
		if q.isCandidate(h) || q.ObservationOf(h).Is == True {
			all = append(all, q.JudgeHypothesis(h))
		}
	}
	q.Memory.judgments = all
	YieldToApplicationEvidence(all)
	q.recallIncident(all)
	Rank(all, func(a, b Judgment) int {
		if a.HasLed != b.HasLed && max(a.Fit, b.Fit) < reportedWithDoubt {
			if a.HasLed {
				return -1
			}
			return 1
		}
		if a.Fit == reportedWithDoubt && b.Fit == reportedWithDoubt {
			return a.depth(false) - b.depth(false)
		}
		return cmp.Or(b.Fit-a.Fit, int(b.Frequency-a.Frequency))
	})
	return all
}

// IsBlocked reports whether a cause that Blocks is supported, and has not been undone. It asks only the questions about those causes.
func (q *Inquiry) IsBlocked() bool {
	for i := range q.Catalog {
		if h := &q.Catalog[i]; h.Blocks && q.isCandidate(h) {
			if j := q.JudgeHypothesis(h); j.Verdict == rootcause.Supported && !j.IsAfterRepair {
				return true
			}
		}
	}
	return false
}

// recallIncident marks the cause that the finding has had in its incident, so that the cause stays in the answer when its evidence is no
// longer observable.
func (q *Inquiry) recallIncident(all []Judgment) {
	for n := range all {
		if j := &all[n]; slices.Contains(q.EarlierCauses, j.Name) && j.isUncontradicted() {
			j.HasLed = true
		}
	}
}

// isUncontradicted reports whether a hypothesis is undecided, and no evidence speaks against it.
func (j *Judgment) isUncontradicted() bool {
	return j.Verdict == rootcause.CannotTell && j.Fit != contrary
}

// YieldToApplicationEvidence withdraws the causes that rest on a comparison if the application's log or its pods show a cause. Those name the
// fault itself, of which the comparison sees only the effect. But a cause that explains all of those stays, and the log's error
// goes with it.
func YieldToApplicationEvidence(all []Judgment) {
	var shown []*Judgment
	for i := range all {
		if j := &all[i]; j.Verdict == rootcause.Supported && !j.IsByComparison && (j.ClientEvent != 0 || j.Pods != nil) {
			shown = append(shown, j)
		}
	}
	if shown == nil {
		return
	}
	for i := range all {
		switch j := &all[i]; {
		case !j.IsByComparison:
		case engine.Every(shown, j.explains):
			j.ClientEvent = shown[0].ClientEvent
		default:
			*j = Judgment{Hypothesis: j.Hypothesis, RefinedTitle: j.RefinedTitle, Verdict: rootcause.CannotTell, Fit: PointedTo}
		}
	}
}

// explains reports whether another cause that the application's log supports is only the way in which this cause shows there.
func (j *Judgment) explains(logged *Judgment) bool {
	return logged.isOnlyEffect && !j.IsVague || logged.Pods == nil && slices.Contains(j.ShowsAs, logged.Name)
}

func (q *Inquiry) isCandidate(h *Hypothesis) bool {
	if !slices.Contains(h.Symptoms, q.Symptom) {
		return false
	}
	if h.Only == nil || q.ReportOf(h).Clause != "" || q.comparisonOf(h).Fits() {
		return true
	}
	return q.Ask(h.Only).Is == True || q.Ask(h.Only).IsHint
}

// Rank sorts judgments by their verdict, the supported ones by their depth, and the undecided ones with the given function.
func Rank(all []Judgment, compareUndecided func(a, b Judgment) int) {
	withPods := slices.ContainsFunc(all, func(j Judgment) bool { return j.Pods != nil })
	verdicts := []rootcause.Verdict{rootcause.Supported, rootcause.CannotTell, rootcause.RuledOut}
	sorting.StableFunc(all, func(a, b Judgment) int {
		if a.Verdict != b.Verdict || a.Verdict != rootcause.CannotTell {
			return cmp.Or(slices.Index(verdicts, a.Verdict)-slices.Index(verdicts, b.Verdict), a.depth(withPods)-b.depth(withPods))
		}
		return compareUndecided(a, b)
	})
}

// depth orders causes that can result from each other: faults outside the application, then the errors that it names, then the rest.
// The state of a pod can result from any of these, but says more than a cause that is IsVague. withPods is set if the pods show a cause.
func (j *Judgment) depth(withPods bool) int {
	switch {
	case j.Verdict == rootcause.RuledOut:
		return 0
	case !j.isInApplication:
		return 0
	case j.IsByComparison && j.ClientEvent != 0: // it explains what the log shows
		return 0
	case j.IsByComparison:
		return 5
	case j.Pods != nil:
		return 3
	case j.IsVague && withPods:
		return 4
	case j.IsRoot:
		return 1
	}
	return 2
}

// ReportOf returns what the client has reported about a hypothesis.
func (q *Inquiry) ReportOf(h *Hypothesis) Fact {
	if h.Reported == nil {
		return Fact{}
	}
	return q.Ask(h.Reported)
}

// comparisonOf returns what the comparison says about a hypothesis.
func (q *Inquiry) comparisonOf(h *Hypothesis) Fact {
	if h.Compared == nil || !q.IsStall {
		return Fact{}
	}
	return q.Ask(h.Compared)
}

// JudgeHypothesis is the only function that makes a verdict. Both a supported and an excluded verdict need known facts, so
// turning a fact into an unknown one can only weaken a verdict.
func (q *Inquiry) JudgeHypothesis(h *Hypothesis) Judgment {
	isPossible, report := true, q.ReportOf(h)
	for _, required := range h.Requires {
		f := q.Ask(required)
		isPossible = isPossible && f.Is == True
		if f.Is == False {
			return Judgment{Hypothesis: h, Fact: f, Verdict: rootcause.RuledOut}
		}
	}
	if shown := q.ObservationOf(h); isPossible && shown.Is == True {
		if report.Is == True {
			shown.ClientEvent = report.ClientEvent
		}
		return Judgment{Hypothesis: h, Fact: shown, Verdict: rootcause.Supported}
	}
	for _, support := range []*Question{h.Proof, h.Event, h.Reported} {
		if isPossible && support != nil && q.Ask(support).Is == True {
			j := Judgment{Hypothesis: h, Fact: q.Ask(support), Verdict: rootcause.Supported, IsProven: support == h.Proof || report.IsProof}
			if j.ClientEvent = report.ClientEvent; report.Is == True { // the records have the details, and the client knows its settings
				j.RefinedFix, j.IsRoot = cmp.Or(report.RefinedFix, j.RefinedFix), report.IsRoot
			}
			return j
		}
	}
	compared := q.comparisonOf(h)
	if isPossible && compared.Is == True {
		return Judgment{Hypothesis: h, Fact: compared, Verdict: rootcause.Supported, IsByComparison: true}
	}
	j := Judgment{Hypothesis: h, Verdict: rootcause.CannotTell}
	if report.Condition != "" {
		j.Fact, j.Fit = report, reportedWithDoubt
	} else if report.IsHint || report.Is == True {
		j.Fact, j.Fit = Fact{IsHint: true, Source: ClientLog, Text: report.Text, Detail: report.Detail, RefinedCheck: report.RefinedCheck}, PointedTo
	}
	if j.Fit > Neutral {
		return j
	}
	if compared.IsHint || compared.IsPlausible {
		j.Fact, j.Fit = compared, inScope
		if compared.IsHint {
			j.Fit = PointedTo
		}
		return j
	}
	for _, asked := range slices.Concat([]*Question{h.Scope, h.Event, h.Only}, h.Requires) {
		if asked == nil {
			continue
		}
		switch f := q.Ask(asked); {
		case asked == h.Event && f.Condition != "":
			j.Fact, j.Fit = f, reportedWithDoubt
		case f.IsHint && j.Fit < PointedTo:
			j.Fact, j.Fit = f, PointedTo
		case asked == h.Scope && f.Is == True:
			j.Fact, j.Fit = f, inScope
		case asked == h.Scope && f.Is == False:
			j.Fact, j.Fit = f, contrary
		case f.IsPlausible && j.Fit == Neutral:
			j.Fact, j.Fit = f, inScope
		case f.isDoubtful && j.Fit == Neutral:
			j.Fact, j.Fit = f, contrary
		case j.Text == "" && f.Is != False:
			j.Fact = f
		}
	}
	return j
}

// Leader returns the cause that the answer leads with, or nil.
func Leader(all []Judgment) *Judgment {
	if len(all) == 0 || all[0].Verdict != rootcause.Supported {
		return nil
	}
	return &all[0]
}

// BetterCauses implements incident.Symptom.YieldsTo. Without a leading cause, those are all that remain possible. A cause that is not
// proven yields to those outside the application that would precede it.
func (q *Inquiry) BetterCauses(all []Judgment) (names []string) {
	lead := Leader(all)
	position := func(j *Judgment) int {
		return slices.IndexFunc(q.Catalog, func(h Hypothesis) bool { return h.Name == j.Name })
	}
	for i := range all {
		j := &all[i]
		outranksLead := lead != nil && !lead.IsProven && !j.isInApplication && position(j) < position(lead)
		if j.isUncontradicted() && (lead == nil || outranksLead) {
			names = append(names, j.Name)
		}
	}
	return names
}

// maxSuspects is the number of undecided causes that a reader can keep in mind.
const maxSuspects = 3

// Suspects returns the undecided causes that an answer without a supported cause names. A rare cause needs some evidence.
func Suspects(all []Judgment, place rootcause.Place) (named []Judgment) {
	for _, j := range all {
		isPlausible := j.HasLed || j.Fit > Neutral || j.Fit == Neutral && j.Frequency > Rare
		isElsewhere := (j.Place == rootcause.InCluster || j.Place == rootcause.InTraffic) &&
			(place == rootcause.InApplication || place == rootcause.InApplicationOrNetwork)
		isUndecided := Leader(all) == nil && j.Verdict == rootcause.CannotTell
		if isUndecided && isPlausible && !isElsewhere && len(named) < maxSuspects {
			named = append(named, j)
		}
	}
	return named
}

// IsHarmless reports whether the leading cause's fix does no harm under any cause that remains possible.
func IsHarmless(all []Judgment) bool {
	action := all[0].Action
	if all[0].Pods != nil {
		action |= all[0].Pods.Action
	}
	return !slices.ContainsFunc(all, func(other Judgment) bool {
		remains := other.Verdict == rootcause.Supported || other.Verdict == rootcause.CannotTell && !all[0].IsProven
		return remains && other.HarmedBy&action != 0
	})
}
