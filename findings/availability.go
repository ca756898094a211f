package findings

import (
	"slices"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/rebalance"
)

// clockTolerance is the assumed maximum difference between a broker's clock and the local clock.
const clockTolerance = 10 * second

func (d *diagnosis) checkCoordinator() {
	if d.Coordinator == kafka.NoNode && !d.mayHaveCoordinator() {
		d.add(Finding{Kind: coordinatorUnavailable, Severity: d.ifActive(Critical)},
			sentence.CoordinatorUnavailable(d.ID, d.Partition))
	}
}

// ifActive returns the given severity for a group with members, and Info for a group without.
func (d *diagnosis) ifActive(severity Severity) Severity {
	if len(d.Members) == 0 {
		return Info
	}
	return severity
}

// availability caches the unavailable partitions of each topic, because many groups consume the same topics.
type availability struct {
	minISR *brokerconfig.MinISR
	topics map[string]topicAvailability
}

type topicAvailability struct {
	offline, belowMinISR []int32
	minISRUnknown        bool
}

func newAvailability(configs brokerconfig.Configs) availability {
	return availability{configs.MinISR(), make(map[string]topicAvailability)}
}

func (c availability) of(topics *image.TopicsImage, name string) topicAvailability {
	a, isCached := c.topics[name]
	if !isCached {
		a = c.check(topics, name)
		c.topics[name] = a
	}
	return a
}

func (c availability) check(topics *image.TopicsImage, name string) (a topicAvailability) {
	topic, exists := topics.ByName(name)
	if !exists {
		return a
	}
	for number, p := range topic.Partitions() {
		if p.Leader == kafka.NoNode {
			a.offline = append(a.offline, number)
		} else if len(p.Isr) < len(p.Replicas) {
			needed, known := c.minISR.Needed(name, p)
			if a.minISRUnknown = a.minISRUnknown || !known; len(p.Isr) < needed {
				a.belowMinISR = append(a.belowMinISR, number)
			}
		}
	}
	return a
}

// checkAvailability checks that brokers can deliver the messages in the group's partitions.
func (d *diagnosis) checkAvailability() {
	var offline, belowMinISR partitions
	minISRUnknown := false
	for _, name := range d.consumedTopics() {
		a := d.availability.of(d.topics, name)
		offline.add(name, a.offline...)
		belowMinISR.add(name, a.belowMinISR...)
		minISRUnknown = minISRUnknown || a.minISRUnknown
	}
	if offline != nil {
		d.add(Finding{Kind: partitionsOffline, Severity: d.ifActive(Critical), Partitions: offline.sorted()},
			sentence.PartitionsOffline(d.ID, offline))
	}
	if belowMinISR != nil {
		d.add(Finding{Kind: underMinISR, Severity: d.ifActive(Warning), Partitions: belowMinISR.sorted()},
			sentence.UnderMinISR(d.ID, belowMinISR))
	}
	if minISRUnknown {
		d.Unchecked = append(d.Unchecked, sentence.UncheckedMinISR)
	}
	// No record holds a consumer's isolation level, so a transaction is blamed only if the group has also stopped.
	if s := d.stalled(func(p *lag.PartitionLag) bool { return p.Note == lag.OpenTransaction }); s.partitions != nil {
		d.add(Finding{
			Kind: openTransaction, Severity: d.ifActive(s.severity()), Confidence: rebalance.Likely,
			Partitions: s.partitions, Since: s.since,
		}, sentence.BlockedByTransaction(d.ID, s.partitions, s.lasted, d.blockingTransaction(&s)))
	}
}

// blockingTransaction returns the oldest known transaction in the stalled partitions, or nil. A transaction that began
// after the stall is not its cause, which may then be a hanging transaction that no coordinator knows.
func (d *diagnosis) blockingTransaction(s *stall) (oldest *sentence.Transaction) {
	for p := range d.lagging {
		t := p.Transaction
		if t == nil || !s.partitions.contains(p.Topic, p.Number) || t.StartedAt > d.lag.At-p.Age.Least+clockTolerance {
			continue
		}
		if age := max(0, d.lag.At-t.StartedAt); oldest == nil || age > oldest.AgeMs {
			oldest = &sentence.Transaction{ID: t.ID, AgeMs: age, TimeoutMs: t.TimeoutMs}
		}
	}
	return oldest
}

// consumedTopics returns the topics that the group subscribes to or, if it has no subscription, has committed to.
func (d *diagnosis) consumedTopics() (topics []string) {
	if len(d.SubscribedTopics) > 0 {
		return d.SubscribedTopics
	}
	for i := range d.offsets {
		topics = append(topics, d.offsets[i].Topic)
	}
	return slices.Compact(topics)
}
