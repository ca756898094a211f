package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/storm"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
)

var _ = defineForCluster(rule{
	Kind: "producerIdStorm", Place: rootcause.InApplication, Rank: 110,
	Needs: engine.Health | engine.Metadata, Alert: engine.Alerting{IsAlwaysSent: true}, Was: "had a storm of producer IDs{for}",
	Check: (*diagnosis).checkProducerIDStorm,
	Manual: engine.Manual{
		Meaning: "An application keeps creating new producers. Brokers keep state for each producer ID, so this fills " +
			"their heaps.",
		Evidence: "The brokers have allocated 50,000 more producer IDs than the cluster's usual rate explains.",
		Confirm:  "The brokers' `ProducerIdCount` rises.",
		Fix:      "Make the application reuse one producer, instead of creating a producer for each message.",
	},
})

func (d *diagnosis) checkProducerIDStorm() {
	meter := &d.View.Storms.ProducerIDs
	if !meter.IsStorming(d.Now) {
		return
	}
	s := meter.Surge
	perDay := s.Count * 24 * hour / max(s.Last-s.Since, 1)
	// Restarting does not help, because a broker reloads the IDs from its snapshots. An ID that expires before delivery.timeout.ms lets
	// a retry write a duplicate.
	const fix = "reuse one producer, or set enable.idempotence=false. If heaps run low, lower producer.id.expiration.ms, " +
		"but not below delivery.timeout.ms. Restarting brokers frees nothing."
	f := engine.Finding{Severity: engine.Warning, Since: s.Since}
	why, next := d.describeNewProducers(&f), "Make that application "+fix
	if why == "" {
		why = "The topic is not known. To find it, run kafka-dump-log.sh on the newest segments, and look for many batches with " +
			"baseSequence 0, each with another producerId."
		next = "Find the application that creates a producer per message. Make it " + fix
	}
	d.Add(f, wording.Diagnosis{
		Summary: "Producers took " + describeSurge(meter, "new producer ID"),
		Impact: fmt.Sprintf("Each replica that an ID writes to keeps it for a day by default, in about %d bytes of heap: up to %s per broker "+
			"so far, and %s at this rate.", storm.HeapPerID, humanize.Size(min(s.Count, perDay)*storm.HeapPerID),
			humanize.Size(perDay*storm.HeapPerID)),
		Evidence: why, Remedy: next,
	})
}

// describeSurge says how many of something were created and how fast, and what the normal is if that is known.
func describeSurge(m *storm.Meter, noun string) string {
	text := humanize.Count(m.Surge.Count, noun)
	switch span := m.Surge.Last - m.Surge.Since; {
	case span < second:
		text += " within a second"
	case span < minute:
		text += " in " + humanize.Millis(span/second*second)
	default:
		text += fmt.Sprintf(" in %s, about %d per minute", humanize.Millis(span), max(1, roundCount(m.Surge.Count*minute/span)))
	}
	if m.Normal > 0 {
		text += fmt.Sprintf("; a busy hour usually has %d", roundCount(m.Normal))
	}
	return text
}

// roundCount keeps two significant digits.
func roundCount(n int64) int64 {
	unit := int64(1)
	for n/unit >= 100 {
		unit *= 10
	}
	return (n + unit/2) / unit * unit
}

// describeNewProducers names the topics whose batch headers show short-lived producers, or returns "". It omits topics that get far
// fewer of them than another, because some applications always have a few. It adds the topics to the finding.
func (d *diagnosis) describeNewProducers(f *engine.Finding) string {
	const negligible = 10
	var all []readings.NewProducers
	for _, id := range slices.Sorted(maps.Keys(d.cluster.Readings)) {
		for _, n := range d.cluster.Readings[id] {
			all = append(all, n.NewProducers...)
		}
	}
	if all == nil {
		return ""
	}
	topicRate := func(p readings.NewProducers) float64 { // assumes that the other partitions are like the one that was read
		if t, exists := d.Topics.ByName(p.Topic); exists {
			return p.Rate() * float64(t.NumPartitions())
		}
		return p.Rate()
	}
	sorting.StableFunc(all, func(a, b readings.NewProducers) int { return cmp.Compare(topicRate(b), topicRate(a)) })
	var topics []string
	for _, p := range all {
		if topicRate(p)*negligible >= topicRate(all[0]) && !slices.Contains(topics, p.Topic) {
			topics = append(topics, p.Topic)
			f.InvolveTopic(p.Topic)
		}
	}
	return fmt.Sprintf("Short-lived producers write to %s: %d of %d recent batches in %s each came from a new producer.",
		nameTopics(topics), all[0].Count, all[0].Batches, humanize.Partition(all[0].Topic, all[0].Partition))
}
