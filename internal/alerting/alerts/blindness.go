package alerts

import (
	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/ownproblem"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

const metadataUnavailable = "metadataUnavailable"

// blindnessAlerts returns the alert that the metadata is not current, unless it is still loading, or that the groups cannot be read in time.
func (o *Observation) blindnessAlerts() []notify.Alert {
	var text wording.Diagnosis
	isOwn := true
	switch v := o.view; {
	case !v.MetadataKnown() && v.Metadata.Problem == nil:
		return nil
	case o.hasNeverReachedCluster():
		return []notify.Alert{o.neverReachedAlert()}
	case o.freshness.Metadata() != pipeline.Current:
		isOwn = ownproblem.HidesMetadata(v, o.now)
		text = wording.MetadataUnavailable(o.freshness[0].What, o.freshness[0].Do, isOwn)
	case o.freshness.Offsets() != pipeline.Current && ownproblem.HidesGroups(v):
		first := ownproblem.GroupsObstacle(v, o.freshness)
		text = wording.GroupsUnavailable(first.What, first.Do)
	case v.IsBehindOnGroups(o.now):
		text = wording.GroupsBehind()
	default:
		return nil
	}
	a := notify.Alert{
		Class: notify.Cluster, Cluster: o.cluster, Kind: metadataUnavailable, Severity: string(diagnose.Warning),
		Confidence: string(rebalance.Certain), Place: string(rootcause.UnknownPlace), URL: o.link("sidecars", nil),
		Explain: "kraftside status",
	}
	if isOwn { // the evidence says where the problem is
		a.Place = ""
	}
	if o.view.Image.Provenance().Polled() {
		a.Confidence = string(rebalance.Likely)
	}
	a.Answer.Add(shortanswer.What, shortanswer.Essential, text.Summary)
	a.Answer.Add(shortanswer.Why, shortanswer.Essential, text.Evidence)
	a.Answer.Add(shortanswer.Why, shortanswer.Evidence, text.Detail)
	a.Answer.Add(shortanswer.Next, shortanswer.Essential, text.Remedy)
	return []notify.Alert{a}
}
