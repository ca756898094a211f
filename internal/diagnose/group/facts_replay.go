package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"slices"
)

// replay is a group's progress through the messages that a rewind makes it read again.
type replay struct {
	// repeated is a lower bound on the messages that have been read again, and remaining an upper bound on the rest.
	repeated, remaining int64
	// pending lists the partitions that have not reached their earlier offset yet.
	pending []groups.Rewind
	// isPartial is set if further partitions were rewound, or if the progress is not tracked.
	isPartial bool
	// isFarBehind is set if new messages wait behind a backlog that is much older than usual.
	isFarBehind bool
}

// replayOf returns the progress of a rewind. It is empty without the committed offsets, and for a rewind that a
// finding advised.
func (d *diagnosis) replayOf(e *groups.OffsetEvent) (r replay) {
	if e.Kind != groups.OffsetsRewound || e.Oscillates() || d.isAdvised(e) {
		return replay{isPartial: true}
	}
	rewinds, isComplete := e.Rewinds()
	r.isPartial = !isComplete
	for _, w := range rewinds {
		current := d.commitOf(partitionOf(w))
		if current.Topic == "" || !d.subscribes(w.Topic) {
			continue
		}
		if r.repeated += max(0, min(current.Offset, w.From)-w.To); current.Offset < w.From {
			r.remaining, r.pending = r.remaining+w.From-current.Offset, append(r.pending, w)
		}
	}
	r.repeated = min(r.repeated, e.Reread())
	if d.wasRestored(e) {
		r.repeated = 0
	}
	limit := d.baseline.TimeLag.Highest() + backlogWarning
	for p := range d.lagging {
		isPending := slices.ContainsFunc(r.pending, func(w groups.Rewind) bool { return w.Topic == p.Topic && w.Partition == p.Number })
		r.isFarBehind = r.isFarBehind || isPending && p.Age.Least >= limit
	}
	return r
}

// hasFinished reports whether the replay after a rewind is known to be over. Where the earlier offsets are unknown, no waiting
// message may predate the rewind.
func (d *diagnosis) hasFinished(e *groups.OffsetEvent, r replay) bool {
	if r.remaining > 0 || !r.isPartial && d.knowsCommits {
		return r.remaining == 0
	}
	mayReplay := func(p *lag.PartitionLag) bool {
		return p.State != lag.KeepsUp && (p.Age.Most == lag.None || p.Age.Most > d.Now-e.First)
	}
	return d.lag != nil && len(d.partitionsWhere(mayReplay)) == 0
}

// wasRestored reports whether a later reset returned to the offsets before a rewind. The commits then no longer show how far the
// replay came.
func (d *diagnosis) wasRestored(rewind *groups.OffsetEvent) bool {
	return !rewind.HadMembers && rewind.Unconfirmed > 0 ||
		slices.ContainsFunc(d.events, func(e groups.OffsetEvent) bool { return restores(&e, rewind) })
}

// restores reports whether a reset returned to an offset that the group had already reached before a rewind. Only releases up to
// 0.5.0 record such a reset as an event.
func restores(reset, rewind *groups.OffsetEvent) bool {
	if reset.Kind != groups.OffsetsAdvancedWhileEmpty || rewind.Kind != groups.OffsetsRewound || reset.First < rewind.Last ||
		reset.Distance > rewind.Distance {
		return false
	}
	return hasRewind(rewind, func(w groups.Rewind) bool {
		return w.Topic == reset.Topic && w.Partition == reset.Partition && w.From == reset.To
	})
}

// undoes reports whether a rewind returned to the offsets before a forward reset, so that it repeats only what was consumed since.
func undoes(rewind, reset *groups.OffsetEvent) bool {
	if reset.Kind != groups.OffsetsAdvancedWhileEmpty || rewind.First < reset.Last {
		return false
	}
	return !rewind.HadMembers && rewind.Distance >= reset.Distance && hasRewind(rewind, func(w groups.Rewind) bool {
		return w.Topic == reset.Topic && w.Partition == reset.Partition && w.To == reset.From
	})
}

// advisesRewind lists the problems, other than losses, whose remedy is a reset to earlier offsets.
var advisesRewind = []string{"aheadOfLog", "offsetResetApplied", "offsetsJumped"}

// isAdvised reports whether a rewind is probably a reset that a finding advised. Undoing it would bring that problem back.
func (d *diagnosis) isAdvised(rewind *groups.OffsetEvent) bool {
	if rewind.HadMembers {
		return false
	}
	followsAdvice := func(i *incident.Incident) bool {
		isSoonAfter := i.Start <= rewind.First && rewind.First <= i.SeenAt+deploymentTime
		return isSoonAfter && (incident.IsLoss(i.Problem) || slices.ContainsFunc(advisesRewind, i.Covers))
	}
	isUndone := func(earlier groups.OffsetEvent) bool { return undoes(rewind, &earlier) || endsReplay(rewind, &earlier) }
	return slices.ContainsFunc(d.incidents.Of(d.ID), followsAdvice) || slices.ContainsFunc(d.events, isUndone) ||
		hasRewind(rewind, d.repairsOffset)
}

// overshoots reports whether a reset that follows a skip goes back so far that it repeats more messages than it recovers.
func (d *diagnosis) overshoots(rewind *groups.OffsetEvent) bool {
	return hasRewind(rewind, func(w groups.Rewind) bool {
		exceeds := func(at, from, to int64) bool {
			isRecent := at <= rewind.First && rewind.First-at <= eventWindow+deploymentTime
			return isRecent && from-w.To > to-from
		}
		for p := range d.lagging {
			if p.Partition == partitionOf(w) && p.Jump != nil && exceeds(p.Jump.At, p.Jump.From, p.Jump.To) {
				return true
			}
		}
		return slices.ContainsFunc(d.events, func(e groups.OffsetEvent) bool {
			isSkip := e.Kind == groups.OffsetsAdvancedWhileEmpty && e.Topic == w.Topic && e.Partition == w.Partition
			return isSkip && exceeds(e.Last, e.From, e.To)
		})
	})
}

// endsReplay reports whether a rewind is part of the reset that describeReplay prints. It rewinds the partitions that have finished
// their replay since it was printed.
func endsReplay(rewind, earlier *groups.OffsetEvent) bool {
	return earlier.Last < rewind.First && rewind.Distance < earlier.Distance && hasRewind(rewind, func(w groups.Rewind) bool {
		return hasRewind(earlier, func(first groups.Rewind) bool { return partitionOf(first) == partitionOf(w) && first.From == w.To })
	})
}

// repairsOffset reports whether a rewind returns to the offset before a jump, or leaves an offset beyond the log end.
func (d *diagnosis) repairsOffset(w groups.Rewind) bool {
	for p := range d.lagging {
		if p.Partition == partitionOf(w) {
			wasAhead := p.State != lag.Unknown && p.End >= w.To && p.End < w.From
			return wasAhead || p.Jump != nil && p.Jump.From == w.To
		}
	}
	return false
}

// maxRestored limits the partitions in one command, so that a notification does not cut it off.
const maxRestored = 40

// describeReplay returns what a finding adds about a replay that has not finished.
func (d *diagnosis) describeReplay(e *groups.OffsetEvent, r replay, isRunning bool) (text findingText) {
	if r.repeated > 0 {
		text.Summary = fmt.Sprintf("It has repeated at least %s, and up to %d more can still be prevented",
			humanize.Count(r.repeated, "message"), r.remaining)
	} else {
		text.Summary = "Repeating up to " + humanize.Count(r.remaining, "message") + " can still be prevented"
	}
	if r.isPartial {
		text.Summary += ", in the partitions whose earlier offsets are known"
	}
	sorting.Func(r.pending, func(a, b groups.Rewind) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	var offsets []kafkacmd.Offset
	for _, w := range r.pending[:min(len(r.pending), maxRestored)] {
		offsets = append(offsets, kafkacmd.Offset{Topic: w.Topic, Partition: w.Partition, Offset: w.From})
	}
	before, after := "", " before you start the group"
	if isRunning {
		before, after = "stop the group and ", ""
	}
	if more := len(r.pending) - len(offsets); more > 0 {
		after += fmt.Sprintf(" (this omits %s, whose offsets kraftside then prints)", humanize.Count(more, "partition"))
	}
	restore := engine.Offer(engine.Step{Text: "If the reset was unintended, " + before + "restore the earlier offsets" + after + ".",
		Command: d.commandGroup().ResetOffsets(offsets)},
		d.hasSameMessages(e))
	text.Remedy, text.Command = restore.Text, restore.Command
	return text
}
