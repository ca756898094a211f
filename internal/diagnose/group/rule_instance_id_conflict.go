package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"slices"
)

var _ = define(rule{
	Kind: "instanceIdConflict", Place: inApplication, Rank: 110, Problem: engine.StabilityProblem, LooksBack: true,
	Needs: engine.Members,
	Was:   "kept replacing a static member{for}",
	Check: (*diagnosis).checkInstanceIDConflict,
	Manual: engine.Manual{
		Stage:   engine.Stability,
		Meaning: "Two consumers share a `group.instance.id`, or a static member is in a crash loop.",
		Evidence: "A new consumer has taken over a static member's instance ID at least 3 times, and the last time " +
			"was within the past 5 min.",
		Confirm:     "If two consumers share the ID, their logs show `FENCED_INSTANCE_ID` or `FencedInstanceIdException`.",
		Fix:         "Search your deployments for the ID, and give each consumer its own.",
		FalseAlarms: "Deliberate restarts of one static member in quick succession look the same.",
	},
})

func (d *diagnosis) checkInstanceIDConflict() {
	if len(d.Takeovers) == 0 {
		return
	}
	if t := &d.Takeovers[0]; t.Count >= groups.ManyTakeovers && t.First <= d.Now && d.Now-t.Last <= groups.TakeoverPause {
		first := slices.DeleteFunc(slices.Clone(d.Members), func(m *groups.Member) bool { return m.InstanceID != t.InstanceID })
		ids, members := describeMembers(first)
		d.add(engine.Finding{Severity: engine.Warning, Members: ids, Since: t.First, Until: t.Last},
			describeInstanceIDConflict(t.InstanceID, t.Count, t.Last-t.First, members))
	}
}

// describeInstanceIDConflict describes a static member that other consumers replaced count times within withinMs. first holds
// the member as the group recorded it, if it is still in the group.
func describeInstanceIDConflict(instanceID string, count, withinMs int64, first []wording.GroupMember) findingText {
	d := findingText{
		Summary: fmt.Sprintf("Static member %s was replaced %d times within %s. Either two consumers share "+
			"group.instance.id=%[1]s, or one is in a crash loop", humanize.Name(instanceID), count, humanize.Seconds(withinMs)),
		Remedy: wording.SeparateInstanceIDs,
	}
	if len(first) > 0 {
		d.Evidence = "The first consumer was client " + humanize.Name(first[0].ClientID) + " on " + humanize.Host(first[0].Host) + "."
		d.Detail = "Kafka does not record the others."
	}
	return d
}
