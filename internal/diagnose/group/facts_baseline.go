package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"regexp"
	"slices"
)

// caughtUp is the time lag at a commit up to which a partition counts as consumed to its end.
const caughtUp = 10 * second

// applyBaseline revises the group's lag from what is normal for the group. It must run before any rule.
func (d *diagnosis) applyBaseline() {
	if d.lag == nil {
		return
	}
	d.findDroppedTopics()
	d.omitFormerTopics()
	hasStall, isAbandoned := false, len(d.Members) == 0
	for p := range d.lagging {
		if d.waitsByDesign(p) {
			p.State, p.LossIn, d.isRevised = lag.KeepsUp, lag.None, true
		}
		if p.State != lag.Stalled {
			continue
		}
		e, lasted := d.expect(p), d.stalledFor(p)
		hasStall, isAbandoned = true, isAbandoned && d.isAbandoned(&e, max(lasted.Least(), d.overtakenFor(p)))
		keepsHabit := lasted.IsBelow(e.Normal) && !d.missesObjective(p) && p.Lost == 0 && d.subscribes(p.Topic)
		if !keepsHabit {
			continue
		}
		if p.State, d.isRevised = lag.KeepsUp, true; p.AgeAtCommit > caughtUp {
			p.State = lag.Behind
		}
		if p.LossIn > e.Normal-lasted.Least() { // the forecast assumed that the group never commits again
			p.LossIn = lag.None
		}
	}
	if d.isRevised {
		problem := d.lag.Problem
		d.lag.Lag = lag.Sum(d.lag.Partitions)
		d.lag.Problem = problem
	}
	if hasStall && d.lag.Dormant != isAbandoned {
		d.lag.Dormant, d.isRevised = isAbandoned, true
	}
}

// waitsByDesign reports whether a partition that does not keep up is no later than its framework intends.
func (d *diagnosis) waitsByDesign(p *lag.PartitionLag) bool {
	if p.State <= lag.KeepsUp || p.Lost > 0 || len(d.Members) == 0 || d.missesObjective(p) {
		return false
	}
	delay := d.designedDelay(p)
	return delay > 0 && ageOf(p).IsBelow(delay+stallWarning)
}

// omitFormerTopics marks the stalled topics that a group had stopped consuming before its last members left. Without members,
// every topic with a committed offset would otherwise count as consumed.
func (d *diagnosis) omitFormerTopics() {
	a := &d.baseline.Activity
	if len(d.Members) > 0 || d.lag.State != lag.Stalled || !a.HasLeft() {
		return
	}
	var owned []string
	for _, r := range d.rebalances {
		if r.StartedAt < d.rebalances[0].StartedAt-deploymentTime || r.OfTasks() || r.RecordsMissing {
			break
		}
		for i := range r.Members {
			for _, t := range r.Members[i].Before {
				if name := topicName(d.Topics, &t); !slices.Contains(owned, name) {
					owned = append(owned, name)
				}
			}
		}
	}
	for i := 0; owned != nil && i < len(d.lag.Partitions); i++ {
		p := &d.lag.Partitions[i]
		if isOld := p.CommittedAt < d.rebalances[0].StartedAt-deploymentTime; isOld && !slices.Contains(owned, p.Topic) {
			p.Note, d.isRevised = lag.Unsubscribed, true
		}
	}
}

// expect returns the limits for a stalled partition.
func (d *diagnosis) expect(p *lag.PartitionLag) baseline.Expectation {
	since := d.lag.At - d.stalledFor(p).Least()
	e := d.baseline.Expect(p.Topic, since, len(d.Members) > 0 || d.Rebalancing != nil)
	if e.Habit != baseline.Scheduled && e.Habit != baseline.OnDemand && d.isDisposable() {
		return baseline.Expectation{Habit: baseline.OneOff, Normal: e.Normal, Warning: baseline.Never, Critical: baseline.Never}
	}
	if delay := d.designedDelay(p); delay > 0 && e.Critical != baseline.Never {
		e.Warning, e.Critical = max(e.Warning, delay+stallWarning), max(e.Critical, delay+2*minute)
	}
	return e
}

// isAbandoned reports whether no consumer is expected to return to a group without members that has been stalled for the
// given time.
func (d *diagnosis) isAbandoned(e *baseline.Expectation, lasted int64) bool {
	switch e.Habit {
	case baseline.OneOff, baseline.Unseen, baseline.Unknown:
		return d.lag.Dormant || d.isDisposable()
	}
	return lasted-e.Critical >= baseline.RetiredAfter
}

// generatedID matches the group IDs that a tool or an application generates for one process.
var generatedID = regexp.MustCompile(`^(console|perf)-(share-)?consumer-\d+$` +
	`|(?i:[0-9a-f]{8}[-_][0-9a-f]{4}[-_][0-9a-f]{4}[-_][0-9a-f]{4}[-_][0-9a-f]{12}|[0-9a-f]{16})` + // a UUID, or random bytes
	`|(^|\D)1\d{9}(\d{3})?($|\D)` + // a Unix timestamp
	`|` + podfacts.PodSuffix) // the pod name of a Kubernetes Deployment

// isDisposable reports whether a group without members belonged to a single process, or only to console consumers. A
// generated ID is an ordinary ID if it has outlived a process, or if operators have given it an objective. An objective
// also holds for a console consumer, unless its ID is generated too.
func (d *diagnosis) isDisposable() bool {
	if len(d.Members) > 0 || d.Rebalancing != nil {
		return false
	}
	if d.disposable == undecided {
		host, hasSeveralHosts, isConsole := "", false, len(d.rebalances) > 0
		for _, r := range d.rebalances {
			for i := range r.Members {
				hasSeveralHosts = hasSeveralHosts || host != "" && host != r.Members[i].ClientHost
				host = r.Members[i].ClientHost
			}
			isConsole = isConsole && !slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.ClientID != "console-consumer" })
		}
		a := &d.baseline.Activity
		isLongRunningJob := !a.HasLeft() && a.RunStart > 0 && a.ActiveAt-a.RunStart >= baseline.FadeAfter
		isOrdinary := hasSeveralHosts || a.HasReturned || isLongRunningJob || d.objective() > 0
		isAdHoc := isConsole && host != "" && (d.objective() == 0 || generatedID.MatchString(d.ID))
		if d.disposable = no; isAdHoc || !isOrdinary && generatedID.MatchString(d.ID) {
			d.disposable = yes
		}
	}
	return d.disposable == yes
}

// decision caches the answer to a question.
type decision uint8

const (
	undecided decision = iota
	yes
	no
)

// objective returns the group's time lag objective, or 0 if it has none.
func (d *diagnosis) objective() int64 { return d.settings.MaxLag.Milliseconds() }

func (d *diagnosis) missesObjective(p *lag.PartitionLag) bool {
	return d.objective() > 0 && p.Age.Least >= d.objective()
}

// describeExpectation returns the sentence that says what is normal, or "" if there is nothing to say.
func (d *diagnosis) describeExpectation(e *baseline.Expectation) string {
	switch {
	case d.objective() > 0 && !d.isDisposable():
		return "Its time lag objective is " + humanize.Millis(d.objective()) + "."
	case e.Habit == baseline.Scheduled:
		return "It usually runs every " + humanize.Seconds(e.Usual) + "."
	case e.Habit == baseline.OnDemand:
		return "It usually starts within " + humanize.Seconds(e.Usual) + " after messages arrive."
	case e.Habit == baseline.Occasional:
		return "It has emptied and returned before, but too rarely to show a schedule."
	case e.Habit == baseline.OneOff && d.isDisposable():
		return "Its ID is generated or belongs to a console consumer, so it is not expected to return."
	case e.Habit == baseline.OneOff:
		return "It has run only briefly, or only until it had caught up, so it may be a one-off job."
	case e.Usual > 0:
		return "It usually commits every " + humanize.Seconds(max(e.Usual, second)) + "."
	case e.Habit == baseline.Unknown:
		return "Its usual commit interval is not known yet."
	}
	return ""
}

// describeSize returns a sentence on the group's usual size if it has fewer members now, and "" otherwise.
func (d *diagnosis) describeSize() string {
	usual := int(d.baseline.Activity.UsualSize(d.Now))
	switch {
	case len(d.Members) >= usual:
		return ""
	case len(d.Members) == 0:
		return "It usually has " + humanize.Count(usual, "member") + "."
	}
	return fmt.Sprintf("It usually has %d members, but now has %d.", usual, len(d.Members))
}
