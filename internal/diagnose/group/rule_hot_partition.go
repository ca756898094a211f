package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "hotPartition", Rank: 280, Problem: engine.ProgressProblem, Symptom: slow,
	Needs:      engine.Backlog,
	Supersedes: []engine.Kind{"fallingBehind", "behind"},
	Was:        "was lagging in a hot partition{for}",
	Check:      (*diagnosis).checkHotPartition,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "One partition receives more traffic than its owner can process.",
		Evidence: "Only one partition falls behind, and it has at least twice the traffic of any other partition of its " +
			"topic.",
		Confirm: "Run `kafka-get-offsets.sh` twice, and compare the growth of the partitions.",
		Fix:     "Spread the message keys more evenly, or speed up processing. More members cannot share one partition.",
	},
})

func (d *diagnosis) checkHotPartition() {
	falling, rates, count := d.inState(lag.FallingBehind)
	if count == 1 && d.Type != groups.Share && d.isHot(falling, rates.Produced) {
		d.add(d.growingLag(falling, rates), d.withUsualLag(describeHotPartition(d.ID, falling, rates)))
	}
}

// isHot reports whether a partition receives at least twice as many messages as each other partition of its topic. That
// is unknown, and the result is false, unless the topic has other partitions and all of their rates are known.
func (d *diagnosis) isHot(partition partitions, writeRate float64) bool {
	siblings, name := 0, ""
	for p := range d.lagging {
		if partition[p.Topic] == nil || partition.Contains(p.Topic, p.Number) {
			continue
		}
		if p.State == lag.Unknown || 2*p.WriteRate > writeRate {
			return false
		}
		siblings, name = siblings+1, p.Topic
	}
	topic, exists := d.Topics.ByName(name)
	return exists && siblings == topic.NumPartitions()-1
}

// describeHotPartition describes a group that falls behind only in one partition, which has much more traffic than the others.
func describeHotPartition(group string, partition map[string][]int32, r combinedRates) findingText {
	return r.noteIn(findingText{
		Summary: humanize.Name(group) + " is falling behind only in the hot partition " + engine.SomePartitions(partition) +
			", with a lag of " + r.Age.Seconds(),
		Headline: humanize.Name(group) + " is falling behind only in the hot partition " + engine.SomePartitions(partition),
	})
}
