package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file describes irregular changes of offsets, which appear both as findings and as events in the history.

// OffsetChange describes an irregular change of committed offsets. From and To describe the first affected partition,
// Changes counts all changes, and Distance is the sum of the distances that the offsets moved.
type OffsetChange struct {
	From              Position
	To                int64
	Changes, Distance int64
	Unconfirmed       int64 // the part of Distance that members are not known to consume again
	RecordOffset      int64 // the first record in __consumer_offsets
	Polled            bool  // the change is a difference between two polls, and has no record
}

// Evidence returns the sentence that names the first change and its record.
func (c OffsetChange) Evidence() string {
	text := fmt.Sprintf("%s went from %d to %d", c.From.Name(), c.From.Offset, c.To)
	if c.To < 0 {
		text = fmt.Sprintf("%s was at offset %d", c.From.Name(), c.From.Offset)
	}
	if c.Changes > 1 {
		text += fmt.Sprintf(", the first of %d such changes", c.Changes)
	}
	if c.Polled {
		return text + " (found by polling)."
	}
	return fmt.Sprintf("%s (record %d in the group's __consumer_offsets partition).", text, c.RecordOffset)
}

// OffsetsRewound describes committed offsets that went backward.
func OffsetsRewound(group string, c OffsetChange, hadMembers, afterRebalance bool) Diagnosis {
	if c.Unconfirmed > 0 && !hadMembers {
		return Diagnosis{
			Summary: fmt.Sprintf("The offsets of %s were rewound by %s, and a later reset restored the earlier offsets",
				humanize.Name(group), humanize.Count(c.Distance, "message")),
			Evidence: c.Evidence(), Detail: "That prevented up to " + humanize.Count(c.Unconfirmed, "message") + " from being read again.",
		}
	}
	if c.Unconfirmed > 0 && c.Unconfirmed == c.Distance {
		return Diagnosis{
			Summary: fmt.Sprintf("The offsets of %s went back by %s, but no later commit shows that they were read again",
				humanize.Name(group), humanize.Count(c.Distance, "message")),
			Evidence: c.Evidence(),
			Detail: "A commit that arrives out of order repeats nothing. A member that seeks backward and " +
				"catches up before its next commit looks the same.",
		}
	}
	c.Distance -= c.Unconfirmed
	if c.Polled {
		return polledRewind(group, c, hadMembers)
	}
	d := Diagnosis{
		Summary:  fmt.Sprintf("The offsets of %s were rewound by at least %s", humanize.Name(group), humanize.Count(c.Distance, "message")),
		Evidence: c.Evidence(),
	}
	switch {
	case !hadMembers:
		d.Summary += " while the group had no members"
	case afterRebalance:
		d.Summary += " after a rebalance, so those messages are read again"
	default:
		d.Summary += " by a member, so those messages are read again"
	}
	return d
}

// OffsetsOscillate describes a partition whose committed offset went backward repeatedly within one epoch.
func OffsetsOscillate(group string, c OffsetChange, rewinds int64) Diagnosis {
	return Diagnosis{
		Summary: fmt.Sprintf("The offset of %s in %s went backward %d times",
			humanize.Name(group), c.From.Name(), rewinds),
		Evidence: c.Evidence(),
	}
}

// OffsetsInvalidated describes committed offsets that members replaced with -1. c.To is negative until the first partition's
// next commit.
func OffsetsInvalidated(group string, c OffsetChange) Diagnosis {
	d := Diagnosis{
		Summary:  humanize.Name(group) + " discarded a committed offset, probably because it was out of range, so auto.offset.reset applied",
		Evidence: c.Evidence(), Detail: "A member committed -1 there, as KafkaJS does when Kafka has deleted the next message.",
	}
	if c.Distance > 0 {
		d.Summary = fmt.Sprintf("%s skipped up to %s, probably because Kafka had deleted the message at its offset",
			humanize.Name(group), humanize.Count(c.Distance, "message"))
	}
	return d
}

// OffsetsSkipped describes committed offsets that jumped forward while the group was empty.
func OffsetsSkipped(group string, c OffsetChange) Diagnosis {
	if c.Polled {
		return polledSkip(group, c)
	}
	return Diagnosis{
		Summary: fmt.Sprintf("%s may have skipped %s, because its offsets jumped forward while it had no members",
			humanize.Name(group), humanize.Count(c.Distance, "message")),
		Evidence: c.Evidence(),
	}
}
