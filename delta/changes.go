package delta

import (
	"fmt"
	"iter"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// ChangeKind identifies the type of a Change.
type ChangeKind string

// These change kinds can affect a topic hash or a broker rack. The comment on each kind lists the Change fields that
// are set for it.
const (
	TopicCreated       ChangeKind = "topicCreated"       // Topic, TopicID, PartitionsAfter
	TopicDeleted       ChangeKind = "topicDeleted"       // Topic, TopicID
	TopicRecreated     ChangeKind = "topicRecreated"     // Topic, TopicID, OldTopicID
	PartitionsAdded    ChangeKind = "partitionsAdded"    // Topic, TopicID, PartitionsBefore, PartitionsAfter
	ReplicasChanged    ChangeKind = "replicasChanged"    // Topic, TopicID, Partition, Replicas*
	RacksChanged       ChangeKind = "racksChanged"       // Topic, TopicID, Partition, Racks*
	BrokerRegistered   ChangeKind = "brokerRegistered"   // Broker, Racks* (After only)
	BrokerUnregistered ChangeKind = "brokerUnregistered" // Broker, Racks* (Before only)
	BrokerRackChanged  ChangeKind = "brokerRackChanged"  // Broker, Racks*
)

// Change describes one difference between two images in user-facing terms. Rack lists are sorted, because replica order
// does not affect a topic hash.
type Change struct {
	Kind             ChangeKind     `cbor:"Kind"`
	Topic            string         `cbor:"Topic"`
	TopicID          kafka.TopicID  `cbor:"TopicID"`
	OldTopicID       kafka.TopicID  `cbor:"OldTopicID"`
	Partition        int32          `cbor:"Partition"`
	Broker           kafka.NodeID   `cbor:"Broker"`
	PartitionsBefore int            `cbor:"PartitionsBefore"`
	PartitionsAfter  int            `cbor:"PartitionsAfter"`
	ReplicasBefore   []kafka.NodeID `cbor:"ReplicasBefore"`
	ReplicasAfter    []kafka.NodeID `cbor:"ReplicasAfter"`
	RacksBefore      []string       `cbor:"RacksBefore"`
	RacksAfter       []string       `cbor:"RacksAfter"`
	// The remaining fields are set only by Events.
	Partitions  int    `cbor:"Partitions"`
	Leaderless  int    `cbor:"Leaderless"`
	BelowMinISR int    `cbor:"BelowMinISR"`
	Directories int    `cbor:"Directories"`
	Resource    string `cbor:"Resource"`
	Name        string `cbor:"Name"`
	Old         string `cbor:"Old"` // empty if there was no previous value
	New         string `cbor:"New"` // empty if the value was removed
	// Acl is the ACL that was created or deleted. It is nil in a change that an earlier release stored.
	Acl *image.Acl `cbor:"Acl,omitempty"`
	// WasFollower is set if a fenced broker left ISRs, but led no partition. Its controlled shutdown then leaves the same records as a
	// failure (BrokerHeartbeatManager.calculateNextBrokerState). It is false in a change that an earlier release stored.
	WasFollower bool `cbor:"WasFollower,omitempty"`
}

// String returns a short description of the change for tests and logs.
func (c Change) String() string {
	switch c.Kind {
	case TopicCreated:
		return fmt.Sprintf("%s %s, %d partitions", c.Kind, c.Topic, c.PartitionsAfter)
	case TopicDeleted:
		return fmt.Sprintf("%s %s", c.Kind, c.Topic)
	case TopicRecreated:
		return fmt.Sprintf("%s %s, id %s -> %s", c.Kind, c.Topic, c.OldTopicID, c.TopicID)
	case PartitionsAdded:
		return fmt.Sprintf("%s %s, %d -> %d", c.Kind, c.Topic, c.PartitionsBefore, c.PartitionsAfter)
	case ReplicasChanged:
		return fmt.Sprintf("%s %s-%d, %v -> %v", c.Kind, c.Topic, c.Partition, c.ReplicasBefore, c.ReplicasAfter)
	case RacksChanged:
		return fmt.Sprintf("%s %s-%d, %v -> %v", c.Kind, c.Topic, c.Partition, c.RacksBefore, c.RacksAfter)
	case BrokerRegistered, BrokerUnregistered, BrokerRackChanged:
		return fmt.Sprintf("%s %d, %v -> %v", c.Kind, c.Broker, c.RacksBefore, c.RacksAfter)
	}
	return fmt.Sprintf("%s: %s", c.Kind, c.Summary())
}

// Changes yields the changes in the delta: brokers first, then deleted topics, then the topics that a record referred
// to. Its cost is proportional to the number of such topics. A broker rack change is reported once, not per partition;
// use CompareTopic to find the affected partitions of a topic.
func (d *Delta) Changes() iter.Seq[Change] {
	return func(yield func(Change) bool) {
		each := func(list []Change) bool {
			for i := range list {
				if !yield(list[i]) {
					return false
				}
			}
			return true
		}
		recreated := make(map[string]struct{})
		if !each(d.brokerChanges()) || !each(d.deletions(recreated)) || !d.mayChangePlacement() {
			return
		}
		for t := range d.TouchedTopics() {
			if !each(d.topicChanges(t, recreated)) {
				return
			}
		}
	}
}

// mayChangePlacement reports whether any topic's partitions, replicas or racks may have changed. Most records only
// change an ISR, and comparing every partition of the topic would cost far more than applying the record.
func (d *Delta) mayChangePlacement() bool {
	return d.snapshot || d.newTopics || d.RacksMoved() ||
		slices.ContainsFunc(d.sources, func(s source) bool { return s.effects&assigns != 0 })
}

// deletions returns a Change for each deleted topic. If a topic was re-created under the same name, deletions also adds
// the name to the set recreated.
func (d *Delta) deletions(recreated map[string]struct{}) (changes []Change) {
	for _, old := range d.deleted {
		if now, ok := d.next.Topics().ByName(old.Name); ok {
			recreated[old.Name] = struct{}{}
			changes = append(changes, Change{
				Kind: TopicRecreated, Topic: old.Name, TopicID: now.ID(), OldTopicID: old.ID,
			})
			continue
		}
		changes = append(changes, Change{Kind: TopicDeleted, Topic: old.Name, TopicID: old.ID})
	}
	return changes
}

// topicChanges returns the changes to t, a topic that one of the delta's records referred to. It returns nil for a
// re-created topic, which the deletions method reports.
func (d *Delta) topicChanges(t image.Topic, recreated map[string]struct{}) []Change {
	if before, existed := d.base.Topics().ByID(t.ID()); existed {
		return CompareTopic(d.base, d.next, before, t)
	}
	if _, again := recreated[t.Name()]; again {
		return nil
	}
	return []Change{{Kind: TopicCreated, Topic: t.Name(), TopicID: t.ID(), PartitionsAfter: t.NumPartitions()}}
}

func (d *Delta) brokerChanges() (changes []Change) {
	for _, id := range d.changedBrokers() {
		before, was := d.base.Cluster().Broker(id)
		after, is := d.next.Cluster().Broker(id)
		c := Change{Broker: id, RacksBefore: rackOf(before), RacksAfter: rackOf(after)}
		switch {
		case !was && is:
			c.Kind = BrokerRegistered
		case was && !is:
			c.Kind = BrokerUnregistered
		case was && !slices.Equal(c.RacksBefore, c.RacksAfter):
			c.Kind = BrokerRackChanged
		default:
			continue
		}
		changes = append(changes, c)
	}
	return changes
}

// RacksMoved reports whether any broker's rack changed: a broker with a rack registered or unregistered, or a broker
// re-registered in a different rack. This is the only way that a topic hash can change without a record for that topic.
func (d *Delta) RacksMoved() bool {
	for _, c := range d.brokerChanges() {
		if !slices.Equal(c.RacksBefore, c.RacksAfter) {
			return true
		}
	}
	return false
}

func (d *Delta) changedBrokers() []kafka.NodeID {
	ids := slices.Clone(d.brokers)
	if d.snapshot {
		for b := range d.base.Cluster().Brokers() {
			ids = append(ids, b.ID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func rackOf(b *image.Broker) []string {
	if b == nil || b.Rack == nil {
		return nil
	}
	return []string{*b.Rack}
}

// CompareTopic returns the differences between two versions of the same topic: the partition count, and the replicas
// and racks of the partitions that exist in both.
func CompareTopic(baseImage, nextImage *image.MetadataImage, before, after image.Topic) (changes []Change) {
	if before.SameRows(after) && baseImage.Cluster() == nextImage.Cluster() {
		return nil
	}
	identity := Change{Topic: after.Name(), TopicID: after.ID()}
	if n, m := before.NumPartitions(), after.NumPartitions(); n != m {
		c := identity
		c.Kind, c.PartitionsBefore, c.PartitionsAfter = PartitionsAdded, n, m
		changes = append(changes, c)
	}
	var old []kafka.NodeID
	for number, p := range after.Partitions() {
		was := false
		if old, was = before.AppendReplicas(old[:0], number); !was {
			continue
		}
		if !slices.Equal(old, p.Replicas) {
			c := identity
			c.Kind, c.Partition = ReplicasChanged, number
			c.ReplicasBefore, c.ReplicasAfter = slices.Clone(old), slices.Clone(p.Replicas)
			changes = append(changes, c)
		} else if baseImage.Cluster() == nextImage.Cluster() {
			continue
		}
		c := identity
		c.Kind, c.Partition = RacksChanged, number
		c.RacksBefore, c.RacksAfter = racks(baseImage, old), racks(nextImage, p.Replicas)
		if !slices.Equal(c.RacksBefore, c.RacksAfter) {
			changes = append(changes, c)
		}
	}
	return changes
}

// racks returns the sorted racks of the replicas, including duplicates.
func racks(m *image.MetadataImage, replicas []kafka.NodeID) (list []string) {
	for _, id := range replicas {
		if rack, ok := m.Cluster().Rack(id); ok {
			list = append(list, rack)
		}
	}
	slices.Sort(list)
	return list
}
