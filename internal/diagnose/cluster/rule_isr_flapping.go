package cluster

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/isrshrink"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = defineForBroker(rule{
	Kind: "isrFlapping", Place: rootcause.InCluster, Rank: 60, Problem: replication, LacksCause: true,
	Needs: engine.Health | engine.Metadata, Alert: replicationAlert, Was: "had flapping ISRs{for}",
	Check: (*diagnosis).checkISRFlapping,
	Manual: engine.Manual{
		Meaning: "A running broker keeps dropping out of ISRs, or keeps losing its followers.",
		Evidence: "ISRs that involve the broker have shrunk on 3 occasions, with at most 10 min between one and the " +
			"next.",
		Confirm: "The leaders log `Shrinking ISR`.",
		Fix:     "Check the broker's disk, network and garbage collection.",
	},
})

func (d *diagnosis) checkISRFlapping() {
	id, r := d.broker(), d.replicas()
	links := r.flapping[id]
	if links == nil {
		return
	}
	f := engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Since: never, IsEntrenched: true}
	impact := "Writes with acks=all stall before each shrink, for up to 45 s by default."
	var count int
	var last int64
	var others []kafka.NodeID
	isFlapping := make(map[link]bool)
	for _, l := range links {
		series := d.View.ISRShrinks.Links[l]
		f.Since = min(f.Since, series.First)
		count = max(count, series.Count)
		last = max(last, series.Last)
		others = append(others, l.Leader+l.Follower-id)
		isFlapping[l] = true
		f.InvolveTopic(series.Topic) // it is in sync between two shrinks
		if d.fellBelowMinISR(&series) {
			f.Severity = engine.Critical
			impact = "Writes with acks=all keep failing, for example on " + humanize.Partition(series.Topic, series.Partition) + "."
		}
	}
	current := filterReplicas(r.lagging, func(one replica) bool { return isFlapping[one.link] })
	if fault := r.faults[id]; fault != nil && len(fault.replicas) > len(current) {
		current = fault.replicas
	}
	outage := outageOfReplicas(current)
	if outage.UnderMinISR.Count > 0 {
		f.Severity = engine.Critical
		f.NumPartitions = outage.UnderMinISR.Count
		impact = describeEffects(&outage)
	}
	f.SinceIsBound = d.PolledMetadata || f.Since-d.View.ISRShrinks.Since < isrshrink.QuietPeriod
	f.EarliestEffect = f.Since - detectionDelay
	f.Reach = engine.Reach{
		Partition: lacksAnyOf(isFlapping),
		Finding: func(effect *engine.Finding) bool {
			isPhase := effect.Subject == d.Subject && effect.Rule.Problem == replication
			isCovered := effect.Kind == underReplicated && outage.UnderReplicated.Count >= d.cluster.UnderReplicated.Count ||
				effect.Kind == underMinISRPartitions && outage.UnderMinISR.Count >= d.cluster.UnderMinISR.Count
			return isPhase || isCovered
		},
	}
	slices.Sort(others)
	peers, lasted := engine.SomeNodes("broker", slices.Compact(others)), d.describeLasted(f.Since, f.SinceIsBound)
	text := wording.Diagnosis{Summary: d.Subject.Title() + " has been leaving and rejoining ISRs" + lasted, Impact: impact}
	f.Clause = d.Subject.String() + " keeps leaving ISRs"
	times := fmt.Sprintf("on %d occasions, most recently %s.", count, engine.Ago(last))
	text.Evidence = "It has left the ISRs of " + peers + " " + times
	text.Remedy = "Check its disk, network and garbage collection."
	if slices.ContainsFunc(links, func(l link) bool { return l.Leader == id }) {
		f.Clause = d.Subject.String() + " keeps losing its followers"
		text.Summary = d.Subject.Title() + " has been losing and regaining its followers" + lasted
		text.Evidence = engine.Capitalized(peers) + " left its ISRs " + times
	} else if len(links) == 1 {
		text.Evidence += " Either broker may be at fault."
		text.Remedy = "Check the disks and garbage collection of both brokers, and the network between them."
	}
	text.Evidence = engine.JoinSentences(text.Evidence, d.describeLastChange(f.Since))
	text.Remedy = engine.JoinSentences(text.Remedy, warnOfRestart(current))
	d.addWithOptionalEvidence(f, text)
}

// fellBelowMinISR reports whether a recent shrink is known to have made a partition reject writes.
func (d *diagnosis) fellBelowMinISR(series *isrshrink.Series) bool {
	var p image.Partition
	topic, exists := d.Topics.ByName(series.Topic)
	if d.metadataTime()-series.LastAlone > isrshrink.QuietPeriod || !exists || !topic.Partition(series.Partition, &p) {
		return false
	}
	needed, _ := d.Availability.MinISR.Needed(series.Topic, &p)
	return needed > 1
}
