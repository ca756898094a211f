package group

import (
	"fmt"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

// This file answers why offsets moved.

var offsetMoved = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.ObservedIf(q.Finding.OffsetEvent != nil && q.Finding.OffsetEvent.Kind != groups.OffsetsInvalidated, "")
})

// A consumer that commits without joining counts as a member.
var movedByMember = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.ObservedIf(q.Finding.OffsetEvent != nil && q.Ask(movedWhileStopped).Is != infer.True, "")
})

var movedWhileStopped = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	switch e := q.Finding.OffsetEvent; {
	case e == nil || isPolled(e):
		return infer.Unknown("It is not known whether a consumer was running when the offsets moved.")
	case e.HadMembers:
		return infer.Refuted("The group had members when its offsets moved, and Kafka then refuses a reset")
	case q.isSimple() || e.Oscillates() || len(q.Members) == 0 && q.lastCommit() > e.Last+engine.MinGrace && q.lastJoin() < e.Last:
		return infer.Unknown("Its consumers commit without joining, so a reset looks like any other commit.")
	case q.Ask(committedLate).IsHint:
		return infer.Unknown("A late commit from an evicted member looks the same.")
	}
	return infer.Recorded("its offsets were reset", "Kafka accepts a reset only while a group has no members.").
		FixedBy(q.adviseOnReset(q.Finding.OffsetEvent))
})

var committedLate = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.HintedIf(q.Ask(offsetMoved).Is == infer.True && q.mayBeLateCommit(q.Finding.OffsetEvent),
		"Members had been evicted, and Kafka accepts their commits while the group is empty.")
})

var followsRebalance = infer.NewQuestion(infer.GroupHistory, func(q *inquiry) fact {
	if e := q.Finding.OffsetEvent; e != nil && q.followsRebalance(e) {
		return infer.Observed("")
	}
	return infer.Refuted("No rebalance came just before the rewind")
})

var mayHaveSecondCommitter = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	oscillates := slices.ContainsFunc(q.events, func(e groups.OffsetEvent) bool { return e.Oscillates() && e.Last >= q.Onset.From })
	return fact{
		Is: infer.ObservedIf(oscillates || q.Ask(movedByMember).Is == infer.True, "").Is, IsHint: oscillates,
		Text: "A commit does not record which consumer sent it.",
	}
})

var logTruncated = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	e, searched := q.Finding.OffsetEvent, period{From: q.Onset.From - engine.LateCommitLimit, Until: q.Onset.Until}
	for _, c := range q.ChangesBetween(searched.From, searched.Until, delta.LeaderUnclean, delta.LeaderEmptied) {
		if e != nil && c.MayConcern(lag.Partition{Topic: e.Topic, Number: e.Partition}) {
			return infer.Recorded("the log was truncated: "+humanize.Escape(c.Summary()), q.describeTiming(c)).SharedAs(fmt.Sprint(c.Offset))
		}
	}
	return fact{Is: infer.False, Covers: searched, Text: "The topic had no unclean leader election before the offset moved"}
})

var recordsArchived = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.ObservedIf(q.Finding.Kind == "recordsDropped", "The records were delivered more than once.")
})
