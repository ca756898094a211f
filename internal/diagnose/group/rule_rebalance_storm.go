package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

// RebalanceStorm is the kind of the findings about rebalances that an episode also describes.
const RebalanceStorm engine.Kind = "rebalanceStorm"

var _ = define(rule{
	Kind: RebalanceStorm, Rank: 250, Problem: engine.StabilityProblem, LooksBack: true, Symptom: rebalancing,
	Needs: engine.State,
	Was:   "was in a rebalance storm{for}",
	Check: (*diagnosis).checkRebalanceStorm,
	Manual: engine.Manual{
		Stage:   engine.Stability,
		Meaning: "The group rebalances more often than a deployment explains.",
		// Resets of share group offsets do not count. Neither do the starts and stops of a job that keeps up, the probing rebalances
		// of Kafka Streams, or the rebalances of Kafka Connect workers for changed connectors.
		Evidence: "In the last 15 min, the group has rebalanced at least 10 times, and more than 3 times per member. " +
			"The last rebalance was within the past 2 min. Routine rebalances, such as the probing rebalances of Kafka " +
			"Streams, do not count.",
		Confirm: "`kraftside explain GROUP` shows the rebalances and their causes.",
		Fix: "`kraftside advise` names the settings that would have avoided them. Otherwise, check the clients' logs " +
			"for the reason why they rejoin.",
	},
})

// A storm is at least stormRebalances rebalances within stormWindow. It ends after stormEnd without a rebalance.
const (
	stormRebalances = 10
	stormWindow     = 15 * minute
	stormEnd        = 2 * minute
)

// routineKinds lists the rebalances that finish another one, or that interrupt no running task.
var routineKinds = []rebalance.Kind{rebalance.FollowUp, rebalance.ShareOffsetsReset, rebalance.ProbingRebalance, rebalance.ConnectorsChanged}

// checkRebalanceStorm reports more rebalances than a deployment explains. Restarting a member takes two rebalances, not counting
// the follow-ups of cooperative rebalancing.
func (d *diagnosis) checkRebalanceStorm() {
	if len(d.rebalances) < stormRebalances || d.Now-d.rebalances[0].StartedAt > stormEnd {
		return
	}
	if d.rereadsCommits() { // a crash loop, which would replace this finding, cannot be recognized yet
		return
	}
	count, size, since := 0, 0, int64(0)
	for _, r := range d.rebalances {
		if d.Now-r.StartedAt <= stormWindow && r.Continues == 0 && !slices.Contains(routineKinds, r.Kind()) {
			count, size, since = count+1, max(size, len(r.Members)), r.StartedAt
		}
	}
	if count-d.routineRebalances(since) >= stormRebalances && count > 3*size {
		d.add(engine.Finding{Severity: engine.Warning, Since: d.unbrokenSince(since), SinceIsBound: true, Until: d.rebalances[0].StartedAt},
			describeRebalanceStorm(d.ID, count, d.Now-since))
	}
}

// unbrokenSince returns the start of the latest rebalances that no calm period separates, but no time before earliest. An earlier
// rebalance counts toward a storm, but does not date it.
func (d *diagnosis) unbrokenSince(earliest int64) int64 {
	since := d.rebalances[0].StartedAt
	for i, r := range d.rebalances {
		if isSeparate := since-r.StartedAt > stormEnd && i >= stormRebalances/2; isSeparate || r.StartedAt < earliest {
			break
		}
		since = r.StartedAt
	}
	return since
}

// routineRebalances returns the number of rebalances since the given time with which a job or an autoscaled consumer started
// and stopped. Runs count only while they keep up, because a crash loop also comes and goes.
func (d *diagnosis) routineRebalances(since int64) (count int) {
	if a := &d.baseline.Activity; !a.IsBehind && !d.lastMemberTimedOut() {
		for _, c := range a.Cycles {
			if c.Start+int64(c.Period) >= since {
				count += 2
			}
		}
	}
	return count
}

// describeRebalanceStorm describes a group that rebalanced count times within withinMs.
func describeRebalanceStorm(group string, count int, withinMs int64) findingText {
	return findingText{
		Summary:  fmt.Sprintf("%s is in a rebalance storm: %d rebalances in %s", humanize.Name(group), count, humanize.Seconds(withinMs)),
		Evidence: "That is more than restarting every member would cause.",
	}
}
