package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// This file fails each of a partition's brokers, disks and racks in turn, with the same elections as a plan. A plan for each failure
// would scan all partitions once per broker.

// Weakness is a pair of a failure and the invariant that it violates.
type Weakness int

// These are the weaknesses. All but the last concern replication, and are ordered from the worst.
const (
	// SingleReplica means that one broker's failure takes the partition offline, and that the loss of its disk loses the messages.
	SingleReplica Weakness = iota
	// NoSpareReplica means that one broker's failure leaves the partition below min.insync.replicas.
	NoSpareReplica
	// SingleRack and RackMajority are the same for the failure of a rack.
	SingleRack
	RackMajority
	// SingleCopyWrites means that the loss of one disk loses acknowledged messages, if the followers are out of sync at that time.
	SingleCopyWrites
	// UncleanElections means that one broker's failure does.
	UncleanElections

	// NoWeakness sorts after all weaknesses.
	NoWeakness
)

// Exposure has a bit set for each weakness and each position in a partition's replica list at which a failure triggers it.
type Exposure [NoWeakness]uint64

// Has reports whether the partition has a weakness.
func (e Exposure) Has(w Weakness) bool { return e[w] != 0 }

// Worst returns the worst weakness that concerns replication, or NoWeakness.
func (e Exposure) Worst() Weakness {
	for w := range UncleanElections {
		if e.Has(w) {
			return w
		}
	}
	return NoWeakness
}

// Prober finds the weaknesses of partitions. It assumes that every registered broker is running and in sync, and that reassignments
// have completed, so that its results describe the layout and not the moment. It is not safe for concurrent use.
type Prober struct {
	// AssumedMinISR is set once a result has depended on Kafka's default for min.insync.replicas.
	AssumedMinISR bool

	builder *builder
	minISR  *brokerconfig.MinISR
	// racks numbers the racks of the registered brokers. A broker without a rack has a number of its own.
	racks           map[nodeID]int
	hasSeveralRacks bool

	topic     string
	isUnclean bool
	// byShape caches the results. A cluster has only a few shapes, however many partitions it has.
	byShape map[string]Exposure
	shape   []byte
}

// NewProber returns a Prober for the partitions of an image. reported may be nil.
func NewProber(m *image.MetadataImage, reported *brokerconfig.Told) *Prober {
	configs := brokerconfig.Configs{Log: m.Configs(), Told: reported}
	p := &Prober{
		builder: &builder{plan: &Plan{images: []*image.MetadataImage{m}, configs: configs, lost: make(map[messageLossKey][]TopicPartition)}},
		minISR:  configs.MinISR(), racks: make(map[nodeID]int), byShape: make(map[string]Exposure),
	}
	numbers := make(map[string]int)
	for b := range m.Cluster().Brokers() {
		number := len(p.racks)
		if rack, hasRack := m.Cluster().Rack(b.ID); hasRack {
			if _, isKnown := numbers[rack]; !isKnown {
				numbers[rack] = number
			}
			number = numbers[rack]
		}
		p.racks[b.ID] = number
	}
	p.hasSeveralRacks = len(numbers) > 1
	return p
}

// TargetReplicas returns a partition's replicas once its reassignment has completed. The result may share memory with p.
func TargetReplicas(p *image.Partition) []nodeID {
	if len(p.RemovingReplicas) == 0 {
		return p.Replicas
	}
	return without(p.Replicas, p.RemovingReplicas)
}

// Probe returns the exposure of a topic's partition with the given replicas.
func (p *Prober) Probe(topic image.Topic, replicas []nodeID) Exposure {
	if name := topic.Name(); name != p.topic {
		p.topic = name
		p.isUnclean, _ = p.builder.plan.configs.UncleanElection(name, p.builder.image().Cluster())
	}
	p.setShape(replicas)
	exposure, isCached := p.byShape[string(p.shape)]
	if !isCached {
		exposure = p.simulate(topic, replicas)
		p.byShape[string(p.shape)] = exposure
	}
	return exposure
}

// setShape encodes everything on which a simulation depends.
func (p *Prober) setShape(replicas []nodeID) {
	const unregistered = 0xff
	p.shape = append(p.shape[:0], 0)
	if p.isUnclean {
		p.shape[0] = 1
	}
	for _, id := range replicas {
		minISR, isKnown := p.minISR.Of(p.topic, id)
		p.AssumedMinISR = p.AssumedMinISR || !isKnown && len(replicas) > 1
		firstInRack := unregistered
		if p.isRegistered(id) {
			firstInRack = slices.IndexFunc(replicas, func(other nodeID) bool { return p.sharesRack(id, other) })
		}
		p.shape = append(p.shape, byte(firstInRack), byte(min(minISR, len(replicas))))
		if !isKnown {
			p.shape[len(p.shape)-1] = 0
		}
	}
}

func (p *Prober) isRegistered(id nodeID) bool {
	_, isRegistered := p.racks[id]
	return isRegistered
}

func (p *Prober) sharesRack(a, b nodeID) bool {
	rack, isRegistered := p.racks[b]
	return isRegistered && rack == p.racks[a]
}

func (p *Prober) simulate(topic image.Topic, replicas []nodeID) (e Exposure) {
	inSync := slices.DeleteFunc(slices.Clone(replicas), func(id nodeID) bool { return !p.isRegistered(id) })
	for position, id := range replicas {
		if !p.isRegistered(id) {
			continue
		}
		add := func(w Weakness, isTriggered bool) {
			if isTriggered {
				e[w] |= 1 << position
			}
		}
		healthy := &image.Partition{Leader: id, Replicas: replicas, Isr: inSync}
		isOffline, isBelowMinISR := p.fail(topic, healthy, []nodeID{id})
		add(SingleReplica, isOffline)
		add(NoSpareReplica, isBelowMinISR)
		if p.hasSeveralRacks {
			rack := slices.DeleteFunc(slices.Clone(inSync), func(other nodeID) bool { return !p.sharesRack(id, other) })
			isOffline, isBelowMinISR = p.fail(topic, healthy, rack)
			add(SingleRack, isOffline)
			add(RackMajority, isBelowMinISR)
		}

		lost, alone := p.builder.plan.lost, &image.Partition{Leader: id, Replicas: replicas, Isr: []nodeID{id}}
		clear(lost)
		p.fail(topic, alone, []nodeID{id})
		add(UncleanElections, len(lost) > 0)
		if needed, isKnown := p.minISR.Needed(p.topic, alone); isKnown && needed == 1 {
			p.builder.discard(TopicPartition{}, alone, id)
			add(SingleCopyWrites, len(lost[messageLossKey{LastCopy, id}]) > 0)
		}
	}
	return e
}

// fail stops some brokers of a partition at the same time.
func (p *Prober) fail(topic image.Topic, before *image.Partition, failed []nodeID) (isOffline, isBelowMinISR bool) {
	c := changeOf(topic, 0, before)
	p.builder.leaveISR(c, failed, p.isRegistered)
	after := &image.Partition{Leader: c.leader, Replicas: c.replicas, Isr: c.isr}
	return c.leader == kafka.NoNode, c.leader != kafka.NoNode && lacksInSyncReplicas(p.minISR, p.topic, after)
}
