package cluster

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
)

// stateCauses say only in which state a broker's process is, and not why.
var stateCauses = []string{"brokerFailed", "brokerExited", "brokerStarting"}

// HasProvenCause reports whether a finding of some kind says why it has happened. cause is its leading cause, or "".
func HasProvenCause(kind engine.Kind, cause string) bool {
	if cause != "" {
		return !slices.Contains(stateCauses, cause)
	}
	return kind.Rule().Symptom == "" && !kind.Rule().LacksCause
}

// addEvidence attaches the evidence to a problem. It changes nothing but the problem's text.
func (d *diagnosis) addEvidence(f *engine.Finding) {
	if !d.NeedsEvidence(f) || d.cluster == nil {
		return
	}
	q := d.InquestInto(f)
	q.AreDown, q.AreSlow = f.Rule.Symptom == brokerIsDown, f.Kind == writesSlow
	for _, id := range f.Involves {
		if id.Kind == subject.Topic {
			q.Topics = append(q.Topics, id.Name)
		}
	}
	if q.AreSlow { // a slow leader involves almost every topic, whose changes say nothing about it
		q.Topics = d.delayedTopics()
	}
	for _, id := range f.Brokers {
		for _, stop := range d.cluster.Episodes[id] {
			if !stop.IsControlled {
				q.Exits = append(q.Exits, stop.At)
			}
		}
	}
	cause := ""
	if lead := f.Differential.Leading(); lead != nil {
		cause = lead.Cause
	}
	// Every restart makes all brokers log warnings.
	mayBeRoutine := f.Severity != engine.Critical && d.isWarmingUp(d.Now)
	d.AddEvidence(f, q, f.Since != 0 && !mayBeRoutine && !HasProvenCause(f.Kind, cause) && !f.NamesCause)
}
