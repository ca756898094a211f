package risks

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// Layout is the result of one scan of all partitions. It is immutable, and does not retain its image.
type Layout struct {
	// weak lists the topics by weakness, sorted by name. Of the weaknesses that concern replication, a topic has only its worst.
	weak [whatif.NoWeakness][]weakTopic
	// These count partitions by broker.
	replicas, leaders, preferredLeaders map[kafka.NodeID]int
	assumesMinISR                       bool
}

type weakTopic struct {
	name       string
	partitions int
	// triggers lists the brokers whose failure, or whose rack's, exposes the weakness. It is sorted.
	triggers []kafka.NodeID
}

// Scan probes all partitions. reported may be nil.
func Scan(m *image.MetadataImage, reported *brokerconfig.Told) *Layout {
	l := &Layout{replicas: make(map[kafka.NodeID]int), leaders: make(map[kafka.NodeID]int), preferredLeaders: make(map[kafka.NodeID]int)}
	prober := whatif.NewProber(m, reported)
	for _, topic := range m.Topics().Sorted() {
		var found [whatif.NoWeakness]weakTopic
		worst := whatif.NoWeakness
		for _, p := range topic.Partitions() {
			replicas := whatif.TargetReplicas(p)
			l.count(p.Leader, replicas)
			exposure := prober.Probe(topic, replicas)
			worst = min(worst, exposure.Worst())
			for _, w := range [...]whatif.Weakness{exposure.Worst(), whatif.UncleanElections} {
				if w != whatif.NoWeakness && exposure.Has(w) {
					found[w].add(replicas, exposure[w])
				}
			}
		}
		for _, w := range [...]whatif.Weakness{worst, whatif.UncleanElections} {
			if w != whatif.NoWeakness && found[w].partitions > 0 {
				l.weak[w] = append(l.weak[w], weakTopic{strings.Clone(topic.Name()), found[w].partitions, slices.Clone(distinct(found[w].triggers))})
			}
		}
	}
	l.assumesMinISR = prober.AssumedMinISR
	return l
}

func (l *Layout) count(leader kafka.NodeID, replicas []kafka.NodeID) {
	l.leaders[leader]++
	for position, id := range replicas {
		if l.replicas[id]++; position == 0 {
			l.preferredLeaders[id]++
		}
	}
}

// add counts a partition. positions has a bit for each replica that triggers the weakness.
func (t *weakTopic) add(replicas []kafka.NodeID, positions uint64) {
	t.partitions++
	for position, id := range replicas {
		if positions&(1<<position) != 0 {
			t.triggers = append(t.triggers, id)
		}
	}
}
