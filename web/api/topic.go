package api

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
)

// Topic is a topic with its partitions, its hashes and the groups that
// use it.
type Topic struct {
	// Name is the topic name.
	Name string `json:"name"`
	// TopicID is the topic ID.
	TopicID kafka.TopicID `json:"topicId"`
	// Partitions lists the topic's partitions.
	Partitions []Partition `json:"partitions"`
	// Hash holds the topic's hashes.
	Hash TopicHash `json:"hash"`
	// Groups holds the sorted IDs of the subscribing groups in the whole cluster.
	Groups []string `json:"groups"`
	// OffsetsOnlyGroups holds the sorted IDs of the groups that have offsets in the topic, but no member that subscribes to it.
	// Their consumers may be stopped, or assign partitions manually. Releases up to 0.5.0 do not report these groups.
	OffsetsOnlyGroups []string `json:"offsetsOnlyGroups,omitempty"`
	// Traffic describes the writes. It is absent if the instance reads no log end offsets, and older instances omit it.
	Traffic *TopicTraffic `json:"traffic,omitempty"`
	// Size is present if the request has the parameter measure, and the instance can read logs or query brokers.
	Size *TopicSize `json:"size,omitempty"`
	// ChangedAt identifies the latest metadata record that referred to the topic. It is null if none of the queried
	// instance's groups subscribes to the topic, or if there has been no such record since one did.
	ChangedAt *ChangedAt `json:"changedAt"`
}

// TopicHash holds a topic's hash under both hashing schemes. The hashes are null if the topic's partition numbers have
// a gap.
type TopicHash struct {
	// Kafka is the hash that Kafka's coordinator computes.
	Kafka *Hash `json:"kafka"`
	// KIP is the hash as the text of KIP-1101 specifies it.
	KIP *Hash `json:"kip"`
	// Since identifies the record that gave the topic this hash, which may be a change to a broker's rack. It is null
	// if none of the queried instance's groups subscribes to the topic.
	Since *HashSince `json:"since"`
}

// HashSince identifies the metadata record that gave a topic its current hash.
type HashSince struct {
	// Offset is the record's offset, or null if it is unknown.
	Offset *kafka.Offset `json:"offset"`
	// Timestamp is the record's timestamp, or null if it is unknown.
	Timestamp *Time `json:"timestamp"`
	// Record is the name of the record type. It is null if the record predates the retained history, in which case the
	// topic already had the hash at [HashSince.Offset].
	Record *string `json:"record"`
}

// ChangedAt holds the offset and time of the latest metadata record that referred to a topic. An instance tracks these
// records only while at least one of its groups subscribes to the topic.
type ChangedAt struct {
	// Offset is the record's offset, or null if it is unknown.
	Offset *kafka.Offset `json:"offset"`
	// Timestamp is the record's timestamp, or null if it is unknown.
	Timestamp *Time `json:"timestamp"`
}

// Partition is a partition of a topic.
type Partition struct {
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Leader is the partition leader, or null if there is none.
	Leader *kafka.NodeID `json:"leader"`
	// LeaderEpoch is the leader epoch.
	LeaderEpoch kafka.Epoch `json:"leaderEpoch"`
	// Replicas lists the brokers that host a replica.
	Replicas []kafka.NodeID `json:"replicas"`
	// Isr lists the in-sync replicas.
	Isr []kafka.NodeID `json:"isr"`
	// Elr lists the eligible leader replicas (KIP-966).
	Elr []kafka.NodeID `json:"elr"`
	// Racks lists the replica racks, sorted, including duplicates. A replica whose broker is unregistered or has no
	// rack contributes nothing.
	Racks []string `json:"racks"`
	// Adding lists the replicas that a reassignment is adding.
	Adding []kafka.NodeID `json:"addingReplicas,omitempty"`
	// Removing lists the replicas that a reassignment is removing.
	Removing []kafka.NodeID `json:"removingReplicas,omitempty"`
}

// Topics builds Topic values from one view. It is not safe for concurrent use.
type Topics struct {
	view    *pipeline.View
	racks   *topichash.Racks
	hasher  *topichash.Hasher
	scratch []kafka.NodeID
}

// NewTopics returns a Topics for v.
func NewTopics(v *pipeline.View) *Topics {
	return &Topics{view: v, racks: topichash.RacksOf(v.Image.Cluster()), hasher: topichash.NewHasher()}
}

// Topic describes a topic in the view's image. groups holds the IDs of the subscribing groups.
func (t *Topics) Topic(topic image.Topic, groups []string) *Topic {
	out := &Topic{
		Name:       topic.Name(),
		TopicID:    topic.ID(),
		Partitions: make([]Partition, 0, topic.NumPartitions()),
		Hash: TopicHash{
			Kafka: t.hash(topichash.Kafka, topic), KIP: t.hash(topichash.KIP, topic), Since: t.hashSince(topic.Name()),
		},
		Groups:    list(groups),
		ChangedAt: t.changedAt(topic.Name()),
	}
	for number, p := range topic.Partitions() {
		out.Partitions = append(out.Partitions, t.partition(number, p))
	}
	return out
}

func (t *Topics) hash(s topichash.Scheme, topic image.Topic) *Hash {
	h, err := topichash.HashTopic(t.hasher, s, t.racks, topic, &t.scratch)
	if err != nil { // the partition numbers have a gap, so no coordinator has a hash either
		return nil
	}
	return new(Hash(h))
}

func (t *Topics) changedAt(topic string) *ChangedAt {
	at, ok := t.view.TopicTouched(topic)
	if !ok {
		return nil
	}
	return &ChangedAt{Offset: Offset(at.Offset), Timestamp: timeOf(at.AppendTime)}
}

func (t *Topics) hashSince(topic string) *HashSince {
	r, ok := t.view.TopicHashed(topic)
	if !ok || r.Offset < 0 {
		return nil
	}
	since := &HashSince{Offset: Offset(r.Offset), Timestamp: timeOf(r.Image.AppendTime), Record: text(r.Type)}
	if r.Image.Polled() && since.Record != nil {
		since.Record = new("poll")
	}
	return since
}

func (t *Topics) partition(number int32, p *image.Partition) Partition {
	racks := make([]string, 0, len(p.Replicas))
	for _, id := range p.Replicas {
		if rack, ok := t.view.Image.Cluster().Rack(id); ok {
			racks = append(racks, rack)
		}
	}
	slices.Sort(racks)
	return Partition{
		Partition: number, Leader: Node(p.Leader), LeaderEpoch: p.LeaderEpoch,
		Replicas: nodes(p.Replicas), Isr: nodes(p.Isr), Elr: nodes(p.Elr), Racks: racks,
		Adding: nodes(p.AddingReplicas), Removing: nodes(p.RemovingReplicas),
	}
}

// nodes returns a copy of ids. The partition that owns the original slice is overwritten later.
func nodes(ids []kafka.NodeID) []kafka.NodeID { return append([]kafka.NodeID{}, ids...) }

// Subscriptions maps each topic to the IDs of the groups that subscribe to it.
type Subscriptions map[string][]string

// NewSubscriptions returns the subscriptions of the groups that v is responsible for, limited to topic names from first
// to last inclusive. The IDs are sorted.
func NewSubscriptions(v *pipeline.View, first, last string) Subscriptions {
	s := make(Subscriptions)
	for g := range v.GroupsFrom("") {
		if !v.Answers(g) {
			continue
		}
		from, _ := slices.BinarySearch(g.SubscribedTopics, first)
		for _, topic := range g.SubscribedTopics[from:] {
			if topic > last {
				break
			}
			s[topic] = append(s[topic], g.ID)
		}
	}
	return s
}

// Add merges in another instance's subscriptions.
func (s Subscriptions) Add(others Subscriptions) {
	for topic, ids := range others {
		all := append(s[topic], ids...)
		slices.Sort(all)
		s[topic] = slices.Compact(all)
	}
}
