package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"maps"
	"slices"
)

var _ = defineFramework(framework{Revise: (*diagnosis).reviseForStreams})

// downstreamOf returns the subtopology that consumes all topics of a finding, if they are repartition topics, and otherwise "".
func (d *diagnosis) downstreamOf(f *engine.Finding) (id string) {
	if !d.isStreams() || len(f.Partitions) == 0 {
		return ""
	}
	id = d.subtopologyOf(slices.Min(slices.Collect(maps.Keys(f.Partitions))))
	if !f.IsOnlyAbout(func(topic string) bool {
		return clients.IsRepartitionTopic(d.ID, topic) && d.subtopologyOf(topic) == id
	}) {
		return ""
	}
	return id
}

// mayAwaitClosedInstance reports whether a classic Kafka Streams group has waited for no longer than a session lasts, and was
// working until then.
func (d *diagnosis) mayAwaitClosedInstance(since int64) bool {
	session := cmp.Or(d.longestSession(), brokerconfig.DefaultSessionTimeout) // polls do not show it
	waiting := d.stalled(func(*lag.PartitionLag) bool { return true })
	return d.IsClassicStreams() && since > 0 && d.Now-since < session+normalRebalance && !waiting.lasted.Reaches(session+stallWarning)
}

func (d *diagnosis) reviseForStreams(f *engine.Finding) {
	if f.Kind == "rebalanceWaiting" && d.mayAwaitClosedInstance(f.Since) {
		f.Severity, f.Persists = engine.Info, false
		f.Text.LeadWith("That is normal in a deployment, because a closed Kafka Streams instance stays in the group " +
			"until its session expires.")
	}
	if id := d.downstreamOf(f); id != "" && f.Rule.Problem == engine.ProgressProblem {
		f.Text.Note("That repartition topic is the input of subtopology " + humanize.Name(id) + ".")
	}
}
