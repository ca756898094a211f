package admin

import (
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/kafka"
)

// metadata handles Metadata v0-13 (KafkaApis.handleTopicMetadataRequest, KRaftMetadataCache):
//
//   - Broker addresses point to sidecars; see call.address. Like a broker, the sidecar reports an arbitrary live broker
//     as the controller, because the quorum leader may not be a broker. That broker's address also leads to a sidecar.
//   - In v0, an empty topic list means all topics. From v1, it means none, and null means all. From v12, a topic may be
//     requested by ID. A repeated name or ID is returned once.
//   - Topics are never auto-created, even if the request allows it.
//   - A broker omits partitions whose leader lacks the client's listener. That cannot happen here.
func (c *call) metadata(q *kmsg.MetadataRequest) kmsg.Response {
	r := reply[*kmsg.MetadataResponse](q)
	for b := range c.aliveBrokers() {
		host, port := c.address(b.ID)
		r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{
			NodeID: int32(b.ID), Host: host, Port: port, Rack: b.Rack,
		})
	}
	r.ClusterID = new(c.o.ClusterID())
	r.ControllerID = int32(c.controller())
	r.AuthorizedOperations = c.access.ClusterOperations(q.IncludeClusterAuthorizedOperations)
	m := topicMetadata{c: c, operations: q.IncludeTopicAuthorizedOperations, stale: !c.fresh.metadata}
	if q.Topics == nil || c.version == 0 && len(q.Topics) == 0 {
		return m.all(r)
	}
	seen := map[resource]bool{}
	for i := range q.Topics {
		t := &q.Topics[i]
		key := resource{id: t.TopicID}
		if !m.byID(t) {
			key = resource{name: *t.Topic}
		}
		if !seen[key] {
			seen[key] = true
			r.Topics = append(r.Topics, m.requested(t))
		}
	}
	return r
}

// aliveBrokers yields the unfenced brokers in ID order.
func (c *call) aliveBrokers() iter.Seq[*image.Broker] {
	return func(yield func(*image.Broker) bool) {
		for b := range c.view.Image.Cluster().Brokers() {
			if !b.Fenced && !yield(b) {
				return
			}
		}
	}
}

// controller returns the broker to which clients should send controller requests. That is the broker that the
// connection represents if it is alive, and otherwise any live broker. It returns kafka.NoNode if no broker is alive.
func (c *call) controller() kafka.NodeID {
	if b := c.registered(c.broker); b != nil && !b.Fenced {
		return c.broker
	}
	for b := range c.aliveBrokers() {
		return b.ID
	}
	return kafka.NoNode
}

// topicMetadata builds the topics of a Metadata response.
type topicMetadata struct {
	c          *call
	operations bool // the client requested authorized operations
	stale      bool
}

// all returns a response with every topic that the client may describe.
func (m *topicMetadata) all(r *kmsg.MetadataResponse) kmsg.Response {
	var visible []image.Topic
	partitions := 0
	for t := range m.c.view.Image.Topics().All() {
		if m.c.access.May(acl.OpDescribe, acl.Topic, t.Name()) {
			visible = append(visible, t)
			partitions += t.NumPartitions()
		}
	}
	s := streamedMetadata(r)
	s.count, s.bytes = len(visible), partitions*partitionBytes
	// Cache the response only if it is the same for every client.
	if topics := m.c.view.Image.Topics(); !m.operations && !m.stale && s.count == topics.NumTopics() &&
		m.c.Server.topics.use(s, topicsState{topics, m.c.view.Image.Cluster()},
			cacheKey{version: m.c.version}, m.c.o.Now()) {
		return s
	}
	s.elements = func(yield func(kmsg.Response) bool) {
		one := &kmsg.MetadataResponse{Version: m.c.version, Topics: make([]kmsg.MetadataResponseTopic, 1)}
		ids := nodeIDs{free: make([]int32, maxChunk)}
		for _, t := range visible {
			m.c.ids = ids // reuse the previous topic's memory
			one.Topics[0] = m.topic(t, one.Topics[0].Partitions[:0])
			if !yield(one) {
				return
			}
		}
	}
	return s
}

// partitionBytes is the approximate encoded size of a partition with three replicas.
const partitionBytes = 48

// streamedMetadata wraps a Metadata response so that its topics are encoded one at a time. It accounts for the fields
// that follow the topic list: the authorized operations in v8 to v10, an error code from v13, and tagged fields from
// v9.
func streamedMetadata(r *kmsg.MetadataResponse) *streamed {
	after := 0
	if r.Version >= 8 && r.Version <= 10 {
		after += 4
	}
	if r.Version >= 13 {
		after += 2
	}
	if r.Version >= 9 {
		after++
	}
	return stream(r, &kmsg.MetadataResponse{Version: r.Version}, after)
}

// byID reports whether an entry of a Metadata request selects its topic by ID, in which case its name is ignored.
func (m *topicMetadata) byID(q *kmsg.MetadataRequestTopic) bool {
	return q.Topic == nil || m.c.version >= 10 && q.TopicID != [16]byte{}
}

// requested returns the metadata of a topic that the request names.
func (m *topicMetadata) requested(q *kmsg.MetadataRequestTopic) kmsg.MetadataResponseTopic {
	topics := m.c.view.Image.Topics()
	if m.byID(q) {
		t, ok := topics.ByID(q.TopicID)
		switch {
		case !ok:
			return m.missing(nil, q.TopicID, codeUnknownTopicID)
		case !m.c.access.May(acl.OpDescribe, acl.Topic, t.Name()):
			return m.missing(nil, q.TopicID, codeTopicAuthorizationFailed)
		}
		return m.topic(t, nil)
	}
	if !m.c.access.May(acl.OpDescribe, acl.Topic, *q.Topic) {
		return m.missing(q.Topic, [16]byte{}, codeTopicAuthorizationFailed)
	}
	t, found := topics.ByName(*q.Topic)
	switch {
	case found:
		return m.topic(t, nil)
	case !validTopic(*q.Topic):
		return m.missing(q.Topic, [16]byte{}, codeInvalidTopic)
	}
	return m.missing(q.Topic, [16]byte{}, codeUnknownTopicOrPartition)
}

func (m *topicMetadata) missing(name *string, id [16]byte, code int16) kmsg.MetadataResponseTopic {
	r := kmsg.MetadataResponseTopic{ErrorCode: code, Topic: name, TopicID: id, AuthorizedOperations: acl.NotRequested}
	r.IsInternal = name != nil && code != codeTopicAuthorizationFailed && internalTopic(*name)
	return r
}

// topic returns the Metadata response entry for topic t. It reuses the memory of room for the entry's partitions.
func (m *topicMetadata) topic(t image.Topic, room []kmsg.MetadataResponseTopicPartition) kmsg.MetadataResponseTopic {
	name := t.Name()
	r := kmsg.MetadataResponseTopic{
		Topic: &name, TopicID: t.ID(), IsInternal: internalTopic(name),
		AuthorizedOperations: m.c.access.Operations(m.operations, acl.Topic, name),
	}
	if m.stale {
		r.ErrorCode = codeLeaderNotAvailable
		return r
	}
	r.Partitions = slices.Grow(room, t.NumPartitions())
	for number, p := range t.Partitions() {
		r.Partitions = append(r.Partitions, m.c.partitionMetadata(number, p))
	}
	return r
}

func (c *call) partitionMetadata(number int32, p *image.Partition) kmsg.MetadataResponseTopicPartition {
	r := kmsg.MetadataResponseTopicPartition{
		Partition: number, Leader: int32(p.Leader), LeaderEpoch: int32(p.LeaderEpoch),
		OfflineReplicas: c.offlineReplicas(p),
	}
	// Only v0 treats replicas on brokers that are down as an error.
	if c.version == 0 {
		r.Replicas, r.ISR = c.alive(p.Replicas), c.alive(p.Isr)
	} else {
		r.Replicas, r.ISR = c.ids.of(p.Replicas), c.ids.of(p.Isr)
	}
	switch {
	case c.registered(p.Leader) == nil:
		r.ErrorCode, r.Leader = codeLeaderNotAvailable, int32(kafka.NoNode)
	case len(r.Replicas) < len(p.Replicas), len(r.ISR) < len(p.Isr):
		r.ErrorCode = codeReplicaNotAvailable
	}
	return r
}
