package group

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/nearest"
	"github.com/kraftside/kraftside/internal/text/wording"
	"slices"
)

var _ = define(rule{
	Kind: "topicMissing", Rank: 60,
	Needs:      engine.Members | engine.Metadata,
	Supersedes: []engine.Kind{"topologyInvalid"},
	Was:        "subscribed to a topic that did not exist{for}",
	Check:      (*diagnosis).checkTopicMissing,
	Manual: engine.Manual{
		Stage:   engine.Ownership,
		Meaning: "The group subscribes to a topic that does not exist.",
		// If the group was assigned an unknown topic, this is not checked until the metadata is newer than the assignment. With
		// polled metadata, it is also not checked for 30 s after a rebalance.
		Evidence: "The topic is not in the cluster metadata. A pattern that matches no topic is informational, because the topics may be " +
			"created later.",
		Confirm: "`kafka-topics.sh --list` does not show the topic.",
		Fix:     "Create the topic, or correct its name in the application.",
	},
})

func (d *diagnosis) checkTopicMissing() {
	if d.hiddenTopics != nil {
		d.NotChecked("whether the subscribed topics exist", wording.TopicsMayBeHidden(d.hiddenTopics))
	}
	switch missing, _ := d.missingTopics(); {
	case d.matchesNoTopic() && !d.changedWithin(slowRebalance):
		d.add(engine.Finding{Severity: engine.Info}, findingText{
			Summary: "The subscription of " + humanize.Name(d.ID) + " matches no topic",
			Remedy:  "Check the application's topic pattern, and that its principal may describe the topics.",
		})
	case missing == nil:
	case d.aheadOfMetadata:
		d.NotChecked("whether the subscribed topics exist", "the assignment is newer than the metadata")
	case d.PolledMetadata && d.changedWithin(slowRebalance): // the polled broker may not have seen a new topic yet
		d.NotChecked("whether the subscribed topics exist", "the subscription may be newer than the metadata")
	default:
		f, hasNoOther := engine.Finding{Severity: engine.Warning}, len(missing) == len(d.SubscribedTopics)
		if hasNoOther {
			f.Severity = engine.Critical
		}
		if !d.SkipsCauses {
			f.Place, f.PlaceEvidence = d.placeOfMissing(missing[0])
		}
		d.add(f, describeTopicMissing(d.ID, missing, hasNoOther))
	}
}

// placeOfMissing returns "" unless a topic was deleted, or its name looks misspelled.
func (d *diagnosis) placeOfMissing(name string) (_ rootcause.Place, evidence string) {
	if slices.ContainsFunc(d.ChangesBetween(0, d.Now, delta.TopicDeleted), func(c engine.Change) bool { return c.Topic == name }) {
		return inCluster, "The topic was deleted."
	}
	similar := nearest.Of(name, func(yield func(string) bool) {
		d.Topics.All()(func(t image.Topic) bool { return yield(t.Name()) })
	})
	if similar == "" || !d.KnowsChanges(d.createdAt()) || d.PolledMetadata {
		return "", ""
	}
	return inApplication, "The topic has not existed since the group was created, but " + humanize.Name(similar) + " exists."
}

// describeTopicMissing describes subscribed topics that do not exist. all is set if the group has no other topics.
func describeTopicMissing(group string, topics []string, all bool) findingText {
	d := findingText{
		Summary: humanize.Name(group) + " subscribes to topic " + humanize.Name(topics[0]) + ", which does not exist",
		Remedy:  "Create the topic, or correct its name in the application.",
	}
	if all {
		d.Summary = humanize.Name(group) + " is not consuming because topic " + humanize.Name(topics[0]) + " does not exist"
	}
	if len(topics) > 1 {
		d.Evidence = "The missing topics are " + humanize.And(humanize.Limit(humanize.Names(topics), humanize.MaxListed)) + "."
	}
	return d
}
