package convert

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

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

// Configs returns the settings of the view.
func (t *Topics) Configs() brokerconfig.Configs { return t.view.Configs() }

// Topic describes a topic in the view's image. groups holds the IDs of the subscribing groups.
func (t *Topics) Topic(topic image.Topic, groups []string) *api.Topic {
	out := &api.Topic{
		Name:       topic.Name(),
		TopicID:    topic.ID(),
		Partitions: make([]api.Partition, 0, topic.NumPartitions()),
		Hash: api.TopicHash{
			Kafka: t.hash(topichash.Kafka, topic), KIP: t.hash(topichash.KIP, topic), Since: t.hashSince(topic.Name()),
		},
		Groups:    api.OrEmpty(groups),
		ChangedAt: t.changedAt(topic.Name()),
	}
	for number, p := range topic.Partitions() {
		out.Partitions = append(out.Partitions, t.partition(number, p))
	}
	return out
}

func (t *Topics) hash(s topichash.Scheme, topic image.Topic) *api.Hash {
	h, err := topichash.HashTopic(t.hasher, s, t.racks, topic, &t.scratch)
	if err != nil { // the partition numbers have a gap, so no coordinator has a hash either
		return nil
	}
	return new(api.Hash(h))
}

func (t *Topics) changedAt(topic string) *api.ChangedAt {
	at, ok := t.view.TopicTouched(topic)
	if !ok {
		return nil
	}
	return &api.ChangedAt{Offset: api.Offset(at.Offset), Timestamp: api.TimeOf(at.AppendTime)}
}

func (t *Topics) hashSince(topic string) *api.HashSince {
	r, ok := t.view.TopicHashed(topic)
	if !ok || r.Offset < 0 {
		return nil
	}
	since := &api.HashSince{Offset: api.Offset(r.Offset), Timestamp: api.TimeOf(r.Image.AppendTime), Record: api.OrNull(r.Type)}
	if r.Image.Polled() && since.Record != nil {
		since.Record = new("poll")
	}
	return since
}

func (t *Topics) partition(number int32, p *image.Partition) api.Partition {
	racks := make([]string, 0, len(p.Replicas))
	for _, id := range p.Replicas {
		if rack, ok := t.view.Image.Cluster().Rack(id); ok {
			racks = append(racks, rack)
		}
	}
	slices.Sort(racks)
	return api.Partition{
		Partition: number, Leader: api.Node(p.Leader), LeaderEpoch: p.LeaderEpoch,
		Replicas: nodes(p.Replicas), Isr: nodes(p.Isr), Elr: nodes(p.Elr), Racks: racks,
		Adding: nodes(p.AddingReplicas), Removing: nodes(p.RemovingReplicas),
	}
}

// nodes returns a copy of ids. The partition that owns the original slice is overwritten later.
func nodes(ids []kafka.NodeID) []kafka.NodeID { return append([]kafka.NodeID{}, ids...) }

// TopicSettings returns the value of api.Topic.Settings from the metadata log.
func TopicSettings(m *image.MetadataImage, topic string) map[string]string {
	values := make(map[string]string)
	for c := range m.Configs().Of(image.ConfigResource{Type: image.TopicConfig, Name: topic}) {
		if !record.SensitiveConfig(c.Key) {
			values[c.Key] = c.Value
		}
	}
	return values
}
