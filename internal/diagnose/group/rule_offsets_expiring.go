package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "offsetsExpiring", Rank: 270,
	Needs: engine.Commits,
	Was:   "had offsets that were about to expire",
	Check: (*diagnosis).checkOffsetsExpiring,
	Manual: engine.Manual{
		Stage:       engine.Continuity,
		Meaning:     "The coordinator will soon remove committed offsets.",
		Evidence:    "The offsets will expire within 24 h, and more than half of their retention period has passed.",
		Confirm:     "Compare the time since the group's last activity with the coordinator's `offsets.retention.minutes`.",
		Fix:         "To keep the offsets, start a member that subscribes to their topics before they expire.",
		FalseAlarms: "If no broker has reported `offsets.retention.minutes`, kraftside assumes 7 days.",
		Limits: "For an empty classic group, the retention period starts when the last member leaves. For a KIP-848 " +
			"or streams group, it starts with each partition's last commit, so such a group can lose the offset of an " +
			"idle partition minutes after its last member leaves.",
	},
})

func (d *diagnosis) checkOffsetsExpiring() {
	if len(d.offsets) == 0 || !d.expiresOffsets() {
		return
	}
	if d.Polled && len(d.Members) == 0 {
		d.NotChecked("offset expiry", "polling does not show when the group became empty or last committed")
	}
	e := d.expiring()
	if e.count == 0 {
		return
	}
	f := engine.Finding{Severity: engine.Warning, Since: e.first.start, IsConsequence: true}
	if e.count < len(d.offsets) {
		f.Partitions = e.partitions
	}
	if d.isAssumed(e.first) {
		f.Confidence = rebalance.Likely
	}
	if e.isIntended || d.isDisposable() {
		f.Severity = engine.Info
	}
	firstIn := max(0, e.first.end()-d.Now)
	d.add(f, describeOffsetsExpiring(d.ID, expiryFacts{
		Partitions: f.Partitions, InMs: firstIn, Gradual: e.lastIn-firstIn > minute, RetentionMs: e.first.length,
		Basis: e.first.basis, Assumed: d.isAssumed(e.first), HasMembers: len(d.Members) > 0, Simple: d.isSimple(),
	}))
}

// expiryFacts describes committed offsets of which the first expires in InMs, after being kept for RetentionMs.
type expiryFacts struct {
	Partitions         map[string][]int32 // nil if all of the group's offsets expire
	InMs, RetentionMs  int64
	Basis              expiryBasis
	Gradual            bool // other offsets expire later
	Assumed            bool // no broker has reported offsets.retention.minutes
	HasMembers, Simple bool // a simple group has never had members
}

// describeOffsetsExpiring describes committed offsets that the coordinator will soon remove.
func describeOffsetsExpiring(group string, e expiryFacts) findingText {
	subject, verb, source := humanize.Name(group), " will ", "offsets.retention.minutes"
	if e.Partitions != nil {
		subject += " in " + engine.SomePartitions(e.Partitions)
	}
	if e.Assumed {
		verb, source = " will probably ", "Kafka's default offsets.retention.minutes"
	}
	if e.Gradual {
		verb += "start to "
	}
	d := findingText{Summary: "The committed offsets of " + subject + verb + "expire " + wording.FromNow(e.InMs)}
	kept := humanize.Millis(e.RetentionMs)
	switch e.Basis {
	case sinceEmpty:
		d.Evidence = "The coordinator keeps an empty group's offsets for " + kept + " (" + source + ")."
	case sinceCommit:
		d.Evidence = "Unless a member subscribes to the topic, the coordinator keeps each offset for " + kept +
			" after its last commit (" + source + ")."
	case setByClient:
		d.Evidence = "The client committed with a retention time of " + kept + ", which overrides " + source + "."
	}
	action := "start a member"
	if e.HasMembers {
		action = "subscribe a member to their topics"
	} else if e.Simple {
		action = "commit them again"
	}
	when := " before then"
	if e.InMs == 0 { // the coordinator has not run its periodic cleanup yet
		when = " immediately"
	}
	d.Remedy = "To keep the offsets, " + action + when + ". Otherwise auto.offset.reset applies when these " +
		"partitions are next consumed."
	return d
}
