package history

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// undo returns synthetic framed records that revert the later image, next, to the earlier image, base. The records
// revert only the metadata that rebalance explanations use: topic names, IDs, partitions and replicas, broker racks
// and fencing, and member timeouts. c describes the records between the two images, and timeouts yields the configs to revert.
func undo(base, next *image.MetadataImage, c *pastChange, timeouts iter.Seq[image.Config]) [][]byte {
	u := undoing{base: base, next: next}
	named := make(map[kafka.NodeID]bool)
	for i := range c.Brokers {
		if id := c.Brokers[i].Broker; !named[id] {
			named[id] = true
			u.broker(id)
		}
	}
	for _, id := range fencingChanges(base, next) {
		if !named[id] {
			u.broker(id)
		}
	}
	u.topics(c.Sources)
	u.configs(timeouts)
	return u.frames
}

// undoing collects the records that revert one image to an earlier image.
type undoing struct {
	base, next *image.MetadataImage
	frames     [][]byte
}

// add appends a record. Encoding cannot fail, because the stored version supports every field.
func (u *undoing) add(m record.Message) {
	frame, _ := record.AppendFrame(nil, m, m.Type().StoredVersion())
	u.frames = append(u.frames, frame)
}

func (u *undoing) broker(id kafka.NodeID) {
	if b, ok := u.base.Cluster().Broker(id); ok {
		u.add(&record.RegisterBrokerRecord{BrokerID: int32(id), BrokerEpoch: b.Epoch, Rack: b.Rack, Fenced: b.Fenced})
	} else if b, ok := u.next.Cluster().Broker(id); ok {
		u.add(&record.UnregisterBrokerRecord{BrokerID: int32(id), BrokerEpoch: b.Epoch})
	}
}

// topics adds the undo records for the topics in sources. It removes new topics before restoring deleted topics,
// because the two may share a name.
func (u *undoing) topics(sources []sourceRow) {
	var ids []kafka.TopicID
	named := make(map[kafka.TopicID]bool)
	for i := range sources {
		if id := sources[i].ID; !named[id] {
			named[id] = true
			ids = append(ids, id)
		}
	}
	for _, id := range ids {
		if _, was := u.base.Topics().ByID(id); !was {
			if _, is := u.next.Topics().ByID(id); is {
				u.add(&record.RemoveTopicRecord{TopicID: id})
			}
		}
	}
	for _, id := range ids {
		if was, ok := u.base.Topics().ByID(id); ok {
			u.topic(was)
		}
	}
}

func (u *undoing) topic(was image.Topic) {
	is, there := u.next.Topics().ByID(was.ID())
	if there && sameNumbers(was, is) {
		u.replicas(was, is)
		return
	}
	u.add(&record.TopicRecord{TopicID: was.ID(), Name: was.Name()}) // this resets an existing topic
	for number, p := range was.Partitions() {
		u.add(&record.PartitionRecord{
			TopicID: was.ID(), PartitionID: number, Replicas: numbers(p.Replicas),
			Isr: numbers(p.Replicas), Leader: int32(kafka.NoNode),
		})
	}
}

// sameNumbers reports whether two versions of a topic have the same partition numbers.
func sameNumbers(a, b image.Topic) bool {
	if a.NumPartitions() != b.NumPartitions() {
		return false
	}
	var replicas []kafka.NodeID
	for number := range a.Partitions() {
		there := false
		if replicas, there = b.AppendReplicas(replicas[:0], number); !there {
			return false
		}
	}
	return true
}

// replicas adds undo records that restore the replica lists that differ between a topic's old and new states.
func (u *undoing) replicas(before, after image.Topic) {
	var now []kafka.NodeID
	for number, p := range before.Partitions() {
		now, _ = after.AppendReplicas(now[:0], number)
		if slices.Equal(now, p.Replicas) {
			continue
		}
		m := new(record.PartitionChangeRecord)
		m.Reset()
		m.TopicID, m.PartitionID, m.Replicas, m.Isr = before.ID(), number, numbers(p.Replicas), numbers(p.Replicas)
		m.Directories = make([]kafka.UUID, len(p.Replicas)) // unassigned, but one is required per replica
		u.add(m)
	}
}

func numbers(ids []kafka.NodeID) []int32 {
	list := make([]int32, len(ids))
	for i, id := range ids {
		list[i] = int32(id)
	}
	return list
}

func (u *undoing) configs(changed iter.Seq[image.Config]) {
	for c := range changed {
		m := &record.ConfigRecord{ResourceType: c.Type, ResourceName: c.Name, Name: c.Key}
		if value, ok := u.base.Configs().Get(c.ConfigResource, c.Key); ok {
			m.Value = &value
		}
		u.add(m)
	}
}

// redo applies the records returned by undo to m, and returns the resulting image with the given provenance.
func redo(m *image.MetadataImage, frames [][]byte, at image.Provenance) (*image.MetadataImage, error) {
	d := delta.New(m)
	var decoder record.Decoder
	for _, frame := range frames {
		message, _, err := decoder.Decode(frame)
		if err != nil {
			return nil, err
		}
		if err := d.Replay(message); err != nil {
			return nil, err
		}
	}
	return d.Apply(at), nil
}
