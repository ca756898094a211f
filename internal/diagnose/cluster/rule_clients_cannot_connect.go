package cluster

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = defineForBroker(rule{
	Kind: "clientsCannotConnect", Place: rootcause.InCluster, Rank: 140,
	Needs: engine.Health | engine.Metadata, Alert: engine.Alerting{SparesPartitions: true}, Was: "locked clients out{for}",
	Check: (*diagnosis).checkClientsCannotConnect,
	Manual: engine.Manual{
		Meaning: "Groups have stalled because they cannot connect to a broker that is running.",
		Evidence: "The root cause of the groups' stalls is the broker's advertised listener, its certificate or its " +
			"connection limit.",
		Confirm: "The clients log connection errors or TLS errors for that broker.",
		Fix:     "Repair the listener. The clients need no change.",
	},
})

// victimsOf merges what the observers say about the groups that a broker locks out. It returns nil if there are none.
func (s *State) victimsOf(id kafka.NodeID) (all *readings.Victims) {
	for _, n := range s.Readings[id] {
		switch v := n.Victims; {
		case v == nil:
		case all == nil:
			all = new(*v)
		default:
			all.Groups, all.Count = slices.Concat(all.Groups, v.Groups), all.Count+v.Count
			all.Firm += v.Firm
			all.Since, all.IsCritical = min(all.Since, v.Since), all.IsCritical || v.IsCritical
		}
	}
	return all
}

func (d *diagnosis) checkClientsCannotConnect() {
	id := d.broker()
	v := d.cluster.victimsOf(id)
	if v == nil {
		return
	}
	f := engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Since: v.Since, SinceIsBound: true, Brokers: []kafka.NodeID{id}}
	if v.IsCritical || v.Firm >= 2 { // a group without a baseline may be pausing, but not two on the same broker
		f.Severity = engine.Critical
	}
	f.Groups = slices.Compact(slices.Sorted(slices.Values(v.Groups)))
	f.MoreGroups = v.Count > len(v.Groups)
	for b := range d.Image.Cluster().Brokers() {
		if other := d.cluster.victimsOf(b.ID); b.ID != id && other != nil && other.Cause == v.Cause {
			f.Brokers = append(f.Brokers, b.ID)
		}
	}
	f.Clause = v.Clause
	f.Reach.Finding = func(effect *engine.Finding) bool {
		isAlike := effect.Kind == "clientsCannotConnect" || effect.Kind == certificateExpiring && v.Cause == "certificateExpired"
		return isAlike && slices.Contains(f.Brokers, effect.Subject.NodeID())
	}
	if d.isReporterInformed() {
		f.Reach.Group = func(_ *pipeline.Group, effect *engine.Finding) bool {
			return effect.Blame != nil && effect.Blame.Broker == id
		}
	}
	text := wording.Diagnosis{
		Summary: "Clients have been unable to connect to " + d.Subject.String() + d.lasting(&f),
		Impact:  "The broker is running, but groups that depend on it have stopped.", Evidence: "Probably because " + v.Clause + ".", Remedy: v.Fix,
	}
	if len(f.Brokers) > 1 {
		text.Detail = "The same holds for " + engine.SomeNodes("broker", f.Brokers[1:]) + "."
	}
	candidate := rootcause.Candidate{Cause: v.Cause, Title: cmp.Or(infer.Title(v.Cause), v.Cause), Verdict: rootcause.Supported,
		Evidence: text.Evidence}
	f.Differential = &rootcause.Result{Symptom: rootcause.Stalled, Candidates: []rootcause.Candidate{candidate}}
	d.Add(f, text)
}

// isReporterInformed reports whether the instance that should report the cluster exchanges readings. Otherwise it may be missing or
// have another protocol version, and the groups must keep their own notifications.
func (d *diagnosis) isReporterInformed() bool {
	v := d.View
	for b := range v.Image.Cluster().Brokers() {
		if !d.cluster.isDown(b.ID) {
			observers := d.cluster.Readings[b.ID]
			return v.Scope == pipeline.All || len(observers) > 0 && observers[0].IsLocal()
		}
	}
	return false
}
