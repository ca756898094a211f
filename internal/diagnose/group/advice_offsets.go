package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

// This file has the preconditions that the advice to move a group's offsets shares.

// measuredLog returns the lag in a partition whose log start and end offsets are known, or nil.
func (d *diagnosis) measuredLog(of lag.Partition) *lag.PartitionLag {
	for p := range d.lagging {
		if p.Partition == of && p.State != lag.Unknown {
			return p
		}
	}
	return nil
}

// isInLog is the precondition for a reset to an earlier offset. A consumer that does not find its offset applies auto.offset.reset,
// which by default skips the whole backlog.
func (d *diagnosis) isInLog(of lag.Partition, offset int64) engine.Precondition {
	name := humanize.Partition(of.Topic, of.Number)
	p := d.measuredLog(of)
	switch {
	case p == nil:
		return engine.OnlyIf(false, fmt.Sprintf("Before you move the offsets back, check with kafka-get-offsets.sh that %s still has offset %d.",
			name, offset))
	case offset < p.Start:
		return engine.OnlyIf(false, fmt.Sprintf("Do not return to offset %d, because %s now starts at %d. Recover the earlier messages "+
			"from their source.", offset, name, p.Start))
	}
	return engine.OnlyIf(true, "")
}

// hasSameMessages is the precondition for undoing a rewind. After a log was truncated or re-created, the offsets that the group had
// reached belong to messages that it has never consumed.
func (d *diagnosis) hasSameMessages(e *groups.OffsetEvent) engine.Precondition {
	// A reset does not record when the earlier offset was committed, and the group may have been stopped for long.
	since := cmp.Or(e.FromSince, e.First-24*hour) - engine.LateCommitLimit
	elections := d.ChangesBetween(since, d.Now, delta.LeaderUnclean, delta.LeaderEmptied)
	rewinds, _ := e.Rewinds()
	for _, w := range rewinds {
		name, p := humanize.Partition(w.Topic, w.Partition), d.measuredLog(partitionOf(w))
		switch {
		case slices.ContainsFunc(elections, func(c engine.Change) bool { return c.MayConcern(partitionOf(w)) }) || p != nil && p.End < w.From:
			return engine.OnlyIf(false, "Do not return to the earlier offsets. If the log of "+name+
				" was truncated or re-created, as it appears, that would skip new messages.")
		case p == nil && (d.NoMetadata || d.PolledMetadata):
			return engine.OnlyIf(false, "Before you undo this, check that the log of "+name+" has not been truncated or re-created.")
		}
	}
	return engine.OnlyIf(true, "")
}

// adviseOnReset returns the step for offsets that moved while the group had no members.
func (d *diagnosis) adviseOnReset(e *groups.OffsetEvent) string {
	// Each of these commits offsets in an empty group, after it has consumed the messages.
	mayBeConsumer := isPolled(e) || d.isSimple() || d.mayBeLateCommit(e)
	isPossible := d.isInLog(lag.Partition{Topic: e.Topic, Number: e.Partition}, e.From)
	if e.Kind == groups.OffsetsRewound {
		isPossible = d.hasSameMessages(e)
	}
	return engine.Offer(engine.Step{Text: "If the reset was unintended, stop the group and reset it to the previous offsets."},
		engine.OnlyIf(!mayBeConsumer, "Ask whether anyone has reset the group's offsets. A consumer's commit can look the same, but skips nothing."),
		isPossible).Text
}

// adviseOnInvalidOffset returns the step for a client that has no valid offset, and does not reset it. If the offset is missing or
// beyond the log end, starting at the earliest offset would repeat the whole log.
func (q *inquiry) adviseOnInvalidOffset() string {
	wasDeleted := slices.ContainsFunc(q.affected, func(p partition) bool { return p.OutOfRangeSince > 0 || 0 <= p.Committed && p.Committed < p.Start })
	return engine.Offer(engine.Step{Text: "Restart the consumer with auto.offset.reset=earliest. With latest, it would skip the remaining messages too."},
		engine.OnlyIf(wasDeleted, "Compare the committed offsets with the log's start and end offsets, with kafka-get-offsets.sh. Unless they "+
			"are below the start, an auto.offset.reset of earliest repeats the whole log.")).Text
}
