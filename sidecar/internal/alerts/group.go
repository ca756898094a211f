package alerts

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/notify"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// episodeEnd is the time without a rebalance after which an episode is over. Package rebalance adds a rebalance to a
	// deployment for 2 minutes.
	episodeEnd = 2*minute + 5000
	// pauseLifetime is how long the alert for an episode stays active. Episodes within that time share the alert.
	pauseLifetime = 10 * minute
	// handover is how long, in addition to notify.for, a group's new owner may take to start an alert.
	handover = 2 * time.Minute

	pauseKind = "rebalancePause"
)

// groupAlerts returns the alerts for a group that this sidecar owns.
func (o *Observation) groupAlerts(g *pipeline.Group) (all []notify.Alert) {
	report := o.checker.Check(g)
	if slices.ContainsFunc(report.Findings, func(f findings.Finding) bool { return f.Kind.ConcernsCluster() }) {
		return nil
	}
	now, hasProblem := o.now.UnixMilli(), false
	for _, f := range report.Findings { // most severe first
		isListed := slices.ContainsFunc(all, func(a notify.Alert) bool { return a.Kind == string(f.Kind) })
		if isListed || f.Severity.Compare(findings.Severity(o.Config.Severity)) > 0 {
			continue
		}
		if hasProblem = hasProblem || f.Severity != findings.Info; !o.outages.mutes(cmp.Or(f.Since, now), now) {
			all = append(all, notify.Alert{
				Key:      notify.Key{Class: notify.Finding, Cluster: o.cluster, Kind: string(f.Kind), Group: g.ID},
				Severity: string(f.Severity), Confidence: string(f.Confidence), Since: timeOf(f.Since),
				Summary: f.Summary + ".", Evidence: f.Evidence, Remedy: cmp.Or(f.Remedy, sentence.RunExplain(g.ID)),
				URL: o.link("group", url.Values{"id": {g.ID}}), ManualURL: f.Kind.ManualURL(), Unchecked: len(report.Unchecked),
			})
		}
	}
	// The pauses of a crash loop, for example, are a symptom of a problem that has its own alert.
	if !hasProblem && g.Rebalancing == nil {
		if e := o.costlyEpisode(g.ID); e != nil && o.isCurrent(g.Partition) {
			all = append(all, o.pauseAlert(g, e))
		}
	}
	return all
}

func (o *Observation) isCurrent(partition int32) bool {
	f := o.freshness.OfPartition(partition)
	return max(f.Metadata(), f.Offsets()) == pipeline.Current
}

// costlyEpisode returns a group's newest episode that ended recently and paused a partition for too long, or nil.
func (o *Observation) costlyEpisode(group string) *api.Episode {
	now := o.now.UnixMilli()
	oldest, list := max(o.Started.UnixMilli(), now-episodeEnd-pauseLifetime), o.view.Rebalances(group)
	if o.Config.Pause == 0 || len(list) == 0 || max(list[0].StartedAt, list[0].CompletedAt) < oldest {
		return nil
	}
	for _, e := range api.NewGroupEpisodes(o.view, group) {
		if e.CompletedAt == nil || e.Cost == nil || e.Cost.LongestMs <= o.Config.Pause.Milliseconds() {
			continue
		}
		if end := int64(*e.CompletedAt); oldest <= end && end <= now-episodeEnd && !o.outages.mayHaveCaused(int64(e.StartedAt)) {
			return &e
		}
	}
	return nil
}

func (o *Observation) pauseAlert(g *pipeline.Group, e *api.Episode) notify.Alert {
	a := notify.Alert{
		Key:     notify.Key{Class: notify.Pause, Cluster: o.cluster, Kind: pauseKind, Group: g.ID},
		Episode: e.Steps[0].ID, Severity: string(findings.Warning), Since: timeOf(int64(e.StartedAt)),
		Summary: api.Headline(human.Clock{Now: o.now, Zone: time.UTC}, g.ID, e, api.NewGroup(o.view, g), false),
		Remedy:  sentence.RunExplain(g.ID), URL: o.link("rebalance", url.Values{"group": {g.ID}, "id": {e.Steps[0].ID}}),
	}
	if e.Advice != nil {
		a.Remedy = *e.Advice
	}
	if e.Confidence != nil {
		a.Confidence = *e.Confidence
	}
	return a
}

// ownsPartitionOf returns a group's __consumer_offsets partition, and reports whether this sidecar owns it.
func (o *Observation) ownsPartitionOf(group string) (partition int32, owns bool) {
	partition, known := o.view.PartitionOf(group)
	p, followed := o.view.Partition(partition)
	return partition, known && followed && p.Answers
}

func (o *Observation) pauseStatus(a *notify.Alert) notify.Status {
	switch partition, _ := o.ownsPartitionOf(a.Group); {
	case !o.isCurrent(partition):
		return notify.Unknown
	case o.costlyEpisode(a.Group) != nil:
		return notify.Continues
	}
	return notify.Ended
}

// findingStatus checks a finding with the group's owner. After a coordinator move, the previous owner keeps the alert
// until the new owner must have started its own, so that a finding that ends in between is still resolved.
func (o *Observation) findingStatus(ctx context.Context, a *notify.Alert) notify.Status {
	d, isOwn, known := o.diagnose(ctx, a.Group)
	if !known {
		return notify.Unknown
	}
	at := slices.IndexFunc(d.Findings, func(f api.Finding) bool { return f.Kind == a.Kind })
	if at >= 0 && !isOwn && o.ownerSends(d, &d.Findings[at], a) {
		o.confirmedByOwner[a.Key] = cmp.Or(o.previouslyConfirmed[a.Key], o.now)
		if o.now.Sub(o.confirmedByOwner[a.Key]) >= o.Config.For+handover {
			return notify.Transferred
		}
	}
	switch {
	case at >= 0:
		return notify.Continues
	case len(d.Unchecked) > a.Unchecked || hasClusterProblem(d):
		return notify.Unknown
	}
	return notify.Ended
}

func hasClusterProblem(d *api.Diagnosis) bool {
	return slices.ContainsFunc(d.Findings, func(f api.Finding) bool { return findings.Kind(f.Kind).ConcernsCluster() })
}

// ownerSends reports whether the group's owner has the same alert as a in its Active list, given its diagnosis d.
func (o *Observation) ownerSends(d *api.Diagnosis, f *api.Finding, a *notify.Alert) bool {
	now := o.now.UnixMilli()
	began := now
	if f.Since != nil {
		began = int64(*f.Since)
	}
	return f.Severity == a.Severity && !hasClusterProblem(d) && !o.outages.mutes(began, now)
}

// diagnose returns a group's diagnosis, which is empty if the group no longer exists. isOwn reports that this sidecar
// owns the group.
func (o *Observation) diagnose(ctx context.Context, group string) (d *api.Diagnosis, isOwn, known bool) {
	partition, isOwn := o.ownsPartitionOf(group)
	if !isOwn {
		d, err := o.Diagnosis(ctx, group)
		return cmp.Or(d, new(api.Diagnosis)), false, err == nil
	}
	d = new(api.Diagnosis)
	if g, exists := o.view.Group(group); exists {
		d = api.NewDiagnosis(o.checker.Check(g))
	}
	return d, true, o.isCurrent(partition)
}
