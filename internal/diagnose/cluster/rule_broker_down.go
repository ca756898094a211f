package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

var _ = defineForBroker(rule{
	Kind: "brokerDown", Place: rootcause.InCluster, Rank: 55, Symptom: brokerIsDown,
	Needs: engine.Health, Alert: engine.Alerting{IsAlwaysSent: true}, Was: "was down{for}",
	Check: (*diagnosis).checkBrokerDown,
	Manual: engine.Manual{
		Meaning:  "A broker does not serve clients. This is critical if one of its partitions is offline or below `min.insync.replicas`.",
		Evidence: "The broker is registered, but is fenced or shutting down.",
		Confirm:  "`kafka-broker-api-versions.sh` does not list the broker.",
		Fix: "The fix depends on the [cause](root-causes.md#on-a-broker). `kraftside explain --broker ID` says " +
			"whether the broker has exited, is starting, is frozen or is cut off from the controllers.",
	},
})

func (d *diagnosis) checkBrokerDown() {
	id := d.broker()
	if !d.cluster.isDown(id) {
		return
	}
	outage, stop := d.cluster.outageOf(id), d.cluster.Stops[id]
	f := engine.Finding{Severity: severityOfOutage(&outage), Since: stop.Latest, SinceIsBound: !stop.IsExact,
		Clause:        d.Subject.String() + " is down",
		NumPartitions: outage.UnderMinISR.Count,
		ImpactDetail:  engine.JoinSentences(d.describeSingleReplica(&outage), d.describeSilence(stop))}
	if stop.wasFailure() {
		f.Pending = engine.OutagePending
	}
	f.Reach = engine.Reach{
		Partition: func(_ string, p *image.Partition) bool { return health.Lacks(p, id) },
		Finding:   func(effect *engine.Finding) bool { return d.isEffectOf(&outage, effect) },
	}
	summary := d.Subject.Title() + " " + d.describeDown("is", stop.Latest, stop.IsExact)
	if d.cluster.isCutOff(id) {
		f.Clause = d.Subject.String() + " is cut off from the controllers"
		summary = d.Subject.Title() + " is running, but has been fenced" + d.lasting(&f)
	}
	// Unregistering a broker is the go-ahead for discarding its disks, which whatif checks.
	start := fmt.Sprintf("Start %s. If it was removed permanently, run kraftside whatif --unregister-broker %d.", d.Subject.String(), id)
	d.Add(f, wording.Diagnosis{
		Summary: withWorst(summary, &outage),
		Impact:  cmp.Or(describeEffects(&outage), noneUnavailable),
		Remedy:  engine.JoinSentences(cmp.Or(describeRecovery(&outage), start), checkBeforeRestart),
	})
}

// describeSilence returns a sentence about the time between a broker's failure and its fencing, if the probes have seen that.
func (d *diagnosis) describeSilence(stop Stop) string {
	for _, n := range d.cluster.Readings[d.broker()] {
		silence := stop.Earliest - n.SilentSince
		if silence >= second && silence <= engine.FencingDelay && stop.wasFailure() && !d.cluster.isCutOff(d.broker()) {
			return "The partitions that it led took no writes for at least " + humanize.Millis(silence/second*second) + " before it was fenced."
		}
	}
	return ""
}

// isEffectOf reports whether the brokers of an outage account for all that another finding about the cluster reports.
func (d *diagnosis) isEffectOf(o *health.Outage, effect *engine.Finding) bool {
	switch effect.Kind {
	case offlinePartitions:
		return o.Leaderless.Count >= d.cluster.Leaderless.Count
	case underMinISRPartitions:
		return o.UnderMinISR.Count-o.Leaderless.Count >= d.cluster.UnderMinISR.Count-d.cluster.Leaderless.Count
	case underReplicated:
		// In a rolling restart, the previous broker is still catching up.
		isRecent := func(id kafka.NodeID) bool {
			isRelated := d.cluster.outageOf(id).UnderReplicated.Count > 0 || len(d.cluster.Down) == d.cluster.Brokers
			return isRelated && d.Now-d.cluster.Stops[id].Latest < catchUpTime
		}
		count := func(o health.Outage) int { return o.UnderReplicated.Count }
		return slices.ContainsFunc(d.cluster.Down, isRecent) || d.cluster.mayLackDownBrokers(count)
	case diskFilling:
		return effect.Subject == d.Subject && d.hasFullDisk()
	case quorumDegraded:
		return engine.Every(missingVoters(d.cluster.Quorum), d.cluster.isDown)
	}
	return false
}

// noneUnavailable is the impact of a broker's outage that has no known effect on clients.
const noneUnavailable = "None of its partitions is known to be unavailable."
