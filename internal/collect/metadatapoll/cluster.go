package metadatapoll

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// cluster is the state of a cluster according to one poll.
type cluster struct {
	// replaces is set if the state cannot be described as changes to the previous image.
	replaces bool
	// mayDisableCreation is set if a Metadata request can name a topic without creating it, which needs version 4.
	mayDisableCreation bool
	brokers            map[kafka.NodeID]*record.RegisterBrokerRecord
	topics             []topic // sorted by name
	// features holds the finalized feature levels, or nil if this poll did not fetch them.
	features map[string]int16
	// configs holds the complete settings of the resources that this poll described.
	configs map[image.ConfigResource]map[string]string
}

type topic struct {
	id         kafka.TopicID
	name       string
	partitions []record.PartitionRecord // indexed by partition number
}

// newCluster converts a Metadata response. Whatever the response reports as temporarily unknown is taken from base.
func newCluster(resp *kmsg.MetadataResponse, base *image.MetadataImage) *cluster {
	c := &cluster{
		mayDisableCreation: resp.Version >= 4,
		brokers:            make(map[kafka.NodeID]*record.RegisterBrokerRecord),
		configs:            make(map[image.ConfigResource]map[string]string),
	}
	for _, b := range resp.Brokers {
		c.brokers[kafka.NodeID(b.NodeID)] = newBroker(b.NodeID, b.Host, b.Port, b.Rack)
	}
	names, ids := make(map[string]bool), make(map[kafka.TopicID]bool)
	for i := range resp.Topics {
		if t, ok := newTopic(&resp.Topics[i], base); ok && !names[t.name] && !ids[t.id] {
			names[t.name], ids[t.id] = true, true
			c.topics = append(c.topics, t)
		}
	}
	sorting.Func(c.topics, func(a, b topic) int { return cmp.Compare(a.name, b.name) })
	return c
}

func newBroker(id int32, host string, port int32, rack *string) *record.RegisterBrokerRecord {
	return &record.RegisterBrokerRecord{
		BrokerID: id, BrokerEpoch: -1, Rack: rack,
		EndPoints: []record.BrokerEndpoint{{Host: host, Port: uint16(port), SecurityProtocol: -1}},
	}
}

// newTopic converts one topic of a Metadata response. It returns false if the topic is not known to exist.
func newTopic(from *kmsg.MetadataResponseTopic, base *image.MetadataImage) (t topic, ok bool) {
	if from.Topic == nil || *from.Topic == "" {
		return t, false
	}
	t = topic{id: from.TopicID, name: *from.Topic, partitions: make([]record.PartitionRecord, len(from.Partitions))}
	if t.id.IsZero() { // the image is keyed by topic ID, which Metadata has only from v10
		sum := sha256.Sum256([]byte(t.name))
		copy(t.id[8:], sum[:])
	}
	complete := from.ErrorCode == 0 && len(from.Partitions) > 0
	seen := make([]bool, len(from.Partitions))
	for _, p := range from.Partitions {
		// A leader without the client's listener is reported as no leader, although the partition is online.
		if p.Partition < 0 || int(p.Partition) >= len(seen) || seen[p.Partition] || p.ErrorCode == kerr.ListenerNotFound.Code {
			complete = false
			break
		}
		seen[p.Partition] = true
		t.partitions[p.Partition] = record.PartitionRecord{
			PartitionID: p.Partition, TopicID: t.id, Replicas: p.Replicas, Isr: p.ISR,
			Leader: max(p.Leader, int32(kafka.NoNode)), LeaderEpoch: p.LeaderEpoch,
		}
	}
	if complete {
		return t, true
	}
	old, known := base.Topics().ByName(t.name)
	if !known {
		return t, false
	}
	t.id, t.partitions = old.ID(), nil
	for number, p := range old.Partitions() {
		t.partitions = append(t.partitions, record.PartitionRecord{
			PartitionID: number, TopicID: t.id, Replicas: numbers(p.Replicas), Isr: numbers(p.Isr),
			Leader: int32(p.Leader), LeaderEpoch: int32(p.LeaderEpoch),
		})
	}
	return t, true
}

func numbers(ids []kafka.NodeID) (list []int32) {
	for _, id := range ids {
		list = append(list, int32(id))
	}
	return list
}

func (c *cluster) topic(name string) *topic {
	i, found := slices.BinarySearchFunc(c.topics, name, func(t topic, name string) int { return cmp.Compare(t.name, name) })
	if !found {
		return nil
	}
	return &c.topics[i]
}

// partition returns a partition, or nil if the cluster does not have it.
func (c *cluster) partition(name string, number int32) *record.PartitionRecord {
	if t := c.topic(name); t != nil && number >= 0 && int(number) < len(t.partitions) {
		return &t.partitions[number]
	}
	return nil
}

// coordinator returns a group's coordinator, or kafka.NoNode if it is not known.
func (c *cluster) coordinator(group string) kafka.NodeID {
	t := c.topic(kafka.OffsetsTopic)
	if t == nil || len(t.partitions) == 0 {
		return kafka.NoNode
	}
	return kafka.NodeID(t.partitions[groups.PartitionFor(group, int32(len(t.partitions)))].Leader)
}

// isOlderThan reports whether c lacks a change that m has, since leader epochs and partition counts never decrease. If
// distrust is set, a missing topic counts too: a broker that has just started may not know all topics yet.
func (c *cluster) isOlderThan(m *image.MetadataImage, distrust bool) bool {
	for old := range m.Topics().All() {
		t := c.topic(old.Name())
		if t == nil || t.id != old.ID() {
			if distrust {
				return true
			}
			continue
		}
		for number, p := range old.Partitions() {
			if int(number) >= len(t.partitions) || kafka.Epoch(t.partitions[number].LeaderEpoch) < p.LeaderEpoch {
				return true
			}
		}
	}
	return false
}

// addAbsentBrokers adds the brokers that have replicas but are not listed, as fenced. They keep their last known rack,
// because their replicas still count toward topic hashes. If all is set, it also keeps brokers without replicas.
func (c *cluster) addAbsentBrokers(base *image.MetadataImage, all bool) {
	add := func(id int32) {
		if c.brokers[kafka.NodeID(id)] != nil || id < 0 {
			return
		}
		b := &record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: -1}
		if old, ok := base.Cluster().Broker(kafka.NodeID(id)); ok && len(old.EndPoints) > 0 {
			b = newBroker(id, old.EndPoints[0].Host, int32(old.EndPoints[0].Port), old.Rack)
		}
		b.Fenced, c.brokers[kafka.NodeID(id)] = true, b
	}
	for i := range c.topics {
		for j := range c.topics[i].partitions {
			for _, id := range c.topics[i].partitions[j].Replicas {
				add(id)
			}
		}
	}
	for b := range base.Cluster().Brokers() {
		if all {
			add(int32(b.ID))
		}
		// A broker that was only known as a replica has not moved to the rack that it turns out to be in.
		if now := c.brokers[b.ID]; now != nil && len(b.EndPoints) == 0 && now.Rack != nil {
			c.replaces = true
		}
	}
}
