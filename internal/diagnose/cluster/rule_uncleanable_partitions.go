package cluster

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
)

// The finding is informational, because a line can be forged.
var _ = defineForBroker(rule{
	Kind: "uncleanablePartitions", Place: rootcause.InCluster, Rank: 120,
	Needs: engine.Health | engine.Metadata, Was: "had uncleanable partitions{for}",
	Check: (*diagnosis).checkUncleanablePartitions,
	Manual: engine.Manual{
		Meaning: "A broker has stopped compacting some partitions after an error. No notification is sent for this " +
			"finding.",
		Evidence: "The [broker's log](broker-log.md) shows that the log cleaner has given up on the partitions.",
		Confirm:  "The broker's `uncleanable-partitions-count` metric is above 0.",
		Fix:      "Find the log cleaner's exception in the broker's log and fix its cause. Then restart the broker.",
	},
})

func (d *diagnosis) checkUncleanablePartitions() {
	id := d.broker()
	all := readings.LogOf(d.cluster.Readings[id]).Uncleanable
	if len(all) == 0 || d.cluster.isDown(id) {
		return
	}
	all = slices.DeleteFunc(slices.Clone(all), func(u readings.Uncleanable) bool { return !d.hasReplicaSince(u.Partition, u.At) })
	if len(all) == 0 {
		return
	}
	names := engine.Distinct(all, func(u readings.Uncleanable) string { return u.Partition })
	d.Add(engine.Finding{Severity: engine.Info, Confidence: rebalance.Likely, Since: all[0].At}, wording.Diagnosis{
		Summary:  d.Subject.Title() + "'s log cleaner has given up on " + humanize.And(humanize.Limit(humanize.Names(names), humanize.MaxListed)),
		Impact:   "Such partitions keep growing.",
		Evidence: quoteFailure(readings.Failure{At: all[0].At, Exception: all[0].Exception}),
		Remedy:   "Fix that error, and then restart the broker, which makes the cleaner try again. Do not delete segment files by hand.",
	})
}

// hasReplicaSince reports whether the broker has a replica of a partition, named TOPIC-PARTITION, and is not known to have restarted
// since a time.
func (d *diagnosis) hasReplicaSince(name string, at int64) bool {
	isOwn := func(c engine.Change) bool { return c.Broker == d.broker() }
	dash := strings.LastIndexByte(name, '-')
	number, err := strconv.ParseInt(name[dash+1:], 10, 32)
	topic, exists := d.Topics.ByName(name[:max(dash, 0)])
	if err != nil || !exists {
		return false
	}
	replicas, _ := topic.AppendReplicas(nil, int32(number))
	return slices.Contains(replicas, d.broker()) && !slices.ContainsFunc(d.ChangesBetween(at, d.Now, delta.BrokerRestarted), isOwn)
}
