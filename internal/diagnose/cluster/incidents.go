package cluster

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// observation returns the diagnosis in the form that the incident log takes. Outdated metadata ends no incident.
func (d *diagnosis) observation() incident.Observation {
	o := incident.Observation{Subject: d.Subject, Partition: incident.NoPartition, At: d.Now, Outcome: incident.Recovered}
	if d.OutdatedMetadata {
		o.Outcome = ""
	}
	for i := range d.Findings {
		f := &d.Findings[i]
		if d.OutdatedMetadata && !f.Rule.IsFirsthand() {
			continue
		}
		s := f.Symptom(func(f *engine.Finding) (opensAfter, pending int64) { return f.OpensAfter(), d.pendingFor(f) })
		// An explained finding about the cluster only counts the partitions of its cause, unless it had an incident before.
		if d.Subject.Kind == subject.Cluster && s.ExplainedBy != nil {
			isOwn := func(i *incident.Incident) bool { return i.IsOpen() && i.Problem == s.Problem }
			s.IsRoutine = !slices.ContainsFunc(d.View.Incidents.About(d.Subject), isOwn)
		}
		o.Symptoms = append(o.Symptoms, s)
	}
	return o
}

// HiddenOutages returns the incidents in which brokers stopped responding without a record.
func (all *Diagnoses) HiddenOutages() (hidden []*incident.Incident) {
	isHidden := func(p incident.Phase) bool {
		return p.Kind == string(brokerUnresponsive) || p.Kind == string(ClusterUnreachable)
	}
	for _, r := range all.Results {
		for _, i := range all.whole.View.Incidents.About(r.Subject) {
			if slices.ContainsFunc(i.Phases, isHidden) {
				hidden = append(hidden, i)
			}
		}
	}
	return hidden
}

// ReconstructOutages adds the broker outages that the history shows, but that no diagnosis saw. Their impact is not known,
// unless all brokers were down together, which also stops the sidecars that run in their pods.
func ReconstructOutages(shared *engine.Shared) {
	stops := engine.BrokerStopsSince(shared.View.Changes(math.MaxInt64), math.MinInt64)
	stops = slices.DeleteFunc(stops, func(s engine.BrokerStop) bool { return s.IsPolled || s.Back == 0 })
	causes := make(map[engine.BrokerStop]subject.Finding)
	var down []engine.BrokerStop
	var blackouts []engine.Finding
	var lastBack, healthyUntil int64 // healthyUntil is when all brokers had last been running for MinUptime
	for _, last := range stops {
		if last.At-lastBack >= engine.MinUptime {
			healthyUntil = last.At
		}
		lastBack = max(lastBack, last.Back)
		down = append(slices.DeleteFunc(down, func(s engine.BrokerStop) bool { return s.Back <= last.At }), last)
		if len(down) < max(2, shared.View.Image.Cluster().NumBrokers()) {
			continue
		}
		f := engine.Finding{Severity: engine.Critical, Since: last.At, Until: last.Back}
		for _, s := range down {
			f.Brokers, f.Until = append(f.Brokers, s.Broker), min(f.Until, s.Back)
			causes[s] = subject.Finding{Subject: subject.OfCluster(), Kind: "brokersDown"}
		}
		// In a crash loop, a broker that returns for a moment does not end the outage.
		if n := len(blackouts) - 1; n >= 0 && healthyUntil < blackouts[n].Until && f.Since-blackouts[n].Until <= engine.MaxUptime {
			blackouts[n].Until = f.Until
		} else {
			blackouts = append(blackouts, f)
		}
	}
	for _, f := range blackouts {
		reconstructOutage(shared, subject.OfCluster(), "brokersDown", f, engine.Capitalized(engine.SomeNodes("broker", f.Brokers))+" were down")
	}
	for _, s := range stops {
		if s.Back-s.At >= engine.RoutineOutage {
			broker := subject.OfBroker(s.Broker)
			f := engine.Finding{Severity: engine.Warning, Since: s.At, Until: s.Back, ExplainedBy: causes[s]}
			reconstructOutage(shared, broker, "brokerDown", f, broker.Title()+" was down")
		}
	}
}

func reconstructOutage(shared *engine.Shared, of subject.ID, kind engine.Kind, f engine.Finding, summary string) {
	then := diagnosis{Shared: *shared, Subject: of, Rule: kind.Rule()}
	then.Now = f.Until
	then.Add(f, wording.Diagnosis{Summary: summary})
	then.FinishPast()
	shared.View.Incidents.Reconstruct([]incident.Observation{then.observation()})
}
