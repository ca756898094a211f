package score

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/kraftside/kraftside/web/api"
)

// This file grades which subject is notified, and which incidents are listed, in recordings that have a Truth.Subject.

// These are the errors that concern the subject of a fault.
const (
	wrongSubject  = "wrong subject"
	incidentCount = "incident count"
	openIncident  = "open incident"
	wrongImpact   = "wrong impact"
)

var subjectErrors = []string{wrongSubject, incidentCount, openIncident, wrongImpact}

const groupKind, brokerKind = "group", "broker"

func groupSubject(id string) Subject { return Subject{groupKind, id} }

func (t *Truth) hasSubject() bool { return t.Subject != Subject{} }

// subject returns the subject that deserves the scenario's notification and incident.
func (j *judge) subject() Subject { return cmp.Or(j.Subject, groupSubject(j.Group)) }

func (n notification) subject() Subject {
	switch {
	case n.Group != "":
		return groupSubject(n.Group)
	case n.CurrentKind == "brokersDown", n.CurrentKind == "brokersUnstable": // it is labeled with its first broker
		return WholeCluster
	case n.Broker != "":
		return Subject{brokerKind, n.Broker}
	case n.Topic != "":
		return Topic(n.Topic)
	}
	return WholeCluster
}

// findingID is an api.FindingID.
type findingID struct {
	Subject Subject
	Kind    string
}

// listedIncident is the part of an api.Incident that is graded.
type listedIncident struct {
	Group       string
	Subject     Subject
	ExplainedBy *findingID
	Start       api.Time
	End         *api.Time
}

func (i *listedIncident) subject() Subject { return cmp.Or(i.Subject, groupSubject(i.Group)) }

func (i *listedIncident) overlaps(p Period) bool {
	return timeOf(i.Start).Before(p.Until) && (i.End == nil || timeOf(*i.End).After(p.From))
}

// subjectFault is the fault of a scenario that has a Truth.Subject.
type subjectFault struct {
	*Truth
	// Period lasts until the fault's alert must have been resolved.
	Period
	// recovered is when the fault itself ended.
	recovered time.Time
	group     string // of the scenario
}

func subjectFaults(runs []Run, truths map[string]Truth) (all []subjectFault) {
	for _, run := range runs {
		if truth := truths[run.name()]; truth.hasSubject() {
			all = append(all, subjectFault{&truth, run.faultPeriod(truth.resolvesWithin()), run.faultPeriod(0).Until, run.Group})
		}
	}
	return all
}

// culpritFaults returns what is true of each Truth.Culprit.
func culpritFaults(runs []Run, truths map[string]Truth) (all []subjectFault) {
	for _, run := range runs {
		if truth := truths[run.name()]; truth.CulpritKind != "" {
			ofBroker := Truth{Subject: truth.Culprit, Causes: append([]string{truth.CulpritKind}, truth.Causes...), Pages: truth.Pages}
			all = append(all, subjectFault{&ofBroker, run.faultPeriod(staleness), run.faultPeriod(0).Until, run.Group})
		}
	}
	return all
}

func subjectsByGroup(runs []Run, truths map[string]Truth) map[string]Subject {
	all := make(map[string]Subject)
	for _, run := range runs {
		if truth := truths[run.name()]; truth.hasSubject() {
			all[run.Group] = truth.Subject
		}
	}
	return all
}

// faultPeriod returns the time from the fault until a margin after the recovery, or until the workload ended.
func (r *Run) faultPeriod(margin time.Duration) Period {
	if r.Recovered.IsZero() {
		return Period{r.Began, r.Ended}
	}
	return Period{r.Began, r.Recovered.Add(margin)}
}

// isBlamedFor reports whether a notification or an incident about a subject at some time is an error of this scenario. It is
// if the subject is the scenario's group, or if no scenario has that subject then. The scenarios whose faults last at that
// time share such an error, or all do if there is none.
func (j *judge) isBlamedFor(s Subject, at time.Time) bool {
	if s.Kind == groupKind {
		return cmp.Or(sourceAt(j.faults, at), s.Name) == j.Group
	}
	current := slices.DeleteFunc(slices.Clone(j.faults), func(f subjectFault) bool { return !f.contains(at) })
	isDeserved := slices.ContainsFunc(current, func(f subjectFault) bool { return f.covers(s) })
	return !isDeserved && (len(current) == 0 || j.faultPeriod(j.resolvesWithin()).contains(at))
}

// checkSubjectPages is like checkPages and checkIncident, for a scenario that has a Truth.Subject.
func (j *judge) checkSubjectPages() {
	var own []notification
	for _, n := range j.notifications {
		if j.covers(n.subject()) && !n.at.Before(j.Began) && !j.hasLaterFault(n.at) {
			own = append(own, n)
		} else if n.isFiring() && j.isBlamedFor(n.subject(), n.at) {
			j.fail(wrongSubject, "%s %s about %v after %v", n.Severity, n.Kind, n.subject(), n.at.Sub(j.Began).Round(time.Second))
		}
	}
	own = j.ofThisStage(own)
	for _, n := range j.mentions {
		j.fail(wrongSubject, "%s about %v also names the group", n.Kind, n.subject())
	}
	for _, n := range own {
		isDeserved := j.Pages || j.MayPage || j.Warns && !n.isPage()
		switch {
		case !n.isFiring():
		case !isDeserved || j.isOutsideFault(n.at):
			j.fail(falsePage, "%s %s after %v", n.Severity, n.Kind, n.at.Sub(j.Began).Round(time.Second))
		case j.timeToPage < 0 && n.isPage() == j.Pages:
			j.timeToPage = n.at.Sub(j.Began)
		}
	}
	if j.timeToPage > j.deadline() {
		j.fail(latePage, "after %v instead of %v", j.timeToPage.Round(time.Second), j.deadline())
	}
	if (j.Pages || j.Warns) && j.timeToPage < 0 && j.wasWatched() {
		j.fail(missedPage, "nothing about %v", j.Subject)
	}
	j.checkAlert(own)
}

// stages returns the other faults of the same subject that overlap this one, as a crash overlaps the disk that was filling.
func (j *judge) stages() []subjectFault {
	own := j.faultPeriod(0)
	return slices.DeleteFunc(slices.Clone(j.faults), func(f subjectFault) bool {
		overlaps := f.From.Before(own.Until) && f.recovered.After(own.From)
		isSameFault := f.From.Sub(own.From).Abs() < Hold // with another group
		return f.Subject != j.Subject || isSameFault || !overlaps
	})
}

// nextStage returns when the fault turned into a worse one.
func (j *judge) nextStage() (began time.Time, exists bool) {
	for _, f := range j.stages() {
		if f.Pages && f.From.After(j.Began) {
			return f.From, true
		}
	}
	return began, false
}

// ofThisStage omits the firing messages of the next stage, and the resolutions of the alerts that fired only in other stages.
func (j *judge) ofThisStage(messages []notification) []notification {
	if len(j.stages()) == 0 {
		return messages
	}
	next, hasNext := j.nextStage()
	fired := make(map[string]bool)
	return slices.DeleteFunc(messages, func(n notification) bool {
		if !n.isFiring() {
			return !fired[n.ID]
		}
		isOwn := !hasNext || n.at.Before(next)
		fired[n.ID] = fired[n.ID] || isOwn
		return !isOwn
	})
}

// hasLaterFault reports whether a later fault of the same subject has begun by the given time.
func (j *judge) hasLaterFault(at time.Time) bool {
	return slices.ContainsFunc(j.faults, func(f subjectFault) bool {
		return f.Subject == j.Subject && f.From.After(j.faultPeriod(0).Until) && !f.From.After(at)
	})
}

// wasWatched reports whether the fault lasted until its deadline, and a sidecar was running then.
func (j *judge) wasWatched() bool {
	due := j.Began.Add(j.deadline())
	return j.isWatching != nil && j.isWatching(due) && cmp.Or(j.Repaired, j.Ended).After(due)
}

// checkIncidents checks that each sidecar lists the fault as one incident of its subject, which has ended if the fault has.
// An incident that another one explains is a part of that one.
func (j *judge) checkIncidents() {
	period := j.faultPeriod(0)
	for _, list := range j.incidents {
		var subjects []Subject
		for _, i := range list {
			start := timeOf(i.Start).Add(startError)
			isRelated := i.subject() == j.subject() || j.hasSubject() && j.isBlamedFor(i.subject(), start)
			if !isRelated || i.ExplainedBy != nil || !i.overlaps(period) {
				continue
			}
			subjects = append(subjects, i.subject())
			if i.End == nil && j.isOutsideFault(j.Ended) {
				j.fail(openIncident, "about %v", i.subject())
			}
		}
		if len(subjects) == 2 && len(j.stages()) > 0 { // each stage may have an incident
			subjects = slices.Compact(subjects)
		}
		isRequired := (j.Pages || j.Warns) && j.wasWatched()
		if !slices.Equal(subjects, []Subject{j.subject()}) && (isRequired || len(subjects) > 0) {
			j.fail(incidentCount, "%v instead of [%v]", subjects, j.subject())
		}
	}
}

// checkImpact checks that the answer about the group leads with the fault of its subject, and that the subject's answer
// lists the group if and only if it is waiting.
func (j *judge) checkImpact() {
	if j.group == nil || j.judgeSubject() == silent {
		return
	}
	if j.Pages && j.hasProblem() {
		if first := &j.group.Diagnosis.Findings[0]; first.ExplainedBy == nil || first.ExplainedBy.Subject != j.Subject {
			j.fail(wrongImpact, "the group's answer leads with %s, which is explained by %v", first.Kind, first.ExplainedBy)
		}
	}
	isListed := slices.ContainsFunc(j.aboutSubject.Findings, func(f finding) bool {
		return f.AffectedGroups != nil && slices.Contains(f.AffectedGroups.Groups, j.Group)
	})
	// Between two failures of a fault that recurs, the group is not waiting.
	recorded := state{Health: j.recording.HealthAt(j.answeredAt), subject: j.Subject}
	isInRemission := j.Recurs && !recorded.hasUnavailablePartition()
	isMissing := !isListed && j.Ongoing && !isInRemission
	if isMissing || isListed && !j.Ongoing {
		j.fail(wrongImpact, "the group is among the affected groups: %t", isListed)
	}
}

// judgeSubject returns the verdict on the answer about the Truth.Subject.
func (j *judge) judgeSubject() verdict {
	if j.aboutSubject == nil {
		return silent
	}
	problems := slices.DeleteFunc(slices.Clone(j.aboutSubject.Findings), func(f finding) bool { return f.Severity == "info" })
	if len(problems) == 0 {
		if j.Pages || j.Warns || j.Spreads {
			return silent
		}
		return right
	}
	first := &problems[0]
	isRoll := j.Subject == WholeCluster && !j.Pages && !j.Warns // it concerns each broker in turn
	isOverstated := first.Severity == "critical" && !j.Pages && !j.MayPage
	switch cause := first.leadingCause(); {
	case !j.covers(first.Subject) && !isRoll, !j.isTrue(first.Kind), cause != "" && !j.isTrue(cause), isOverstated:
		return wrong
	case j.isCause(first.Kind) || j.isCause(cause):
		return right
	}
	return symptom
}

const subjectsHeading = " SCENARIOS WITH SUBJECTS"

// writeSubjects compares one sidecar with peers, on the recordings that have a Truth.Subject.
func (b Board) writeSubjects(w io.Writer) {
	replayed, columns := maps.Clone(b), slices.Concat(modes[:3], peerModes)
	maps.DeleteFunc(replayed, func(_ string, grades map[string]grade) bool {
		return !slices.ContainsFunc(slices.Collect(maps.Values(grades)), func(g grade) bool { return g.hasSubjects })
	})
	fmt.Fprintln(w)
	replayed.writeTotals(w, columns, subjectsHeading)
	writeRow(w, columns, "subject errors", func(mode string) any {
		return replayed.sum(mode, func(g grade) int { return g.has(subjectErrors...) })
	})
	for _, id := range slices.Sorted(maps.Keys(replayed)) {
		title := fmt.Sprint(id, ": ", cmp.Or(b.truth(id).Subject, Subject{Kind: groupKind}))
		writeRow(w, columns, title, func(mode string) any {
			g, isGraded := b[id][mode]
			if !isGraded {
				return notGraded
			}
			if g.timeToPage < 0 {
				return fmt.Sprint(g.verdict, ", not sent")
			}
			return fmt.Sprintf("%s, sent %.0fs", g.verdict, g.timeToPage.Seconds())
		})
	}
}
