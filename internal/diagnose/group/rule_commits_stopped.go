package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "commitsStopped", Rank: 225, Problem: engine.ProgressProblem, Symptom: stalled,
	Needs: engine.Commits | engine.Metadata,
	Was:   "committed no new offset{for}",
	Check: (*diagnosis).checkCommitsStopped,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "The group stopped committing when something in the cluster changed, and its lag is not known.",
		Evidence: "kraftside has no log end offsets, for example because it reads log files, so it cannot tell a " +
			"stalled group from an idle one. It reports a group only if the group used to commit regularly, has committed " +
			"no new offset for 90 s, and the evidence points to a [cause](root-causes.md).",
		Confirm:     "`kafka-consumer-groups.sh --describe` shows lag.",
		Fix:         "Revert the change that the finding names.",
		FalseAlarms: "The traffic may have ended at the same time as the change.",
	},
})

func (d *diagnosis) checkCommitsStopped() {
	if d.lag != nil || len(d.Members) == 0 {
		return
	}
	silence := d.sinceProgress()
	if !silence.Reaches(stallWarning) {
		return
	}
	var regular partitions
	for _, p := range d.progress() {
		if usual := int64(d.baseline.Rhythm(p.Topic).Usual); usual > 0 && silence.Reaches(3*usual) {
			regular.Add(p.Topic, p.Number)
		}
	}
	f := engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Partitions: regular, Since: d.Now - silence.Least()}
	if regular != nil && d.probeCause(f, false) != "" {
		d.add(f, describeCommitsStopped(d.ID, silence))
	}
}

// describeCommitsStopped describes a group whose lag is unknown, and that has committed no new offset for the given time.
func describeCommitsStopped(group string, silence measure.Value) findingText {
	return findingText{Summary: humanize.Name(group) + " has committed no new offset for " + silence.Seconds()}
}
