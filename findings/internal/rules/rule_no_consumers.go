package rules

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/measure"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "noConsumers", Stage: Progress, Rank: 240,
	Needs: Backlog,
	Check: (*diagnosis).checkNoConsumers,
	Manual: manual{
		Meaning:  "No consumer is running.",
		Evidence: "Messages are waiting, and the group has no members.",
		Confirm:  "`kafka-consumer-groups.sh --describe` shows lag, and no active members.",
		Fix:      "Start the application. If it has been retired, delete the group.",
		FalseAlarms: "A batch job between runs, or an application that was scaled to zero, is stopped on purpose. The " +
			"finding is therefore never critical.",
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
	f, warningAfter := s.finding(Info), int64(stallWarning)
	if d.commitsWithoutMembers() {
		warningAfter = activeCommits
	}
	if !d.lag.Dormant {
		f.Severity = d.byDuration("the stall", s.lasted, warningAfter, never)
	}
	if d.commitsWithoutMembers() && f.Severity == Info {
		d.add(f, describeBetweenCommits(d.ID, s.messages, s.lasted))
		return
	}
	d.add(f, describeNoConsumers(d.ID, s.messages, s.lasted, d.isSimple(), d.lastMemberTimedOut()))
}

func (d *diagnosis) lastMemberTimedOut() bool {
	return len(d.rebalances) > 0 && slices.ContainsFunc(d.rebalances[0].Pauses, func(p rebalance.Pause) bool {
		return p.Timeout > 0 && p.Epoch == d.rebalances[0].Epoch
	})
}

// describeNoConsumers describes a group without members in which messages have waited for the given time. neverHadMembers is set if
// its consumers commit without joining. timedOut is set if the last member probably timed out.
func describeNoConsumers(group string, messages, lasted measure.Value, neverHadMembers, timedOut bool) wording {
	state := " has no members"
	if neverHadMembers {
		state = " has not committed a new offset"
	}
	d := wording{
		Summary: fmt.Sprintf("%s%s, and %s waiting, the oldest for at least %s", human.Name(group), state,
			messages.Plural("message is", "messages are"), human.Seconds(lasted.Least())),
		Remedy: "Check that the application is running. If it has been retired, delete the group.",
	}
	if timedOut {
		d.Evidence = "The last member probably timed out instead of leaving, so its process was killed or is hung."
		d.Remedy = "If the process is still running, take a thread dump and restart it. Otherwise, check why it died."
	}
	return d
}

// describeBetweenCommits describes a job that commits without joining the group, and has not committed a new offset for the given time.
func describeBetweenCommits(group string, messages, lasted measure.Value) wording {
	return wording{
		Summary: fmt.Sprintf("%s has not committed a new offset for %s, and has a lag of %s",
			human.Name(group), lasted.Seconds(), messages.Count("message")),
		Evidence: mayCommitRarely,
	}
}
