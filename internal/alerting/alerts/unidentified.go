package alerts

import (
	"context"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/ownproblem"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// This file handles the alerts of an instance that does not know its cluster's ID, such as a pod that was re-created during an outage.
// The cluster label of such an alert may be an address, and stays the same until the alert resolves.

// hasNeverReachedCluster reports whether a standalone instance has had no response from any broker. A sidecar cannot conclude anything
// from that, because it may know only its own broker's address.
func (o *Observation) hasNeverReachedCluster() bool {
	return o.LacksClusterID && o.view.Scope == pipeline.All && !o.view.MetadataKnown() && !ownproblem.HidesMetadata(o.view, o.now)
}

// neverReachedAlert has the key of the finding clusterUnreachable, whose rule needs the list of brokers.
func (o *Observation) neverReachedAlert() notify.Alert {
	kind := string(cluster.ClusterUnreachable)
	a := notify.Alert{
		Class: notify.Cluster, Cluster: o.cluster, Kind: kind, CurrentKind: kind, Subject: subject.OfCluster(),
		Severity: string(diagnose.Critical), Confidence: string(rebalance.Likely), Place: string(rootcause.UnknownPlace),
		URL: o.link("sidecars", nil), ManualURL: cluster.ClusterUnreachable.ManualURL(), Explain: "kraftside status",
	}
	a.Answer.Add(shortanswer.What, shortanswer.Essential, "Kafka is unreachable: kraftside has not reached the cluster since it started")
	a.Answer.Add(shortanswer.Why, shortanswer.Essential, "Either the brokers are down, or kraftside's addresses or network are wrong.")
	a.Answer.Add(shortanswer.Next, shortanswer.Essential, "Check the brokers. Run kraftside status to see the connection error.")
	return a
}

// keepClusterLabels gives cluster alerts the label under which they already fire, if the cluster's ID was unknown then, or is now.
func (o *Observation) keepClusterLabels(all []notify.Alert) []notify.Alert {
	firing := o.Sender.Firing()
	for i := range all {
		a := &all[i]
		a.PrecedesClusterID = o.LacksClusterID
		for _, key := range firing {
			relabeled := key
			relabeled.Cluster = o.cluster
			if relabeled != a.Key {
				continue
			}
			if isEarly := o.Sender.FiringAlert(key).PrecedesClusterID; isEarly || o.LacksClusterID {
				a.Key, a.PrecedesClusterID = key, isEarly
				break
			}
		}
	}
	return all
}

// earlyAlertStatus returns the status of a cluster alert that fired before the cluster's ID was known.
func (o *Observation) earlyAlertStatus(ctx context.Context, a *notify.Alert) notify.Status {
	label := a.Cluster
	defer func() { a.Cluster = label }()
	a.Cluster = o.cluster
	status := o.clusterStatus(ctx, a)
	switch {
	case status == notify.Transferred && label != o.cluster: // the peer has its own alert, and would never resolve this one
		return notify.Continues
	case status == notify.Unknown && a.Kind == string(cluster.ClusterUnreachable) && !o.LacksClusterID:
		o.describeEnd(a) // a broker has responded, although the metadata may remain unreadable
		return notify.Ended
	}
	return status
}
