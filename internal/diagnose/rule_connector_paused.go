package diagnose

import (
	"strings"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "connectorPaused", Stage: Ownership, Place: inApplication, Rank: 51, Problem: progress,
	Needs: State, Replaces: append([]Kind{"commitsStopped", "fallingBehind", "behind", "hotPartition"}, missingCommits...),
	Check: (*diagnosis).checkConnectorPaused,
	Manual: manual{
		Meaning: "An operator has paused or stopped a Kafka Connect sink connector.",
		Evidence: "The [status topic](frameworks.md#kafka-connect) says PAUSED or STOPPED. This is informational unless the group " +
			"misses its time lag objective.",
		Confirm: "`GET /connectors/NAME/status` shows the state.",
		Fix:     "Call `PUT /connectors/NAME/resume`. With Strimzi, set `spec.state` in the KafkaConnector instead.",
		Limits: "Without the status topic, a paused connector is reported as stalled, because it looks the same as a " +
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
	f, state := Finding{Severity: Info, Since: c.Since}, c.State
	if state == connect.Unassigned && d.now-c.Since < reassignmentTime {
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
		f.Severity, text.Evidence = Critical, d.describeExpectation(nil)
	}
	d.add(f, text)
}
