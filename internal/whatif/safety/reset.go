package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks that an offset reset skips no message.

// MessageAge returns the likely and the highest age of a partition's oldest unconsumed message, by its timestamp. most is lag.None if
// it has no bound.
func MessageAge(p *lag.PartitionLag) (likely, most int64) {
	likely = p.Age.Likely + max(0, p.Backdated)
	switch {
	case p.Messages == 0:
		return 0, 0
	case p.Age.Most != lag.None:
		return likely, p.Age.Most + max(0, p.Backdated)
	case p.Age.ByTimestamp:
		return likely, likely
	}
	return likely, lag.None
}

// AddReset adds the effect of a valid reset on one partition. Like Kafka's tool, it keeps the new offset within the log.
func AddReset(to *api.ResetEffect, c *whatif.Change, p *lag.PartitionLag, now int64) {
	if c.Partition != nil && *c.Partition != p.Number || p.End < 0 {
		return
	}
	target, _ := whatif.ParseResetTarget(c.To)
	from, offset := min(max(p.Committed, p.Start), p.End), target.Value
	switch target.Kind {
	case whatif.ToEarliest:
		offset = p.Start
	case whatif.ToLatest:
		offset = p.End
	case whatif.ShiftBy:
		offset += p.Committed
	case whatif.ToTime: // the offset at that time is not known, so take the end of the log in that direction
		to.IsBound, offset = true, p.Start
		if _, most := MessageAge(p); most == lag.None || most > now-target.Value {
			offset = p.End
		}
	}
	offset = min(max(offset, p.Start), p.End)
	to.Skipped += min(max(0, offset-from), p.Messages)
	to.Repeated += max(0, from-offset)
}

func (f *Facts) resets() (all []loss) {
	for _, c := range f.Changes {
		if c.Kind != whatif.ResetOffsets {
			continue
		}
		isMeasured := func(b api.Backlog) bool {
			return b.Reset != nil && b.Group == c.Group && (c.Topic == "" || c.Topic == b.Topic)
		}
		if !slices.ContainsFunc(f.Backlogs, isMeasured) {
			all = append(all, loss{check: unknown(messages, "no committed offset of group "+humanize.Name(c.Group)+" is known for this reset",
				"check the names with kraftside groups")})
		}
	}
	for i := range f.Backlogs {
		if b := &f.Backlogs[i]; b.Reset != nil {
			all = append(all, judgeReset(b)...)
		}
	}
	return all
}

func judgeReset(b *api.Backlog) (all []loss) {
	group, topic := "group "+humanize.Name(b.Group), "topic "+humanize.Name(b.Topic)
	result := loss{safe(messages, "the reset skips no message of "+group+" in "+topic), &b.Reset.Skipped}
	switch {
	case b.Reset.Skipped > 0:
		result.check = unsafe(messages, fmt.Sprintf("the reset skips %s of %s in %s", countOfReset(b.Reset, b.Reset.Skipped, "unconsumed message"), group, topic),
			"confirm with the group's owner that the messages are not needed")
	case b.Problem != "":
		result.check = partlyKnownLag(group, topic, b.Problem)
	}
	if b.Problem != "" {
		result.most = nil
	}
	if b.Members > 0 {
		all = append(all, loss{unknown(applications, "Kafka refuses the reset while "+group+" has members, and its offsets may still change",
			"stop its consumers, and check again"), new(int64)})
	}
	return append(all, result)
}

func countOfReset(e *api.ResetEffect, n int64, noun string) string {
	if e.IsBound {
		return "up to " + humanize.Count(n, noun)
	}
	return humanize.Count(n, noun)
}

// repeats returns the costs of the resets that move a group back.
func (f *Facts) repeats() (all []string) {
	for _, b := range f.Backlogs {
		if b.Reset != nil && b.Reset.Repeated > 0 {
			all = append(all, fmt.Sprintf("Group %s consumes %s of topic %s again.",
				humanize.Name(b.Group), countOfReset(b.Reset, b.Reset.Repeated, "message"), humanize.Name(b.Topic)))
		}
	}
	return all
}
