package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"slices"
)

// This file relates a group's problems to an outage that hid the metadata. The log dates such an outage from its end, because only then
// can a controller fence the brokers. Its incident has the real start.

// resumeTime is how long clients may take to resume after an outage.
const resumeTime = 2 * minute

// explainByHiddenOutage places the problems that began with such an outage. They are routine until the clients have had time to resume.
func (d *diagnosis) explainByHiddenOutage() {
	for _, outage := range d.others.HiddenOutages() {
		ended := outage.End
		if outage.IsOpen() {
			ended = outage.SeenAt
		}
		what := "no broker responded"
		if outage.Subject.Kind == subject.Broker {
			what = outage.Subject.String() + " stopped responding"
		}
		for i := range d.Findings {
			f := &d.Findings[i]
			isSymptom := engine.IsProblem(*f) && f.Rule.Symptom != "" && f.Cause == nil && !incident.IsLoss(f.Kind.Problem())
			beganWithIt := f.Since >= outage.Start-engine.LateCommitLimit && f.Since <= min(ended, outage.Start+engine.LongestFuse)
			if !isSymptom || !beganWithIt || f.Place == inCluster {
				continue
			}
			reason := "It began when " + what + " " + engine.Ago(outage.Start) + "."
			f.Place, f.PlaceEvidence, f.PlaceDetail = rootcause.UnknownPlace, "", ""
			if d.Now-ended < resumeTime {
				f.IsRoutine, f.Differential, f.Why = true, exclusionsOf(f.Differential), nil
				f.Next, f.NextCommand = "Wait for the members to resume.", kafkacmd.Command{}
			}
			f.Why.Add(shortanswer.Why, shortanswer.Essential, reason)
			f.Text.LeadWith(reason)
		}
	}
}

// exclusionsOf returns a result with only the causes that are ruled out, or nil for nil.
func exclusionsOf(r *rootcause.Result) *rootcause.Result {
	if r == nil {
		return nil
	}
	isPossible := func(c rootcause.Candidate) bool { return c.Verdict != rootcause.RuledOut }
	return &rootcause.Result{Symptom: r.Symptom, Candidates: slices.DeleteFunc(slices.Clone(r.Candidates), isPossible)}
}
