package alerts

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/health"
	"github.com/kraftside/kraftside/internal/answer/shortanswer"
	"github.com/kraftside/kraftside/internal/answer/wording"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/output/notify"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// catchUpTime is how long partitions may be under-replicated while all brokers are up, as they are after any restart.
const catchUpTime = 15 * time.Minute

const (
	metadataUnavailable = "metadataUnavailable"
	quorumDegraded      = "quorumDegraded"
)

// clusterAlerts returns the alerts for the cluster's problems, and sets o.clusterProblems. Unavailable partitions are
// reported once: as part of a broker outage if there is one, and otherwise by their most severe problem.
func (o *Observation) clusterAlerts() (all []notify.Alert) {
	if o.freshness.Metadata() != pipeline.Current {
		if v := o.view; !v.MetadataKnown() && v.Metadata.Problem == nil {
			return nil // still loading
		}
		obstacle := o.freshness[0]
		a := o.clusterAlert(metadataUnavailable, findings.Warning, wording.MetadataUnavailable(obstacle.What, obstacle.Do))
		a.URL = o.link("sidecars", nil)
		return []notify.Alert{a}
	}
	h := o.Health(o.view)
	if h == nil {
		return nil
	}
	o.clusterProblems = make(map[notify.Key]findings.Severity)
	add := func(a notify.Alert, isReported bool) {
		if h.Partial != "" && a.Kind != quorumDegraded {
			a.Answer.Add(shortanswer.Why, shortanswer.BestGuess, "The "+h.Partial+".")
		}
		if o.clusterProblems[a.Key] = findings.Severity(a.Severity); !isReported {
			all = append(all, a)
		}
	}
	impact := impactOf(h)
	o.hasUnavailablePartitions = severityOf(impact) == findings.Critical
	for _, b := range h.BrokersDown {
		add(o.brokerAlert(b, impact), false)
	}
	for _, p := range []struct {
		kind        string
		severity    findings.Severity
		partitions  *api.PartitionCount
		describe    func(wording.ClusterImpact) wording.Diagnosis
		minDuration time.Duration
	}{
		{"logDirectoryOffline", severityOf(impact), &h.OfflineDirectory, wording.LogDirectoryOffline, 0},
		{"partitionsOffline", findings.Critical, &h.Leaderless, wording.ClusterPartitionsOffline, 0},
		{"underMinIsr", findings.Critical, &h.UnderMinISR, wording.ReplicasOutOfSync, 0},
		{"underReplicated", findings.Warning, &h.UnderReplicated, wording.ReplicasOutOfSync, catchUpTime},
	} {
		if p.partitions.Count > 0 {
			a := o.clusterAlert(p.kind, p.severity, p.describe(impact))
			a.MinDuration = p.minDuration
			add(a, len(all) > 0)
		}
	}
	if missing := missingVoters(h.Quorum); len(missing) > 0 {
		a := o.clusterAlert(quorumDegraded, findings.Warning, wording.QuorumDegraded(missing, h.Quorum.Majority, len(h.Quorum.Voters)))
		add(a, !slices.ContainsFunc(missing, func(id kafka.NodeID) bool {
			return !slices.ContainsFunc(h.BrokersDown, func(b api.BrokerDown) bool { return b.Broker == id })
		}))
	}
	return all
}

func (o *Observation) clusterAlert(kind string, severity findings.Severity, text wording.Diagnosis) notify.Alert {
	a := notify.Alert{
		Key: notify.Key{Class: notify.Cluster, Cluster: o.cluster, Kind: kind}, Severity: string(severity),
		Confidence: string(rebalance.Certain),
		Place:      string(rootcause.InCluster),
		URL:        o.link("cluster", nil),
	}
	a.Answer.Add(shortanswer.What, shortanswer.Essential, text.Summary)
	a.Answer.Add(shortanswer.Why, shortanswer.Evidence, text.Evidence)
	a.Answer.Add(shortanswer.Next, shortanswer.Essential, text.Remedy)
	if o.view.Image.Provenance().Polled() {
		a.Confidence = string(rebalance.Likely)
	}
	return a
}

func (o *Observation) brokerAlert(b api.BrokerDown, impact wording.ClusterImpact) notify.Alert {
	a := o.clusterAlert("brokerDown", severityOf(impact), wording.BrokerDown(b.Broker, impact))
	if a.Broker = fmt.Sprint(b.Broker); b.Since != nil {
		a.Since = timeOf(int64(*b.Since))
	}
	return a
}

func severityOf(impact wording.ClusterImpact) findings.Severity {
	if impact.Offline.Count+impact.UnderMinISR.Count > 0 {
		return findings.Critical
	}
	return findings.Warning
}

func impactOf(h *api.Health) wording.ClusterImpact {
	sample := func(n *api.PartitionCount) (s wording.PartitionSample) {
		if s.Count = n.Count; len(n.First) > 0 {
			s.Topic, s.Number = n.First[0].Topic, n.First[0].Partition
		}
		return s
	}
	impact := wording.ClusterImpact{
		Offline: sample(&h.Leaderless), UnderMinISR: sample(&h.UnderMinISR), UnderReplicated: sample(&h.UnderReplicated),
		InFailedDirectory: sample(&h.OfflineDirectory), OffsetsAffected: h.OffsetsUnderMinISR != nil,
	}
	if len(h.Leaderless.First) > 0 {
		impact.Recovery = h.Leaderless.First[0].Recovery
	}
	return impact
}

// missingVoters returns the voters that are known not to keep up with the quorum's leader. q may be nil.
func missingVoters(q *api.Quorum) (ids []kafka.NodeID) {
	if q == nil {
		return nil
	}
	for _, v := range q.Voters {
		if v.State == health.VoterNotFetching || v.State == health.VoterBehind {
			ids = append(ids, v.Node)
		}
	}
	return ids
}

// clusterStatus does not depend on which sidecar reports the cluster now: the one that started an alert also resolves it.
func (o *Observation) clusterStatus(a *notify.Alert) notify.Status {
	switch severity, exists := o.clusterProblems[a.Key]; {
	case o.clusterProblems == nil:
		return notify.Unknown
	case exists && severity.Compare(findings.Severity(a.Severity)) <= 0:
		return notify.Continues
	}
	return notify.Ended
}
