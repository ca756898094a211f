package alerts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/ownproblem"
	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// clusterAlerts returns the alerts for the findings about the cluster and its brokers, and sets o.clusterProblems. A finding that
// another one explains has no alert.
func (o *Observation) clusterAlerts() (all []notify.Alert) {
	observations, isComplete := o.checker.ObserveCluster()
	o.seesAllProblems = isComplete
	o.clusterProblems = make(map[notify.Key]diagnose.Severity)
	o.plannedWork = make(map[subject.ID]bool)
	hasOutage := false
	for n := range observations {
		d := &observations[n]
		for i := range d.Symptoms {
			s := &d.Symptoms[i]
			a, severity := o.clusterAlert(d, s, observations), diagnose.Severity(s.Severity)
			if known, exists := o.clusterProblems[a.Key]; !exists || severity.Compare(known) < 0 {
				o.clusterProblems[a.Key] = severity
			}
			alerting, isCritical := diagnose.Kind(s.Kind).Alerting(), severity == diagnose.Critical
			o.hasUnavailablePartitions = o.hasUnavailablePartitions || isCritical && !alerting.SparesPartitions
			hasOutage = hasOutage || isCritical && a.Topic == ""
			isWanted := alerting.IsAlwaysSent || o.isSevereEnough(s.Severity)
			isRepeated := a.Kind == underMinISR && slices.ContainsFunc(all, func(other notify.Alert) bool { return other.Kind == a.Kind })
			isWithheld := o.mayBeRepaired(&a) && !stopsGroupsWhileUp(s)
			if !isWanted || s.ExplainedBy != nil || isRepeated || isWithheld {
				continue
			}
			if o.isPlannedWork(d, s, observations) {
				o.plannedWork[d.Subject] = true
			} else {
				all = append(all, a)
			}
		}
	}
	o.continueTopicAlerts(all)
	if !hasOutage && !ownproblem.HadOutage(o.view, o.now) {
		all = append(all, o.blindnessAlerts()...)
	}
	return all
}

// mayBeRepaired reports whether an alert would be the first that this state sends about brokers that failed before it began, and
// that are running now. Their pods were probably deleted as the repair, after an earlier alert. Another failure sends it immediately.
func (o *Observation) mayBeRepaired(a *notify.Alert) bool {
	isDown := func(id kafka.NodeID) bool {
		b, isRegistered := o.view.Image.Cluster().Broker(id)
		return !isRegistered || b.Fenced
	}
	isOld := slices.Contains(outageKinds, a.Kind) && !diagnose.Kind(a.CurrentKind).IsFirsthand() && a.Since.Add(o.Config.For).Before(o.Started)
	return isOld && !slices.ContainsFunc(a.Brokers, isDown) && !slices.Contains(o.Sender.Firing(), a.Key)
}

// stopsGroupsWhileUp reports whether a flapping broker stops groups although its partitions are available. Those groups send no alert
// of their own.
func stopsGroupsWhileUp(s *incident.Symptom) bool {
	return s.Kind == "brokerFlapping" && len(s.Groups) > 0 && s.Impact.Partitions == 0
}

func (o *Observation) clusterAlert(d *incident.Observation, s *incident.Symptom, all []incident.Observation) notify.Alert {
	kind, severity := diagnose.Kind(s.Kind), diagnose.Severity(s.Severity)
	a := notify.Alert{
		Class: notify.Cluster, Cluster: o.cluster, Kind: keyKind(kind, severity),
		SentKinds:   map[string]string{s.Severity: s.Kind},
		CurrentKind: s.Kind, Subject: d.Subject, Brokers: s.Brokers, Severity: s.Severity, Confidence: s.Confidence, Place: s.Place,
		Answer: s.Current, Explain: "kraftside explain " + d.Subject.Arguments(),
		URL: o.linkToEvidence(d.Subject), ManualURL: kind.ManualURL(),
		Since: timeOf(s.Since), MinDuration: time.Duration(s.SendsAfter) * time.Millisecond,
		Pending: time.Duration(s.Pending) * time.Millisecond,
	}
	if d.Subject.Kind == subject.Topic {
		a.Topic, a.Labels = d.Subject.Name, o.GroupRules().ForTopic(d.Subject.Name).Labels
	}
	mayMissTopics := o.view.Metadata.TopicsHidden || o.view.Image.Provenance().Polled()
	countsPartitions := a.Topic == "" && s.Kind != "quorumDegraded" && !diagnose.Kind(s.Kind).IsFirsthand()
	if mayMissTopics && countsPartitions {
		a.Answer = slices.Clone(a.Answer)
		a.Answer.Add(shortanswer.Why, shortanswer.BestGuess, "The "+wording.PartitionCountsPartial(o.view.Metadata.TopicsHidden)+".")
	}
	if len(s.Brokers) > 0 && s.Kind != string(cluster.ClusterUnreachable) {
		a.Broker = fmt.Sprint(s.Brokers[0])
	}
	// Only the first notification tells the receiver about the brokers. continueOutage keeps them from then on.
	if s.Kind == quorumLost && !slices.Contains(o.Sender.Firing(), a.Key) {
		a.Brokers = brokersLostWithQuorum(all)
	}
	if s.Incident != nil {
		a.Incident, a.URL = s.Incident.ID, o.linkToIncident(s.Incident)
	}
	if affected := wording.AffectedGroups(s.Groups, s.MoreGroups); affected != "" {
		a.Others = " " + affected
		if a.Topic == "" { // a silent topic does not stop its consumers
			a.Named, a.NamedAt = s.Groups, o.now
		}
	}
	if s.ExplainedBy == nil {
		o.continueOutage(&a)
		o.inheritKey(&a)
	}
	return a
}

const (
	quorumLost = "quorumLost"
	writesSlow = "writesSlow"
)

// brokersLostWithQuorum returns the brokers whose outages the alert for a lost quorum stands for, such as combined nodes.
func brokersLostWithQuorum(all []incident.Observation) (brokers []kafka.NodeID) {
	for n := range all {
		for i := range all[n].Symptoms {
			if s := &all[n].Symptoms[i]; s.ExplainedBy != nil && s.ExplainedBy.Kind == quorumLost && all[n].Subject.Kind == subject.Broker {
				brokers = append(brokers, all[n].Subject.NodeID())
			}
		}
	}
	return brokers
}

// mayContinueQuorumAlert reports whether a is a later stage of the outage for which a lost quorum was sent: the loss of all brokers,
// or their return one by one. It continues that alert only if they share a broker. Otherwise, the alert has said that clients still work.
func (o *Observation) mayContinueQuorumAlert(a *notify.Alert, key notify.Key) bool {
	if key.Kind != quorumLost || !slices.Contains(outageKinds, a.Kind) {
		return false
	}
	hasLostAllBrokers := o.Sender.FiringAlert(key).CurrentKind != quorumLost
	return a.Kind == string(cluster.ClusterUnreachable) || hasLostAllBrokers
}

// outageKinds lists the alert kinds that one outage can alternate between, because it hides the metadata while all brokers are down.
var outageKinds = []string{brokerDown, string(cluster.ClusterUnreachable)}

// isSlowOrDown reports whether an alert kind is one of those that a starved broker alternates between.
func isSlowOrDown(kind string) bool { return kind == writesSlow || kind == brokerDown }

// continueOutage gives a critical alert the key of a firing alert about one of its brokers. An outage is then one alert, although its
// brokers fail and return at different times.
func (o *Observation) continueOutage(a *notify.Alert) {
	firing := slices.DeleteFunc(slices.Clone(o.Sender.Firing()), func(key notify.Key) bool {
		isSameOutage := key.Kind == a.Kind || slices.Contains(outageKinds, key.Kind) && slices.Contains(outageKinds, a.Kind)
		isSameOutage = isSameOutage || o.mayContinueQuorumAlert(a, key) || isSlowOrDown(key.Kind) && isSlowOrDown(a.Kind)
		return key.Class != a.Class || key.Cluster != a.Cluster || !isSameOutage
	})
	// Continuing a warning would escalate it, and page again for an outage that already has a critical alert.
	severity := func(key notify.Key) diagnose.Severity { return diagnose.Severity(o.Sender.FiringAlert(key).Severity) }
	sorting.Func(firing, func(x, y notify.Key) int {
		switch bySeverity := severity(x).Compare(severity(y)); {
		case bySeverity != 0:
			return bySeverity
		case x == a.Key:
			return -1
		case y == a.Key:
			return 1
		}
		return cmp.Compare(x.Broker, y.Broker)
	})
	isQuorumLost := slices.ContainsFunc(o.Sender.Firing(), func(key notify.Key) bool { return key.Kind == quorumLost })
	for _, key := range firing {
		earlier := o.Sender.FiringAlert(key)
		sharesBroker := slices.ContainsFunc(a.Brokers, func(id kafka.NodeID) bool { return slices.Contains(earlier.Brokers, id) })
		isSameOutage := sharesBroker && a.Severity == string(diagnose.Critical) || isSameReplicationProblem(key, a.Key)
		// Without a quorum, no broker takes over from another, so each one that fails is a further outage.
		// So is the loss of the whole cluster long after a part of it, whose alert may have been acknowledged.
		isMuchLater := a.Since.Sub(earlier.Since).Milliseconds() > maxMute
		isLaterBlackout := a.Kind == string(cluster.ClusterUnreachable) && isMuchLater
		isFurtherFailure := isQuorumLost && key.Kind != quorumLost
		hasSpread := (isFurtherFailure || isLaterBlackout) && len(a.Brokers) > len(earlier.Brokers)
		// For the same reason, so is the failure of a broker that has long been only slow.
		hasWorsened := key.Kind == writesSlow && a.Kind == brokerDown && isMuchLater
		if key != a.Key && (!isSameOutage || hasSpread || hasWorsened) {
			continue
		}
		switch {
		case len(a.Brokers) < len(earlier.Brokers) && earlier.Incident != "": // the resolution tells the whole outage
			a.Subject, a.Incident = earlier.Subject, earlier.Incident
		case a.Incident != "":
			o.view.Incidents.SetAlertKind(a.Subject, diagnose.Kind(a.CurrentKind).Problem(), earlier.KindAt(earlier.Severity))
		}
		a.Key, a.Brokers = key, slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.Brokers, earlier.Brokers))))
		return
	}
}

// isSameReplicationProblem compares two keys of one kind. The broker at fault may become known only later, or change while the
// partitions recover. Warnings about two brokers stay apart, because either may last for days.
func isSameReplicationProblem(a, b notify.Key) bool {
	isUnattributed := a.Broker == "" || b.Broker == ""
	return a.Kind == underMinISR || a.Kind == writesSlow || a.Kind == underReplicated && isUnattributed
}

// reportsCluster is like Rules.ReportsCluster, but queries the peers once per observation.
func (o *Observation) reportsCluster(ctx context.Context) bool {
	if o.isReporter == nil {
		o.isReporter = new(o.ReportsCluster(ctx))
	}
	return *o.isReporter
}

// clusterStatus returns the status of a firing alert about the cluster. Its sender keeps it until the sidecar that now reports the
// cluster has taken it over.
func (o *Observation) clusterStatus(ctx context.Context, a *notify.Alert) notify.Status {
	if slices.Contains(o.exchange.senders[o.expectedReporter()], a.Key) && !o.reportsCluster(ctx) {
		return notify.Transferred
	}
	switch severity, exists := o.clusterProblems[a.Key]; {
	case exists && severity.Compare(diagnose.Severity(a.Severity)) <= 0:
		return notify.Continues
	case !o.seesAllProblems, a.Topic != "" && !o.seesTraffic(a.Subject):
		return notify.Unknown
	}
	o.describeEnd(a)
	return notify.Ended
}

// expectedReporter returns the broker that the authority rule prefers, among this sidecar's and those whose sidecars have responded.
// Two sidecars never expect each other, so they cannot both drop an alert.
func (o *Observation) expectedReporter() kafka.NodeID {
	summary := func(id kafka.NodeID) *authority.Metadata {
		b, isRegistered := o.view.Image.Cluster().Broker(id)
		return &authority.Metadata{Broker: id, Current: true, Notifies: true, BrokerUp: isRegistered && !b.Fenced && !b.InControlledShutdown}
	}
	best := summary(o.view.NodeID)
	for id := range o.exchange.senders {
		if other := summary(id); other.ReportsBefore(best) {
			best = other
		}
	}
	return best.Broker
}
