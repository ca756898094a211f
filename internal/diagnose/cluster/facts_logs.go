package cluster

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
)

// This file adds the unusual lines of the brokers' logs to a problem whose cause is not proven. They change nothing but its text.

// stateCauses say only in which state a broker's process is, and not why.
var stateCauses = []string{"brokerFailed", "brokerExited", "brokerStarting"}

// HasProvenCause reports whether a finding of some kind says why it has happened. cause is its leading cause, or "".
func HasProvenCause(kind engine.Kind, cause string) bool {
	if cause != "" {
		return !slices.Contains(stateCauses, cause)
	}
	return kind.Rule().Symptom == "" && !kind.Rule().LacksCause
}

func (d *diagnosis) addLogLines(f *engine.Finding) {
	if f.Severity == engine.Info || d.SkipsCauses || d.cluster == nil || f.Since == 0 {
		return
	}
	q := logdigest.Question{Onset: f.Since, Until: d.Now, Nodes: f.Brokers}
	var digests []*logdigest.Digest
	for _, id := range slices.Sorted(maps.Keys(d.cluster.Readings)) {
		shared := readings.Best(d.cluster.Readings[id], func(n *readings.Node) *logdigest.Digest { return n.Digest })
		// What the others log about a broker that is down is only an effect of that.
		isEffect := f.Rule.Symptom == brokerIsDown && !slices.Contains(f.Brokers, id)
		if shared != nil && !isEffect {
			digests = append(digests, &logdigest.Digest{Name: subject.OfBroker(id).String(), Node: id, Covered: shared.Covered, Rows: shared.Rows})
		}
	}
	if digests == nil {
		return
	}
	for _, id := range f.Brokers {
		for _, stop := range d.cluster.Episodes[id] {
			if !stop.IsControlled {
				q.Exits = append(q.Exits, stop.At)
			}
		}
	}
	if f.LogLines = logdigest.Lines(logdigest.Rank(digests, q), true); len(f.LogLines) == 0 {
		return
	}
	cause := ""
	if lead := f.Differential.Leading(); lead != nil {
		cause = lead.Cause
	}
	// Every restart makes all brokers log warnings.
	mayBeRoutine := f.Severity != engine.Critical && d.isWarmingUp(d.Now)
	if mayBeRoutine || HasProvenCause(f.Kind, cause) || f.NamesCause {
		f.LogLines[0].Leads = false
	}
}
