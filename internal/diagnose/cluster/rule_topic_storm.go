package cluster

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/storm"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/namepattern"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// A short loop looks like a bulk import, so a storm is sent only once it has continued for storm.LoopMinutes. The finding of an import
// ends before Alert.After.
var _ = defineForCluster(rule{
	Kind: "topicStorm", Place: rootcause.InApplication, Rank: 110,
	Needs: engine.Health | engine.Metadata, Was: "had a storm of new topics or partitions{for}",
	Alert: engine.Alerting{IsAlwaysSent: true, After: 2*storm.LoopMinutes*minute + storm.QuietPeriod},
	Check: (*diagnosis).checkTopicStorm,
	Manual: engine.Manual{
		Meaning: "Topics or partitions are being created much faster than usual. A notification is sent only if that " +
			"continues for more than 10 minutes, because a short burst may be a planned import.",
		Evidence: "The cluster has gained 500 more topics, or 5,000 more partitions, than its usual rate explains.",
		Confirm:  "Run `kraftside history`.",
		Fix:      "Stop the client that creates them.",
	},
})

func (d *diagnosis) checkTopicStorm() {
	meters := &d.View.Storms
	meter, noun := &meters.Topics, "new topic"
	// A loop that adds partitions outranks an import of topics at the same time.
	if !meter.IsStorming(d.Now) || meter.Surge.Minutes <= storm.LoopMinutes && isLoop(&meters.Partitions, d.Now) {
		meter, noun = &meters.Partitions, "new partition"
	}
	if !meter.IsStorming(d.Now) {
		return
	}
	text := wording.Diagnosis{
		Summary: "The cluster got " + describeSurge(meter, noun),
		Impact: fmt.Sprintf("It now has %s. Each takes heap and open files, and slows down failover.",
			humanize.Count(d.Topics.NumPartitions(), "partition")),
		Evidence: d.describeNewTopics(meter.Surge),
		Remedy: "Unless this is a planned import, stop the client that creates them, or revoke its CREATE and ALTER ACLs. " +
			"Check auto.create.topics.enable. Clean up in small batches, each checked with kraftside whatif --delete-topic.",
	}
	if d.PolledMetadata {
		text.Evidence = engine.JoinSentences(text.Evidence, "A new ACL can also make existing topics appear.")
	}
	d.Add(engine.Finding{Severity: engine.Warning, Since: meter.Surge.Since, IsEntrenched: isLoop(meter, d.Now)}, text)
}

func isLoop(m *storm.Meter, now int64) bool {
	return m.IsStorming(now) && m.Surge.Minutes > storm.LoopMinutes
}

// describeNewTopics says which topics were created or enlarged during a surge, as far as the history shows.
func (d *diagnosis) describeNewTopics(s storm.Surge) string {
	var names []string
	for _, e := range d.History() {
		if e.Time < s.Since {
			break
		}
		for i := 0; e.Time <= s.Last && i < len(e.Changes); i++ {
			if c := &e.Changes[i]; c.Kind == delta.TopicCreated || c.Kind == delta.PartitionsAdded {
				names = append(names, c.Topic)
			}
		}
	}
	if names == nil {
		return ""
	}
	switch pattern := namepattern.Of(names); {
	case pattern == "":
		return "One of the latest topics is " + humanize.Name(names[0]) + "."
	case slices.Contains(names, pattern):
		return "Most of the latest changes are to topic " + humanize.Name(pattern) + "."
	default:
		return "Most of the latest topics are named " + humanize.Escape(pattern) + "."
	}
}
