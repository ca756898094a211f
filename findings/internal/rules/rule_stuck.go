package rules

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/measure"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
)

var _ = define(rule{
	Kind: "stuck", Stage: Progress, Rank: 220, Problem: progress,
	Needs: Members | Backlog,
	Check: (*diagnosis).checkStuck,
	Manual: manual{
		Meaning: "The group has members, but makes no progress in a partition, as with a poison pill or a hung handler.",
		Evidence: "Messages are waiting and the members commit no new offset. The group's " +
			"[baseline](baselines.md#stalls) sets the limits: at the earliest, a warning after 90 s and critical after 2 min.",
		Confirm: "Run `kafka-consumer-groups.sh --describe` twice. The current offset stays the same, although there is " +
			"lag.",
		Fix: "Check the consumer's log for a message that keeps failing, or take a thread dump to find a hung handler.",
		FalseAlarms: "A group that commits rarely is reported during its first commit interval, and for three cycles " +
			"after its interval has more than doubled. A partition that the application has paused looks the same as a stuck one.",
		Limits: "A hung partition is not reported while its owner is working through a backlog in another partition. " +
			"The evidence of `fallingBehind` or `behind` names it instead, and its lag state is the state of its owner's " +
			"whole backlog.",
	},
})

func (d *diagnosis) checkStuck() {
	s := d.stallToReport()
	if s.partitions == nil {
		return
	}
	members := d.owners(s.partitions)
	ids, owners := describeMembers(members)
	recommits := d.recommits(&s)
	f := d.judge(&s, recommits || len(d.rebalances) > 0 && d.rebalances[0].Open())
	f.Members = ids
	d.add(f, describeStuck(d.ID, stuckFacts{
		At: s.at, Messages: s.messages, Lasted: s.lasted, Owners: owners, Share: d.Type == groups.Share,
		Brief: f.Severity == Info, Recommits: recommits, AdvancesElsewhere: d.advances(members, s.since),
		Usual: d.describeExpectation(&s.expected), KnowsHabit: s.expected.Usual > 0 || d.objective() > 0,
	}))
}

// recommits reports whether a stalled partition's unchanged offset was committed again well after the stall began.
func (d *diagnosis) recommits(s *stall) bool {
	return slices.ContainsFunc(d.offsets, func(o groups.CommittedOffset) bool {
		return s.partitions.contains(o.Topic, o.Partition) && o.CommitTimestamp > max(o.UnchangedSince, s.since+s.lasted.Least()/2)
	})
}

// advances reports whether each of the members has committed a new offset well after the given time.
func (d *diagnosis) advances(members []*groups.Member, since int64) bool {
	for _, m := range members {
		advanced := false
		d.eachAssigned(m, func(_ lag.Partition, p *lag.PartitionLag) {
			movedLately := p != nil && p.State != lag.Stalled && p.CommittedAt > (since+d.lag.At)/2
			advanced = advanced || movedLately
		})
		if !advanced {
			return false
		}
	}
	return len(members) > 0
}

// stuckFacts describes partitions in which messages have waited for Lasted without a new commit.
type stuckFacts struct {
	At               []sentence.Position
	Messages, Lasted measure.Value
	Owners           []sentence.GroupMember
	Share            bool // members acknowledge records instead of committing offsets
	Brief            bool // the stall is too short to be a problem
	// Recommits is set if the same offset is still being committed. AdvancesElsewhere is set if the owners commit new
	// offsets in other partitions.
	Recommits, AdvancesElsewhere bool
	// Usual is the sentence that says what is normal for the group. KnowsHabit is false if it says that this is unknown.
	Usual      string
	KnowsHabit bool
}

const mayCommitRarely = "This is normal if the application commits rarely."

// describeStuck describes a group that has members but makes no progress in some partitions.
func describeStuck(group string, s stuckFacts) wording {
	d := wording{
		Summary: fmt.Sprintf("%s has not advanced past %s for %s, with %s waiting",
			human.Name(group), positions(s.At), s.Lasted.Seconds(), s.Messages.Count("message")),
		Remedy: "Check the consumer's log for a message that keeps failing (a poison pill), or take a thread dump to " +
			"find a hung handler. If it is processing messages, it has stopped committing them.",
	}
	if d.Evidence = s.Usual; len(s.Owners) > 0 {
		d.Evidence = joinSentences(s.Usual, "Assigned to "+someMembers(s.Owners)+", still in the group.")
	}
	switch {
	case s.AdvancesElsewhere:
		d.Evidence += " Other partitions of the same member advance, so the problem is specific to the partition."
		d.Remedy = "Look for a message at that offset that keeps failing (a poison pill) or is never marked as " +
			"processed, and check that the application has not paused the partition."
	case s.Recommits:
		d.Evidence += " The client keeps committing the same offset."
	}
	if s.Messages == measure.Exact(int64(len(s.At))) && !s.Share {
		d.Summary = fmt.Sprintf("%s has stayed exactly one message behind in %s for %s: either it commits one offset "+
			"short, or it is stuck on the last message", human.Name(group), positions(s.At), s.Lasted.Seconds())
		d.Remedy = "Check that the application commits the processed offset plus 1. If it does, check its log for a " +
			"poison pill or a hung handler."
	}
	switch {
	case s.Share:
		d.Remedy = "Check that the members acknowledge records, and that none is holding a record that it cannot process."
	case s.Brief:
		d.Summary = fmt.Sprintf("%s has not committed past %s for %s", human.Name(group), positions(s.At), s.Lasted.Seconds())
		if d.Remedy = ""; !s.KnowsHabit {
			d.Evidence = joinSentences(d.Evidence, mayCommitRarely)
		}
	}
	return d
}

// describePause describes a past period without commits, as __consumer_offsets alone shows it.
func describePause(group string, partitions map[string][]int32, lasted measure.Value, usual int64, wasEmpty bool) wording {
	d := wording{
		Summary: fmt.Sprintf("%s committed no new offset in %s for %s, probably while messages were waiting",
			human.Name(group), somePartitions(partitions), lasted.Seconds()),
		Evidence: "It usually committed every " + human.Seconds(max(usual, second)) + ", and afterward advanced much faster than before.",
	}
	if wasEmpty {
		d.Evidence += " It had no members for part of that time."
	}
	return d
}
