package diagnose

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file answers why offsets moved.

var offsetMoved = &question{currentState, func(q *inquiry) fact {
	return observedIf(q.finding.event != nil && q.finding.event.Kind != groups.OffsetsInvalidated, "")
}}

// A consumer that commits without joining counts as a member.
var movedByMember = &question{currentState, func(q *inquiry) fact {
	return observedIf(q.finding.event != nil && q.ask(movedWhileStopped).is != isTrue, "")
}}

var movedWhileStopped = &question{currentState, func(q *inquiry) fact {
	switch e := q.finding.event; {
	case e == nil || isPolled(e):
		return unknown("It is not known whether a consumer was running when the offsets moved.")
	case e.HadMembers:
		return refuted("The group had members when its offsets moved, and Kafka then refuses a reset")
	case q.isSimple() || e.Oscillates() || len(q.Members) == 0 && q.lastCommit() > e.Last+minGrace && q.lastJoin() < e.Last:
		return unknown("Its consumers commit without joining, so a reset looks like any other commit.")
	case q.ask(committedLate).isHint:
		return unknown("A late commit from an evicted member looks the same.")
	}
	return event("its offsets were reset", "Kafka accepts a reset only while a group has no members.").
		fixedBy(q.adviseOnReset(q.finding.event))
}}

var committedLate = &question{currentState, func(q *inquiry) fact {
	return hintedIf(q.ask(offsetMoved).is == isTrue && q.mayBeLateCommit(q.finding.event),
		"Members had been evicted, and Kafka accepts their commits while the group is empty.")
}}

var followsRebalance = &question{groupHistory, func(q *inquiry) fact {
	if e := q.finding.event; e != nil && q.followsRebalance(e) {
		return observed("")
	}
	return refuted("No rebalance came just before the rewind")
}}

var mayHaveSecondCommitter = &question{currentState, func(q *inquiry) fact {
	oscillates := slices.ContainsFunc(q.events, func(e groups.OffsetEvent) bool { return e.Oscillates() && e.Last >= q.onset.from })
	return fact{
		is: observedIf(oscillates || q.ask(movedByMember).is == isTrue, "").is, isHint: oscillates,
		text: "A commit does not record which consumer sent it.",
	}
}}

var logTruncated = &question{metadataLog, func(q *inquiry) fact {
	e, searched := q.finding.event, period{q.onset.from - lateCommitLimit, q.onset.until}
	for _, c := range q.changesBetween(searched.from, searched.until, delta.LeaderUnclean, delta.LeaderEmptied) {
		if e != nil && c.mayConcern(lag.Partition{Topic: e.Topic, Number: e.Partition}) {
			return event("the log was truncated: "+humanize.Escape(c.Summary()), q.describeTiming(c)).sharedAs(fmt.Sprint(c.offset))
		}
	}
	return fact{is: isFalse, covers: searched, text: "The topic had no unclean leader election before the offset moved"}
}}

var recordsArchived = &question{currentState, func(q *inquiry) fact {
	return observedIf(q.finding.Kind == "recordsDropped", "The records were delivered more than once.")
}}
