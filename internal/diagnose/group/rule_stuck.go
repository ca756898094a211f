package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"slices"
)

var _ = define(rule{
	Kind: "stuck", Rank: 220, Problem: engine.ProgressProblem, Symptom: stalled,
	Needs: engine.MemberBacklog,
	Was:   "was stalled{for}",
	Check: (*diagnosis).checkStuck,
	Manual: engine.Manual{
		Stage: engine.Progress,
		Meaning: "The group is stalled: it has members, but makes no progress in a partition. `stuck` is the fixed " +
			"name of this finding in JSON and alerts. Everywhere else, the manual calls this a stall.",
		Evidence: "Messages are waiting, and the members commit no new offset. The group's " +
			"[baseline](baselines.md#stalls) decides when that becomes a warning and when it becomes critical, unless you " +
			"have set a [`max-lag`](group-rules.md).",
		Confirm: "Run `kafka-consumer-groups.sh --describe` twice. The current offset stays the same, although there is " +
			"lag.",
		Fix: "It depends on the [cause](root-causes.md), which the finding names if the evidence supports one.",
		FalseAlarms: "A group that commits rarely is reported until kraftside has seen its first commits. If a " +
			"group's commit interval more than doubles, it is reported for an hour, until the new interval counts as " +
			"usual. A partition that the application has paused also looks stalled.",
		// The evidence of fallingBehind or behind names it instead, and its lag state is the state of its owner's whole backlog.
		Limits: "A stalled partition is not reported while its owner is working through a backlog in another " +
			"partition, because clients often process one partition at a time. It then appears under `fallingBehind` or " +
			"`behind`.",
	},
})

func (d *diagnosis) checkStuck() {
	s := d.stallToReport()
	if s.partitions == nil {
		return
	}
	var members []*groups.Member
	if !d.hasOnlyCommits() {
		members = d.owners(s.partitions)
	}
	ids, owners := describeMembers(members)
	recommits := d.recommits(&s)
	f := d.judge(&s, recommits || len(d.rebalances) > 0 && d.rebalances[0].Open())
	d.escalateIfBlocked(&f, &s)
	// A group gets time after each return, which must not excuse members that keep dropping out because they are too slow.
	f.Members = ids
	if f.Severity == engine.Info && d.objective() == 0 && s.lasted.Reaches(stallWarning) && d.probeCause(f, false) == "slowProcessing" {
		f.Severity, f.Grace = engine.Warning, stallWarning
	}
	d.addLazily(f, func() findingText {
		return describeStuck(d.ID, stuckFacts{
			At: s.at, Messages: s.messages, Lasted: s.lasted, Owners: owners, Share: d.Type == groups.Share,
			Brief: f.Severity == engine.Info, Recommits: recommits,
			Usual: d.describeExpectation(&s.expected), KnowsHabit: s.expected.Usual > 0 || d.objective() > 0,
		})
	})
}

// recommits reports whether a stalled partition's unchanged offset was committed again well after the stall began.
func (d *diagnosis) recommits(s *stall) bool {
	return slices.ContainsFunc(d.offsets, func(o groups.CommittedOffset) bool {
		return s.partitions.Contains(o.Topic, o.Partition) && o.CommitTimestamp > max(o.UnchangedSince, s.since+s.lasted.Least()/2)
	})
}

// stuckFacts describes partitions in which messages have waited for Lasted without a new commit.
type stuckFacts struct {
	At               []wording.Position
	Messages, Lasted measure.Value
	Owners           []wording.GroupMember
	Share            bool // members acknowledge records instead of committing offsets
	Brief            bool // the stall is too short to be a problem
	Recommits        bool // the same offset is still being committed
	// Usual is the sentence that says what is normal for the group. KnowsHabit is false if it says that this is unknown.
	Usual      string
	KnowsHabit bool
}

const mayCommitRarely = "This is normal if the application commits rarely."

// describeStuck describes a group that has members but makes no progress in some partitions.
func describeStuck(group string, s stuckFacts) findingText {
	d := findingText{
		Summary: fmt.Sprintf("%s has not advanced past %s for %s, with %s waiting",
			humanize.Name(group), engine.Positions(s.At), s.Lasted.Seconds(), s.Messages.Count("message")),
		Headline: humanize.Name(group) + " has been stalled on " + stalledPositions(s.At) + " for " + engine.Roughly(s.Lasted),
	}
	if d.Evidence = s.Usual; len(s.Owners) > 0 {
		d.Note("Assigned to " + engine.SomeMembers(s.Owners) + ", still in the group.")
	}
	if s.Recommits {
		d.Note("The client keeps committing the same offset.")
	}
	if s.Messages == measure.Exact(int64(len(s.At))) && !s.Share {
		d.Headline = ""
		d.Summary = fmt.Sprintf("%s has stayed exactly one message behind in %s for %s: either it commits one offset "+
			"short, or it is stalled on the last message", humanize.Name(group), engine.Positions(s.At), s.Lasted.Seconds())
	}
	if s.Brief {
		d.Headline = ""
		d.Summary = fmt.Sprintf("%s has not committed past %s for %s", humanize.Name(group), engine.Positions(s.At), s.Lasted.Seconds())
		if !s.KnowsHabit {
			d.Note(mayCommitRarely)
		}
	}
	return d
}

// stalledPositions names one partition with its offset, or several without.
func stalledPositions(all []wording.Position) string {
	if len(all) == 1 {
		return engine.Positions(all)
	}
	var named partitions
	for _, p := range all {
		named.Add(p.Topic, p.Partition)
	}
	return engine.SomePartitions(named.Sorted())
}

// describePause describes a past period without commits, as __consumer_offsets alone shows it.
func describePause(group string, partitions map[string][]int32, lasted measure.Value, usual int64, wasEmpty bool) findingText {
	d := findingText{
		Summary: fmt.Sprintf("%s committed no new offset in %s for %s, probably while messages were waiting",
			humanize.Name(group), engine.SomePartitions(partitions), lasted.Seconds()),
		Evidence: "It usually committed every " + humanize.Seconds(max(usual, second)) + ", and afterward advanced much faster than before.",
	}
	if wasEmpty {
		d.Detail = "It had no members for part of that time."
	}
	return d
}
