package alerts

import (
	"slices"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/answer/incident"
	"github.com/kraftside/kraftside/internal/answer/shortanswer"
	"github.com/kraftside/kraftside/internal/answer/wording"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/output/notify"
	"github.com/kraftside/kraftside/internal/rules"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

const metadataUnavailable = "metadataUnavailable"

// hadOutage reports whether a recent outage may account for the metadata not being current. While brokers keep failing, it shows only
// from time to time.
func (o *Observation) hadOutage() bool {
	return slices.ContainsFunc(o.view.Incidents.About(subject.OfCluster()), func(i *incident.Incident) bool {
		return i.Peak.Severity == string(findings.Critical) && o.now.UnixMilli()-i.SeenAt < recoveryTime
	})
}

// blindnessAlerts returns the alert that the metadata is not current, unless it is still loading, or that the groups cannot be read.
func (o *Observation) blindnessAlerts() []notify.Alert {
	var text wording.Diagnosis
	switch v := o.view; {
	case !v.MetadataKnown() && v.Metadata.Problem == nil:
		return nil
	case o.freshness.Metadata() != pipeline.Current:
		isRejected := v.Metadata.Problem != nil && v.Metadata.Problem.Kind == metadatalog.NotAuthorized
		isOwnFault := isRejected || rules.ControllersRespond(v.Testimony.Snapshot(o.now.UnixMilli()))
		text = wording.MetadataUnavailable(o.freshness[0].What, o.freshness[0].Do, isOwnFault)
	case o.freshness.Offsets() != pipeline.Current && o.isRejectedByBrokers():
		first := o.freshness[slices.IndexFunc(o.freshness, func(p pipeline.Obstacle) bool { return p.Effect != pipeline.Current })]
		text = wording.GroupsUnavailable(first.What, first.Do)
	default:
		return nil
	}
	a := notify.Alert{
		Key: notify.Key{Class: notify.Cluster, Cluster: o.cluster, Kind: metadataUnavailable}, Severity: string(findings.Warning),
		Confidence: string(rebalance.Certain), Place: string(rootcause.UnknownPlace), URL: o.link("sidecars", nil),
		Explain: "kraftside status",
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

// isRejectedByBrokers reports whether a credential or a permission keeps kraftside from reading every group.
func (o *Observation) isRejectedByBrokers() bool {
	isRejection := func(p *offsetslog.Problem) bool { return p != nil && p.Kind == offsetslog.NotAuthorized }
	isOtherwise := func(p pipeline.Partition) bool { return !isRejection(p.Problem) }
	partitions := o.view.FollowedPartitions()
	return isRejection(o.view.Assignment.Problem) || len(partitions) > 0 && !slices.ContainsFunc(partitions, isOtherwise)
}
