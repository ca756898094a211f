package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// This file relates a group's problems to an outage that hid the metadata. The log dates such an outage from its end, because only then
// can a controller fence the brokers. Its incident has the real start.

// resumeTime is how long clients may take to resume after an outage.
const resumeTime = 2 * minute

// hiddenOutages returns the incidents in which brokers stopped responding without a record.
func (c *Checker) hiddenOutages() []*incident.Incident {
	cluster := c.diagnoseCluster()
	if cluster.hiddenOutages != nil {
		return cluster.hiddenOutages
	}
	cluster.hiddenOutages = []*incident.Incident{}
	isHidden := func(p incident.Phase) bool {
		return p.Kind == string(brokerUnresponsive) || p.Kind == string(ClusterUnreachable)
	}
	for _, d := range cluster.all {
		for _, i := range c.view.Incidents.About(d.subject) {
			if slices.ContainsFunc(i.Phases, isHidden) {
				cluster.hiddenOutages = append(cluster.hiddenOutages, i)
			}
		}
	}
	return cluster.hiddenOutages
}

// explainByHiddenOutage places the problems that began with such an outage. They are routine until the clients have had time to resume.
func (d *diagnosis) explainByHiddenOutage() {
	for _, outage := range d.checker.hiddenOutages() {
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
			isSymptom := isProblem(*f) && f.rule.Symptom != "" && f.cause == nil && !incident.IsLoss(f.Kind.Problem())
			beganWithIt := f.Since >= outage.Start-lateCommitLimit && f.Since <= min(ended, outage.Start+longestFuse)
			if !isSymptom || !beganWithIt || f.Place == inCluster {
				continue
			}
			reason := "It began when " + what + " " + ago(outage.Start) + "."
			f.Place, f.PlaceEvidence, f.placeDetail = rootcause.UnknownPlace, "", ""
			if d.now-ended < resumeTime {
				f.IsRoutine, f.Differential, f.why = true, exclusionsOf(f.Differential), nil
				f.next, f.command = "Wait for the members to resume.", kafkacmd.Command{}
			}
			f.why.Add(shortanswer.Why, shortanswer.Essential, reason)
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
