package alerts

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
)

// This file continues the alerts that were lost with an instance's state, as far as the metadata log shows them.

// orphanHorizon is how long after its state began an instance looks for alerts that were lost with the previous state.
const orphanHorizon = 24 * 60 * minute

// outageAcross returns the outage that lasted from one time until another.
func (o *Observation) outageAcross(from, until int64) cluster.PastOutage {
	return cluster.OutageAcross(o.view.Changes(math.MaxInt64), from, until)
}

// inheritedOutage returns the outage that was due for an alert when this instance's state began, and how long that alert had waited.
func (o *Observation) inheritedOutage() (outage cluster.PastOutage, wait int64) {
	started := o.Started.UnixMilli()
	outage = o.outageAcross(started-engine.OutagePending, started)
	isNoRestart := outage.HasCrash || outage.HasOverlap
	if isNoRestart && o.Config.AllowsPending(engine.OutagePending*time.Millisecond) {
		return outage, engine.OutagePending
	}
	wait = o.Config.For.Milliseconds()
	return o.outageAcross(started-wait, started), wait
}

// inheritKey gives a new alert about an inherited outage the key and the kind under which the lost state has probably sent it, so
// that receivers see a repetition. The key depends on whether all brokers were down when the outage became due, which hid the
// metadata log's files.
func (o *Observation) inheritKey(a *notify.Alert) {
	isOutage := slices.Contains(outageKinds, a.Kind) && a.Severity == string(diagnose.Critical)
	isNewState := o.now.Sub(o.Started).Milliseconds() <= maxMute
	// A process that fetches or polls the metadata derives the same key again, or has lost the history too.
	readsFiles := o.view.Metadata.Address == "" && !o.view.Image.Provenance().Polled()
	mayInherit := isNewState && readsFiles && o.seesAllProblems
	if !isOutage || !mayInherit || slices.Contains(o.Sender.Firing(), a.Key) {
		return
	}
	outage, wait := o.inheritedOutage()
	if !slices.ContainsFunc(a.Brokers, func(id kafka.NodeID) bool { return slices.Contains(outage.Brokers, id) }) {
		return
	}
	due := outage.Began + wait
	switch {
	case len(o.outageAcross(due, due).Brokers) == o.view.Image.Cluster().NumBrokers():
		a.Kind, a.Broker, a.SentKinds = string(cluster.ClusterUnreachable), "", nil
	case o.Started.UnixMilli()-outage.Began <= maxMute: // a later loss of all brokers is a further outage
		a.Kind, a.Broker = brokerDown, fmt.Sprint(outage.Brokers[0])
		if len(outage.Brokers) > 1 {
			a.SentKinds = map[string]string{a.Severity: "brokersDown"}
		}
	}
}

// resolveOrphans resolves the alerts of an outage that began before this instance's state did, once that outage has ended. Deleting
// the brokers' pods is a common repair, and may take every record of those alerts with it. A webhook's receiver would then never
// close them, whereas it ignores the resolution of an alert that it does not know. The lost key can only be guessed (see
// inheritKey), so every candidate is resolved.
func (o *Observation) resolveOrphans(ctx context.Context) {
	started, now := o.Started.UnixMilli(), o.now.UnixMilli()
	if o.hasPresumed || !o.seesAllProblems {
		return
	}
	outage, wait := o.inheritedOutage()
	since := started - wait
	if len(outage.Brokers) == 0 || now-started > orphanHorizon {
		o.hasPresumed = true
		return
	}
	if outage.Back == 0 || o.hasUnavailablePartitions {
		return
	}
	o.hasPresumed = true
	if !o.reportsCluster(ctx) {
		return
	}
	var presumed []notify.Alert
	add := func(kind, broker, summary string, of []kafka.NodeID) {
		a := notify.Alert{
			Class: notify.Cluster, Cluster: o.cluster, Kind: kind, Broker: broker, Brokers: of,
			Severity: string(diagnose.Warning), Since: timeOf(since), URL: o.link("cluster", nil),
		}
		a.Answer.Add(shortanswer.What, shortanswer.Essential, summary)
		a.Answer.Add(shortanswer.Why, shortanswer.Essential, "kraftside lost its state during the outage, so it resolves any alert that it may have sent.")
		a.Word(shortanswer.Absolute)
		presumed = append(presumed, a)
	}
	// An operator re-creates one pod after another, so the other brokers may have returned just before this state began.
	earlier := started - o.Config.For.Milliseconds()
	brokers := slices.Concat(o.outageAcross(earlier, earlier).Brokers, o.outageAcross(since, since).Brokers)
	slices.Sort(brokers)
	brokers = slices.Compact(brokers)
	for _, id := range brokers {
		add(brokerDown, fmt.Sprint(id), fmt.Sprintf("Broker %d is running again", id), []kafka.NodeID{id})
	}
	if len(brokers) == o.view.Image.Cluster().NumBrokers() {
		add(string(cluster.ClusterUnreachable), "", "The brokers are running again", brokers)
		add(metadataUnavailable, "", "kraftside reads current cluster metadata again", nil)
	}
	o.Sender.Presume(presumed)
}
