package diagnose

import (
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "commitsStopped", Stage: Progress, Rank: 225, Problem: progress, Symptom: stalled,
	Needs: Commits | Metadata,
	Check: (*diagnosis).checkCommitsStopped,
	Manual: manual{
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
			regular.add(p.Topic, p.Number)
		}
	}
	f := Finding{Severity: Warning, Confidence: rebalance.Likely, Partitions: regular, Since: d.now - silence.Least()}
	if regular != nil && d.probeCause(f, false) != "" {
		d.add(f, describeCommitsStopped(d.ID, silence))
	}
}

// describeCommitsStopped describes a group whose lag is unknown, and that has committed no new offset for the given time.
func describeCommitsStopped(group string, silence measure.Value) findingText {
	return findingText{Summary: humanize.Name(group) + " has committed no new offset for " + silence.Seconds()}
}
