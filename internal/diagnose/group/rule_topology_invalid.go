package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "topologyInvalid", Rank: 70,
	Needs: engine.Members | engine.Metadata,
	Was:   "could not run its topology{for}",
	Check: (*diagnosis).checkTopologyInvalid,
	Manual: engine.Manual{
		Stage:   engine.Ownership,
		Meaning: "A streams group runs no tasks, because its topics do not match its topology.",
		// A topology with internal topics is not checked for a minute after a rebalance, while Kafka creates them.
		Evidence: "The coordinator has not validated the topology, or has not created its internal topics.",
		Confirm:  "The application's log has the coordinator's error.",
		Fix: "Check the application's `replication.factor`, its permission to create topics, and the partition counts " +
			"of its topics.",
	},
})

func (d *diagnosis) checkTopologyInvalid() {
	if d.Streams == nil || d.State != groups.NotReady {
		return
	}
	switch _, missing := d.missingTopics(); {
	case d.hiddenTopics != nil && missing == nil:
	// Every new application with internal topics waits for them, until a heartbeat after their creation.
	case d.internalTopics() != nil && d.changedWithin(minute):
		d.NotChecked("the topology", "the coordinator may still be creating its internal topics")
	case missing != nil || d.Streams.ValidatedTopologyEpoch < 0:
		d.add(engine.Finding{Severity: engine.Critical}, describeTopologyInvalid(d.ID, missing))
	}
}

// describeTopologyInvalid describes a streams group whose topics do not match its topology. missing lists the internal topics
// that the coordinator has not created.
func describeTopologyInvalid(group string, missing []string) findingText {
	if len(missing) > 0 {
		return findingText{
			Summary: humanize.Name(group) + " is not running because Kafka has not created its internal topic " +
				humanize.Name(missing[0]),
			Remedy: "Check the application's replication.factor and its permission to create topics. The application's " +
				"log has the coordinator's error.",
		}
	}
	return findingText{
		Summary:  humanize.Name(group) + " is not running because its topics do not match its topology",
		Evidence: "The coordinator has not validated the topology, so it assigns no tasks.",
	}
}
