package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/lag"
)

// This file answers why offsets moved, and why messages were deleted.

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

var wasDeleted = &question{currentState, func(q *inquiry) fact {
	e := q.finding.event
	return observedIf(q.finding.Kind == "messagesLost" || e != nil && e.Kind == groups.OffsetsInvalidated, "Kafka does not record why it deleted messages.")
}}

// largestLoss returns the partition that lost the most messages, and the lowest retention that its topic has had since the onset.
func (q *inquiry) largestLoss() (*lag.PartitionLag, brokerconfig.Retention) {
	if len(q.affected) == 0 {
		return new(lag.PartitionLag), brokerconfig.Retention{}
	}
	p := slices.MaxFunc(q.affected, func(a, b partition) int { return int(a.Lost - b.Lost) })
	lowest := q.configs.Retention(p.Topic, p.leader)
	for _, c := range q.changesBetween(q.onset.from, q.now, delta.ConfigChanged) {
		if strings.Contains(c.Name, "retention") && (c.Topic == p.Topic || c.Topic == "") {
			// As unsigned numbers, the -1 of an unlimited retention is the highest value.
			was := brokerconfig.Configs{Log: q.surroundings.settingsAt(c.at - 1).Configs(), Told: q.configs.Told}.Retention(p.Topic, p.leader)
			lowest.Ms, lowest.Bytes = int64(min(uint64(lowest.Ms), uint64(was.Ms))), int64(min(uint64(lowest.Bytes), uint64(was.Bytes)))
		}
	}
	return p.PartitionLag, lowest
}

var outlivedRetention = &question{currentState, func(q *inquiry) fact {
	switch p, r := q.largestLoss(); {
	case r.Ms <= 0:
	case p.LostAge >= r.Ms:
		return event("its backlog outlived the topic's retention of "+humanize.Millis(r.Ms), "")
	case p.LostTimestampAge >= r.Ms:
		return event("the timestamps of its backlog were older than the topic's retention of "+humanize.Millis(r.Ms),
			"The producers set timestamps in the past.").at(inTraffic)
	}
	return fact{}
}}

var deletedEarly = &question{currentState, func(q *inquiry) fact {
	p, r := q.largestLoss()
	wasRetained := p.LostTimestampAge > 0 && uint64(p.LostTimestampAge) < uint64(r.Ms) && r.Bytes < 0
	return observedIf(wasRetained && !q.polledMetadata && q.ask(wasDeleted).is == isTrue, // polls may miss a brief change
		"The brokers deleted messages whose timestamps were within the topic's retention.")
}}

var recordsArchived = &question{currentState, func(q *inquiry) fact {
	return observedIf(q.finding.Kind == "recordsDropped", "The records were delivered more than once.")
}}
