package diagnose

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// These are the symptoms that rules report.
const (
	stalled     = rootcause.Stalled
	slow        = rootcause.Slow
	cannotJoin  = rootcause.CannotJoin
	rebalancing = rootcause.Rebalancing
	repeating   = rootcause.Repeating
	skipping    = rootcause.Skipping
)

// These are the places.
const (
	inCluster              = rootcause.InCluster
	inApplication          = rootcause.InApplication
	inApplicationOrNetwork = rootcause.InApplicationOrNetwork
	inTraffic              = rootcause.InTraffic
)

type (
	symptoms  = []rootcause.Symptom
	questions = []*question
)

// hypothesis is one candidate cause. It has no code, so its verdict cannot depend on another hypothesis.
type hypothesis struct {
	// Name identifies the cause. Released names are API. Title is a noun phrase for it.
	Name, Title string
	Symptoms    symptoms
	// Place is where the cause lies, or empty if it can lie in several places.
	Place     rootcause.Place
	Frequency frequency

	// Only, if not nil, lists the hypothesis only if the answer is true or a hint.
	Only *question
	// Requires lists the facts without which the hypothesis is impossible. All of them must be true for it to be supported.
	Requires questions
	// Scope says whether the affected partitions and members are those that the cause would affect. It only orders hypotheses.
	Scope *question
	// Event makes the hypothesis probable, and Proof makes it certain. With neither, it is never more than a suspect.
	Event, Proof *question
	// Reported is the client's own account. It is like Event, or like Proof if its fact says so, and also overrides Only.
	Reported *question
	// Compared is what the comparison of partitions, members and attempts says. It is like Event, but yields to every other
	// support, because it shows only the shape of a fault. It also overrides Only.
	Compared *question
	// ShowsAs names the vaguer causes that the application's log supports when this one is at work. They do not replace it.
	ShowsAs []string
	// InPods is set if the consumers' pods can show the cause, whatever the symptom. They are like Event, and also override Only.
	InPods bool
	// OnlyStopped is set if the cause says no more than that a process has stopped, so that the pods can say why.
	OnlyStopped bool
	// Blocks is set if the cause is a recorded change that stops a group until someone undoes it, so that waiting is pointless.
	Blocks bool

	// Logs is what the client's log would show, as a noun phrase. Check is any other way to confirm the cause, as sentences.
	// One of them is set. See inquiry.fill for the placeholders.
	Logs, Check string
	// Fix is the remedy for a supported cause, and Action what it does. HarmedBy holds the actions that would make this cause worse.
	Fix              string
	Action, HarmedBy actions
}

// frequency says how often public problem reports have a cause. It is a model-labelled estimate from the
// reports behind the scenarios, and only orders suspects that fit the evidence equally well.
type frequency int8

const (
	rare frequency = iota
	occasional
	common
)

// actions is a set of things that a fix can do.
type actions uint8

const (
	restartsMembers actions = 1 << iota
	addsMembers
	tunesTimeouts
)

// catalog holds all hypotheses. Its order breaks ties.
var catalog = slices.Concat(diskHypotheses, brokerLogHypotheses, brokerHypotheses, replicationHypotheses, clusterHypotheses, trafficHypotheses, inApplicationCatalog)

var inApplicationCatalog = slices.Concat(frameworkHypotheses, applicationHypotheses, podHypotheses)

// isInApplication holds the names in inApplicationCatalog, which every comparison of two judgments looks up.
var isInApplication = func() map[string]bool {
	names := make(map[string]bool)
	for i := range inApplicationCatalog {
		names[inApplicationCatalog[i].Name] = true
	}
	return names
}()

// CauseTitle returns a noun phrase for the cause with the given name, or "" if this release has no such cause.
func CauseTitle(name string) string {
	for i := range catalog {
		if catalog[i].Name == name {
			return catalog[i].Title
		}
	}
	return ""
}

// judgment is the verdict on a hypothesis, with the fact that best explains it.
type judgment struct {
	*hypothesis
	fact
	verdict  rootcause.Verdict
	isProven bool
	// isByComparison is set if the verdict rests on hypothesis.Compared.
	isByComparison bool
	// fit says how well an undecided hypothesis matches the evidence: contrary, neutral, inScope, pointedTo or
	// reportedWithDoubt.
	fit int
	// hasLed is set for an undecided hypothesis that is the cause of the group's open incident, if no evidence speaks against it.
	hasLed bool
}

const (
	contrary = iota - 1
	neutral
	inScope
	pointedTo
	reportedWithDoubt
)

// judgeAll returns the judgments of the hypotheses that can lead to the symptom, most probable first. Among supported
// causes, the catalog's order puts the cluster first, because its faults make healthy applications misbehave. It must be called once per inquiry.
func (q *inquiry) judgeAll() []judgment {
	all := q.memory.judgments
	for i := range catalog {
		h := &catalog[i]
		if q.isCandidate(h) || q.observationOf(h).is == isTrue {
			all = append(all, q.judgeHypothesis(h))
		}
	}
	q.memory.judgments = all
	yieldToReadings(all)
	q.recallIncident(all)
	rank(all, func(a, b judgment) int {
		if a.hasLed != b.hasLed && max(a.fit, b.fit) < reportedWithDoubt {
			if a.hasLed {
				return -1
			}
			return 1
		}
		if a.fit == reportedWithDoubt && b.fit == reportedWithDoubt {
			return a.depth(false) - b.depth(false)
		}
		return cmp.Or(b.fit-a.fit, int(b.Frequency-a.Frequency))
	})
	return all
}

// recallIncident marks the cause that the finding has had in its incident, so that the cause stays in the answer when its evidence is no
// longer observable.
func (q *inquiry) recallIncident(all []judgment) {
	for _, i := range q.incidents.Of(q.ID) {
		if !i.IsOpen() || i.Peak.Kind != string(q.finding.Kind) {
			continue
		}
		for n := range all {
			if j := &all[n]; j.Name == i.Peak.Cause && j.isUncontradicted() {
				j.hasLed = true
			}
		}
	}
}

// isUncontradicted reports whether a hypothesis is undecided, and no evidence speaks against it.
func (j *judgment) isUncontradicted() bool {
	return j.verdict == rootcause.CannotTell && j.fit != contrary
}

// yieldToReadings withdraws the causes that rest on a comparison if the application's log or its pods show a cause. Those name the
// fault itself, of which the comparison sees only the effect. But a cause that explains all of the readings stays, and the log's error
// goes with it.
func yieldToReadings(all []judgment) {
	var readings []*judgment
	for i := range all {
		if j := &all[i]; j.verdict == rootcause.Supported && !j.isByComparison && (j.clientEvent != 0 || j.pods != nil) {
			readings = append(readings, j)
		}
	}
	if readings == nil {
		return
	}
	for i := range all {
		switch j := &all[i]; {
		case !j.isByComparison:
		case every(readings, j.explains):
			j.clientEvent = readings[0].clientEvent
		default:
			*j = judgment{hypothesis: j.hypothesis, fact: fact{title: j.title}, verdict: rootcause.CannotTell, fit: pointedTo}
		}
	}
}

// explains reports whether another cause that the application's log supports is only the way in which this cause shows there.
func (j *judgment) explains(logged *judgment) bool {
	return logged.isOnlyEffect && !j.OnlyStopped || logged.pods == nil && slices.Contains(j.ShowsAs, logged.Name)
}

func (q *inquiry) isCandidate(h *hypothesis) bool {
	if !slices.Contains(h.Symptoms, q.symptom) {
		return false
	}
	if h.Only == nil || q.reportOf(h).clause != "" || q.comparisonOf(h).fits() {
		return true
	}
	return q.ask(h.Only).is == isTrue || q.ask(h.Only).isHint
}

// rank sorts judgments by their verdict, the supported ones by their depth, and the undecided ones with the given function.
func rank(all []judgment, compareUndecided func(a, b judgment) int) {
	withPods := slices.ContainsFunc(all, func(j judgment) bool { return j.pods != nil })
	verdicts := []rootcause.Verdict{rootcause.Supported, rootcause.CannotTell, rootcause.RuledOut}
	sorting.StableFunc(all, func(a, b judgment) int {
		if a.verdict != b.verdict || a.verdict != rootcause.CannotTell {
			return cmp.Or(slices.Index(verdicts, a.verdict)-slices.Index(verdicts, b.verdict), a.depth(withPods)-b.depth(withPods))
		}
		return compareUndecided(a, b)
	})
}

// depth orders causes that can result from each other: faults outside the application, then the errors that it names, then the rest.
// The state of a pod can result from any of these, but says more than a cause that is OnlyStopped. withPods is set if the pods show a cause.
func (j *judgment) depth(withPods bool) int {
	switch {
	case j.verdict == rootcause.RuledOut:
		return 0
	case !isInApplication[j.Name]:
		return 0
	case j.isByComparison && j.clientEvent != 0: // it explains what the log shows
		return 0
	case j.isByComparison:
		return 5
	case j.pods != nil:
		return 3
	case j.OnlyStopped && withPods:
		return 4
	case j.isRoot:
		return 1
	}
	return 2
}

// reportOf returns what the client has reported about a hypothesis.
func (q *inquiry) reportOf(h *hypothesis) fact {
	if h.Reported == nil {
		return fact{}
	}
	return q.ask(h.Reported)
}

// comparisonOf returns what the comparison says about a hypothesis.
func (q *inquiry) comparisonOf(h *hypothesis) fact {
	if h.Compared == nil || !q.isStall() {
		return fact{}
	}
	return q.ask(h.Compared)
}

// judgeHypothesis is the only function that makes a verdict. Both a supported and an excluded verdict need known facts, so
// turning a fact into an unknown one can only weaken a verdict.
func (q *inquiry) judgeHypothesis(h *hypothesis) judgment {
	isPossible, report := true, q.reportOf(h)
	for _, required := range h.Requires {
		f := q.ask(required)
		if isPossible = isPossible && f.is == isTrue; f.is == isFalse {
			return judgment{hypothesis: h, fact: f, verdict: rootcause.RuledOut}
		}
	}
	if shown := q.observationOf(h); isPossible && shown.is == isTrue {
		if report.is == isTrue {
			shown.clientEvent = report.clientEvent
		}
		return judgment{hypothesis: h, fact: shown, verdict: rootcause.Supported}
	}
	for _, support := range (questions{h.Proof, h.Event, h.Reported}) {
		if isPossible && support != nil && q.ask(support).is == isTrue {
			j := judgment{hypothesis: h, fact: q.ask(support), verdict: rootcause.Supported, isProven: support == h.Proof || report.isProof}
			if j.clientEvent = report.clientEvent; report.is == isTrue { // the records have the details, and the client knows its settings
				j.fix, j.isRoot = cmp.Or(report.fix, j.fix), report.isRoot
			}
			return j
		}
	}
	compared := q.comparisonOf(h)
	if isPossible && compared.is == isTrue {
		return judgment{hypothesis: h, fact: compared, verdict: rootcause.Supported, isByComparison: true}
	}
	j := judgment{hypothesis: h, verdict: rootcause.CannotTell}
	if report.condition != "" {
		j.fact, j.fit = report, reportedWithDoubt
	} else if report.isHint || report.is == isTrue {
		j.fact, j.fit = fact{isHint: true, source: clientLog, text: report.text, detail: report.detail, check: report.check}, pointedTo
	}
	if j.fit > neutral {
		return j
	}
	if compared.isHint || compared.isPlausible {
		j.fact, j.fit = compared, inScope
		if compared.isHint {
			j.fit = pointedTo
		}
		return j
	}
	for _, asked := range slices.Concat(questions{h.Scope, h.Event, h.Only}, h.Requires) {
		if asked == nil {
			continue
		}
		switch f := q.ask(asked); {
		case asked == h.Event && f.condition != "":
			j.fact, j.fit = f, reportedWithDoubt
		case f.isHint && j.fit < pointedTo:
			j.fact, j.fit = f, pointedTo
		case asked == h.Scope && f.is != isUnknown:
			j.fact, j.fit = f, map[truth]int{isTrue: inScope, isFalse: contrary}[f.is]
		case f.isPlausible && j.fit == neutral:
			j.fact, j.fit = f, inScope
		case f.isDoubtful && j.fit == neutral:
			j.fact, j.fit = f, contrary
		case j.text == "" && f.is != isFalse:
			j.fact = f
		}
	}
	return j
}

// leader returns the cause that the answer leads with, or nil.
func leader(all []judgment) *judgment {
	if len(all) == 0 || all[0].verdict != rootcause.Supported {
		return nil
	}
	return &all[0]
}

// betterCauses implements incident.Symptom.YieldsTo. Without a leading cause, those are all that remain possible. A cause that is not
// proven yields to those outside the application that would precede it.
func betterCauses(all []judgment) (names []string) {
	lead := leader(all)
	position := func(j *judgment) int {
		return slices.IndexFunc(catalog, func(h hypothesis) bool { return h.Name == j.Name })
	}
	for i := range all {
		j := &all[i]
		outranksLead := lead != nil && !lead.isProven && !isInApplication[j.Name] && position(j) < position(lead)
		if j.isUncontradicted() && (lead == nil || outranksLead) {
			names = append(names, j.Name)
		}
	}
	return names
}

// maxSuspects is the number of undecided causes that a reader can keep in mind.
const maxSuspects = 3

// suspects returns the undecided causes that an answer without a supported cause names. A rare cause needs some evidence.
func suspects(all []judgment, place rootcause.Place) (named []judgment) {
	for _, j := range all {
		isPlausible := j.hasLed || j.fit > neutral || j.fit == neutral && j.Frequency > rare
		isElsewhere := (j.Place == inCluster || j.Place == inTraffic) && (place == inApplication || place == inApplicationOrNetwork)
		isUndecided := leader(all) == nil && j.verdict == rootcause.CannotTell
		if isUndecided && isPlausible && !isElsewhere && len(named) < maxSuspects {
			named = append(named, j)
		}
	}
	return named
}

// isHarmless reports whether the leading cause's fix does no harm under any cause that remains possible.
func isHarmless(all []judgment) bool {
	action := all[0].Action
	if all[0].pods != nil {
		action |= all[0].pods.action
	}
	return !slices.ContainsFunc(all, func(other judgment) bool {
		remains := other.verdict == rootcause.Supported || other.verdict == rootcause.CannotTell && !all[0].isProven
		return remains && other.HarmedBy&action != 0
	})
}
