package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "noConsumers", Rank: 240, Problem: engine.ProgressProblem, Symptom: cannotJoin,
	Needs: engine.Backlog,
	Was:   "had no consumers, and was stalled{for}",
	Check: (*diagnosis).checkNoConsumers,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "No consumer is running.",
		Evidence: "Messages are waiting, and the group has no members. For consumers that never join their group, " +
			"such as Flink, the evidence is that the commits have stopped. The group's " +
			"[baseline](baselines.md#groups-without-members) decides when that is a problem, so a scheduled job is not " +
			"reported between its runs. A group that ran too briefly to have a baseline gets a warning only if the " +
			"evidence points to a [cause](root-causes.md).",
		Confirm: "`kafka-consumer-groups.sh --describe` shows lag, and no active members.",
		Fix:     "Start the application. Only if it has been retired, [ignore](baselines.md#retirement) or delete the group.",
		FalseAlarms: "An application that you have retired looks the same. A job that keeps running for more than 5 " +
			"min after it has caught up looks like a service, so it is reported between its runs until kraftside has " +
			"learned its schedule.",
	},
})

func (d *diagnosis) checkNoConsumers() {
	if len(d.Members) > 0 {
		return
	}
	s := d.stallToReport()
	if s.partitions == nil {
		return
	}
	f, e := d.judge(&s, false), &s.expected
	if s.overdueBy >= baseline.FadeAfter { // a topic that was retired long ago must not hide an outage of the others
		recent := d.stalled(func(p *lag.PartitionLag) bool {
			return s.partitions.Contains(p.Topic, p.Number) && max(d.stalledFor(p).Least(), d.overtakenFor(p)) < baseline.FadeAfter
		})
		if recent.partitions != nil {
			if outage := d.judge(&recent, false); outage.Severity == engine.Critical {
				f, s = outage, recent
			}
		}
	}
	d.escalateIfBlocked(&f, &s)
	isExpected := !d.lag.Dormant || d.objective() > 0 && s.overdueBy < baseline.RetiredAfter && !d.isDisposable()
	hasMissedCommits := f.IsOnlyAbout(func(topic string) bool {
		usual := int64(d.baseline.Rhythm(topic).Usual)
		return usual > 0 && s.lasted.Reaches(3*usual)
	})
	mayBeBetweenCommits := d.commitsWithoutMembers() && e.Usual == 0 && d.objective() == 0 && !hasMissedCommits
	switch {
	case !isExpected:
		f.Severity, f.Persists = engine.Info, false
	case mayBeBetweenCommits && f.Severity == engine.Warning:
		f.Severity = engine.Info
	case s.overdueBy >= baseline.FadeAfter:
		f.Severity = engine.Warning
	}
	if mayBeOneOff := e.Habit == baseline.OneOff && !d.lag.Dormant && d.objective() == 0; mayBeOneOff {
		// A job that has finished has no cause for stopping.
		if s.lasted.Reaches(stallWarning) && d.probeCause(f, d.lastMemberTimedOut()) != "" {
			f.Severity, f.Grace, e.Habit = engine.Warning, stallWarning, baseline.Unknown
		} else {
			d.NotChecked("whether the group should be running", "it ran too briefly to show a habit")
		}
	}
	if mayBeBetweenCommits && f.Severity == engine.Info {
		d.add(f, describeBetweenCommits(d.ID, s.messages, s.lasted))
		return
	}
	if d.omitsPartitions() {
		s.messages = measure.AtLeast(s.messages.Least())
	}
	text := describeNoConsumers(d.ID, s.messages, s.lasted, d.isSimple())
	retire := engine.Offer(engine.Step{Text: "Only if the application has been retired, add a group rule with ignore: true to keep its offsets, or delete the group.",
		Command: d.commandGroup().Delete()},
		// During an outage, a pasted deletion would lose the offsets that recovery needs.
		engine.OnlyIf(d.lag.Dormant && f.Severity != engine.Critical, "Only if the application has been retired, add a group rule with ignore: true."))
	text.Remedy, text.Command = retire.Text, retire.Command
	if 0 < e.Due && e.Due < d.lag.At {
		text.Summary, text.Headline = describeMissedRun(d.ID, e.Due, s.messages), ""
	}
	text.LeadWith(d.describeExpectation(e))
	if e.Habit == baseline.Commits {
		text.LeadWith(d.describeSize())
	} else if d.isDisposable() {
		text.Remedy, text.Command = "", kafkacmd.Command{}
	}
	if text.Remedy != "" { // a cause may have a better step, but the deletion never is one
		f.Next = "If the application should be running, check that it is."
	}
	if f.Severity == engine.Info { // a pause that is no problem is not called a stall
		text.Headline = ""
	} else {
		text.LeadWith(d.describeLastMembers())
	}
	d.add(f, text)
}

// describeMissedRun returns the summary for a scheduled job whose run is overdue.
func describeMissedRun(group string, dueAt int64, messages measure.Value) string {
	return fmt.Sprintf("%s was due to run %s, but has not committed a new offset, and %s waiting", humanize.Name(group),
		engine.Ago(dueAt), messages.Plural("message is", "messages are"))
}

// describeLastMembers names the members whose departure emptied the group, or returns "" if they are unknown.
func (d *diagnosis) describeLastMembers() string {
	var last []wording.GroupMember
	for i := 0; len(d.rebalances) > 0 && i < len(d.rebalances[0].Members); i++ {
		if m := &d.rebalances[0].Members[i]; m.Left {
			last = append(last, m.Identity())
		}
	}
	switch len(last) {
	case 0:
		return ""
	case 1:
		return "The last to leave was " + engine.SomeMembers(last) + "."
	}
	return "The last to leave were " + engine.SomeMembers(last) + "."
}

func (d *diagnosis) lastMemberTimedOut() bool {
	return len(d.rebalances) > 0 && slices.ContainsFunc(d.rebalances[0].Pauses, func(p rebalance.Pause) bool {
		return p.Timeout > 0 && p.Epoch == d.rebalances[0].Epoch
	})
}

// describeNoConsumers describes a group without members in which messages have waited for the given time. neverHadMembers is set if
// its consumers commit without joining.
func describeNoConsumers(group string, messages, lasted measure.Value, neverHadMembers bool) findingText {
	state, headline := " has no members", " has no consumers, and has been stalled for "
	if neverHadMembers {
		state, headline = " has not committed a new offset", " has been stalled for "
	}
	return findingText{
		Headline: humanize.Name(group) + headline + engine.Roughly(lasted),
		Summary: fmt.Sprintf("%s%s, and %s waiting, the oldest for at least %s", humanize.Name(group), state,
			messages.Plural("message is", "messages are"), humanize.Seconds(lasted.Least())),
	}
}

// describeBetweenCommits describes a job that commits without joining the group, and has not committed a new offset for the given time.
func describeBetweenCommits(group string, messages, lasted measure.Value) findingText {
	return findingText{
		Summary: fmt.Sprintf("%s has not committed a new offset for %s, and has a lag of %s",
			humanize.Name(group), lasted.Seconds(), messages.Count("message")),
		Evidence: mayCommitRarely,
	}
}
