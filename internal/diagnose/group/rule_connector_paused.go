package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"strings"
)

var _ = define(rule{
	Kind: "connectorPaused", Place: inApplication, Rank: 51, Problem: engine.ProgressProblem,
	Needs:      engine.State,
	Supersedes: append([]engine.Kind{"commitsStopped", "fallingBehind", "behind", "hotPartition"}, missingCommits...),
	Was:        "had a paused connector{for}",
	Check:      (*diagnosis).checkConnectorPaused,
	Manual: engine.Manual{
		Stage:   engine.Ownership,
		Meaning: "An operator has paused or stopped a Kafka Connect sink connector.",
		Evidence: "The [status topic](frameworks.md#kafka-connect) says PAUSED or STOPPED. This is informational unless the group " +
			"misses its time lag objective.",
		Confirm: "`GET /connectors/NAME/status` shows the state.",
		Fix:     "Call `PUT /connectors/NAME/resume`. With Strimzi, set `spec.state` in the KafkaConnector instead.",
		Limits: "If kraftside may not read the status topic, or does not find it, a paused connector is reported as stalled, because it looks the same as a " +
			"connector that keeps retrying a write.",
	},
})

// reassignmentTime is how long a connector may be without a worker: the default scheduled.rebalance.max.delay.ms, and a margin.
// It keeps its target state meanwhile.
const reassignmentTime = 7 * minute

func (d *diagnosis) checkConnectorPaused() {
	name := d.connector()
	if name == "" {
		return
	}
	c := d.statusOf(name)
	if c == nil {
		return
	}
	f, state := engine.Finding{Severity: engine.Info, Since: c.Since, CoversSubject: true}, c.State
	if state == connect.Unassigned && d.Now-c.Since < reassignmentTime {
		f.Since, f.Confidence, state = 0, rebalance.Likely, c.Previous
	}
	if state != connect.Paused && state != connect.Stopped {
		return
	}
	text := findingText{
		Summary: "connector " + humanize.Name(name) + " is " + strings.ToLower(state),
		Remedy:  "To continue, call " + restCall("PUT", name, "resume") + ".",
	}
	if strimziWorker.MatchString(c.Worker) {
		text.Remedy = "To continue, set spec.state to running in its KafkaConnector, because Strimzi reverts a REST call. Without such a resource, call " +
			restCall("PUT", name, "resume") + "."
	}
	if waiting, rates, _ := d.combine(func(p *lag.PartitionLag) bool { return p.Messages > 0 }); waiting != nil {
		f.Partitions, f.Messages = waiting, rates.Messages
		text.Summary += ", and " + rates.Messages.Plural("message is", "messages are") + " waiting"
	}
	if d.partitionsWhere(d.missesObjective) != nil {
		f.Severity, text.Evidence = engine.Critical, d.describeExpectation(nil)
	}
	d.add(f, text)
}
