package score

import (
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/test/harness/simcluster"
	"github.com/kraftside/kraftside/web/api"
)

// verdict says how well an answer names the cause.
type verdict string

const (
	right      verdict = "right"      // it names the cause, or reports no problem for a healthy group
	amongThree verdict = "amongThree" // it does not know the cause, but names it among its suspects
	symptom    verdict = "symptom"    // it says only true things that are not the cause
	wrong      verdict = "wrong"      // it leads with something that is not true
	silent     verdict = "silent"
)

// recoveryTime is how long the effects of a broker restart may outlast it.
const recoveryTime = 30 * time.Second

// grade is the result of one scenario in one mode.
type grade struct {
	verdict verdict
	// cause is the term of the cause that the first finding leads with, or "".
	cause string
	// isRightIf is set if the answer names the cause only under a condition about the client's files.
	isRightIf bool
	// detection is the time from the fault to the first finding that names it, or -1.
	detection time.Duration
	// timeToPage is the time from the fault to the first page, or -1.
	timeToPage time.Duration
	// errors holds each kind of false statement or wrong notification, with the details of its first occurrence.
	errors map[string]string
	// falseAssertions lists the errors that concern a cause, a place, an exclusion or a fix.
	falseAssertions []string
	claims          []claim
	truth           *Truth
	// listsCause is set if every true cause is a finding, or a candidate that is not ruled out.
	listsCause bool
	// hasPlace is set if the answer's first finding says where the fault lies.
	hasPlace bool
	// isDisguised is set if a page was not sent because the fault looks like a healthy group.
	isDisguised bool
	// hasSubjects is set if some scenario of the recording has a Truth.Subject.
	hasSubjects bool
	classic     certainty
	// samples holds the diagnoses for a comparison with other modes, and origin is the time from which a message counts.
	samples []sample
	origin  time.Time
	noise
}

// noise is what an operator sees of a group. Unlike the errors, it includes the time of a broker restart.
type noise struct {
	// wasCritical is set if the group ever had a critical finding.
	wasCritical bool
	// pages counts the group's critical firing messages, and warnings its other firing messages.
	pages, warnings int
	// needsAttention is set if the answer has a warning or a critical finding.
	needsAttention bool
}

// claim is one thing that an answer says is the matter.
type claim struct {
	term, confidence string
	client           string // the client ID of the member that it blames, or ""
	// isProblem is set for a warning or a critical finding, and isExplanation for the cause of a rebalance.
	isProblem, isExplanation bool
	isTrue                   bool
}

// judge compares one observation with the truth.
type judge struct {
	*Truth
	*Run
	*observation
	recording       *simcluster.Recording
	restarts        []Period
	sidecarRestarts []SidecarRestart
	// faults lists the recording's faults that have a Truth.Subject, and subjects holds the samples of all such subjects.
	faults   []subjectFault
	subjects map[Subject][]sample
	grade
}

func (j *judge) run() grade {
	j.grade = grade{truth: j.Truth, detection: -1, timeToPage: -1, errors: make(map[string]string), samples: j.observation.samples, origin: j.Run.origin()}
	j.collectClaims()
	if j.hasProblem() {
		first := &j.group.Diagnosis.Findings[0]
		j.cause = strings.TrimPrefix(first.leadingCause(), causePrefix)
		j.isRightIf = first.ClientEvent > 0 && len(first.suspects()) > 0 && j.isCause(first.suspects()[0])
	}
	j.verdict = j.judgeCause()
	j.checkStatements()
	j.checkSamples()
	if j.hasSubject() {
		j.checkSubjectSamples()
		j.checkSubjectPages()
		j.checkImpact()
	} else {
		j.checkPages()
		j.checkIncident()
	}
	if j.hasSubjects = j.faults != nil; j.hasSubjects {
		j.checkIncidents()
	}
	j.measureNoise()
	j.countClassicRebalances()
	return j.grade
}

func (t *Truth) isTrue(term string) bool { return t.isCause(term) || slices.Contains(t.Symptoms, term) }

func (t *Truth) isCause(term string) bool { return slices.Contains(t.Causes, term) }

// hasProblem reports whether the answer has a warning or a critical finding.
func (j *judge) hasProblem() bool {
	return slices.ContainsFunc(j.claims, func(c claim) bool { return c.isProblem })
}

// duringRestart reports whether a broker restart may affect the group at the given time.
func (j *judge) duringRestart(at time.Time) bool {
	return slices.ContainsFunc(j.restarts, func(p Period) bool { return at.After(p.From) && at.Before(p.Until.Add(recoveryTime)) })
}

// collectClaims converts the findings and the last episode, which `kraftside explain` leads with, to terms.
func (j *judge) collectClaims() {
	add := func(c claim) {
		if c.isTrue = j.isTrue(c.term); !slices.Contains(j.claims, c) {
			j.claims = append(j.claims, c)
		}
	}
	if j.group != nil {
		for _, f := range j.group.Diagnosis.Findings {
			add(claim{term: f.Kind, confidence: f.Confidence, isProblem: f.Severity != "info"})
			if cause := f.leadingCause(); cause != "" {
				add(claim{term: cause, confidence: "likely", isExplanation: true})
			}
		}
		add(claim{term: "state/" + j.group.State})
	}
	steps := j.lastEpisode()
	if len(steps) > 0 && j.rebalances.Episodes[0].Restarted > 0 {
		add(claim{term: "restart"})
	}
	for _, r := range steps {
		for _, c := range r.Causes {
			add(j.claimOf(&c))
		}
		for _, p := range r.Pauses {
			isTimeout := p.Reason == "sessionTimeout" || p.Reason == "pollTimeout"
			add(claim{term: "pause/" + p.Reason, confidence: "likely", client: j.clientOf(p.MemberID), isExplanation: isTimeout})
		}
	}
}

func (j *judge) claimOf(c *api.Cause) claim {
	term := "rebalance/" + c.Kind
	if c.Field != nil && !j.isTrue(term) {
		term += "/" + *c.Field
	}
	namesNothing := slices.Contains([]string{"unknown", "classicRebalance", "followUp"}, c.Kind)
	return claim{term: term, confidence: c.Confidence, client: j.clientOf(c.MemberID), isExplanation: !namesNothing}
}

// lastEpisode returns the rebalances of the last episode that did not end before the fault.
func (j *judge) lastEpisode() (steps []api.Rebalance) {
	if j.Began.IsZero() || len(j.rebalances.Episodes) == 0 {
		return nil
	}
	for _, r := range j.rebalances.Rebalances {
		isStep := slices.ContainsFunc(j.rebalances.Episodes[0].Steps, func(s api.Step) bool { return s.ID == r.ID })
		endedBefore := r.CompletedAt != nil && timeOf(*r.CompletedAt).Before(j.Began) || r.SupersededBy != nil && timeOf(r.StartedAt).Before(j.Began)
		if isStep && !endedBefore {
			steps = append(steps, r)
		}
	}
	return steps
}

func timeOf(t api.Time) time.Time { return time.UnixMilli(int64(t)) }

func (j *judge) clientOf(memberID *string) string {
	for _, r := range j.rebalances.Rebalances {
		for _, m := range r.Members {
			if memberID != nil && m.MemberID == *memberID {
				return m.ClientID
			}
		}
	}
	return ""
}

func (j *judge) judgeCause() verdict {
	has := func(matches func(claim) bool) bool { return slices.ContainsFunc(j.claims, matches) }
	blamesRightly := func(c claim) bool {
		return c.client == "" || len(j.Clients) == 0 || slices.Contains(j.Clients, c.client)
	}
	leadsWithFalsehood := len(j.claims) > 0 && j.claims[0].isProblem && !j.claims[0].isTrue && !j.duringRestart(j.answeredAt)
	switch {
	case j.hasSubject():
		return j.judgeSubject()
	case j.isInMatrix():
		return j.judgeLead()
	case leadsWithFalsehood:
		return wrong
	case j.Fault == "" && (j.group != nil || !j.recording.HasGroup(j.Group, j.answeredAt)),
		has(func(c claim) bool { return j.isCause(c.term) && blamesRightly(c) }):
		return right
	case has(func(c claim) bool { return c.isExplanation && !c.isTrue }):
		return wrong
	case j.suspectsCause():
		return amongThree
	case has(func(c claim) bool { return c.isTrue }):
		return symptom
	}
	return silent
}

// checkSamples finds the time to detection, and false findings at any time.
func (j *judge) checkSamples() {
	for _, s := range j.observation.samples {
		if j.checkAssertions(&s.diagnosis, s.at); s.at.Before(j.Started) || s.at.After(j.Ended) {
			continue
		}
		for _, f := range s.diagnosis.Findings {
			j.checkKind(&f, s.at)
			namesCause := j.isCause(f.Kind) || j.isCause(f.leadingCause())
			if j.detection < 0 && f.Severity != "info" && namesCause && s.at.After(j.Began) && !j.isOutsideFault(s.at) {
				j.detection = s.at.Sub(j.Began)
			}
		}
	}
}

func (j *judge) measureNoise() {
	hasCritical := func(d diagnosis) bool {
		return slices.ContainsFunc(d.Findings, func(f finding) bool { return f.Severity == "critical" })
	}
	j.wasCritical = j.group != nil && hasCritical(j.group.Diagnosis) ||
		slices.ContainsFunc(j.observation.samples, func(s sample) bool { return !s.at.After(j.Ended) && hasCritical(s.diagnosis) })
	j.needsAttention = j.hasProblem()
	for _, n := range j.notifications {
		if n.Group != "" && n.isFiring() {
			j.pages, j.warnings = j.pages+one(n.isPage()), j.warnings+one(!n.isPage())
		}
	}
}
