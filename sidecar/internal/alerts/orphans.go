package alerts

import (
	"context"
	"fmt"
	"math"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/internal/answer/shortanswer"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/output/notify"
	"github.com/kraftside/kraftside/internal/rules"
)

// orphanHorizon is how long after its state began a sidecar looks for alerts that were lost with the previous state.
const orphanHorizon = 24 * 60 * minute

// resolveOrphans resolves the alerts of an outage that began before this sidecar's state did, once that outage has ended. Deleting
// the brokers' pods is a common repair, and may take every record of those alerts with it. A webhook's receiver would then never
// close them, whereas it ignores the resolution of an alert that it does not know.
func (o *Observation) resolveOrphans(ctx context.Context) {
	started, now := o.Started.UnixMilli(), o.now.UnixMilli()
	if o.hasPresumed || !o.seesAllProblems {
		return
	}
	since := started - o.Config.For.Milliseconds()
	brokers, back := rules.BrokersDownAcross(o.view.Changes(math.MaxInt64), since, started)
	if len(brokers) == 0 || now-started > orphanHorizon {
		o.hasPresumed = true
		return
	}
	if back == 0 || o.hasUnavailablePartitions {
		return
	}
	o.hasPresumed = true
	if !o.reportsCluster(ctx) {
		return
	}
	var presumed []notify.Alert
	add := func(kind, broker, summary string, of []kafka.NodeID) {
		a := notify.Alert{
			Key: notify.Key{Class: notify.Cluster, Cluster: o.cluster, Kind: kind, Broker: broker}, Brokers: of,
			Severity: string(findings.Warning), Since: timeOf(since), URL: o.link("cluster", nil),
		}
		a.Answer.Add(shortanswer.What, shortanswer.Essential, summary)
		a.Answer.Add(shortanswer.Why, shortanswer.Essential, "kraftside lost its state during the outage, so it resolves any alert that it may have sent.")
		a.Word(shortanswer.Absolute)
		presumed = append(presumed, a)
	}
	for _, id := range brokers {
		add("brokerDown", fmt.Sprint(id), fmt.Sprintf("Broker %d is running again", id), []kafka.NodeID{id})
	}
	if len(brokers) == o.view.Image.Cluster().NumBrokers() {
		add(string(rules.ClusterUnreachable), "", "The brokers are running again", brokers)
		add(metadataUnavailable, "", "kraftside reads current cluster metadata again", nil)
	}
	o.Sender.Presume(presumed)
}
