package offsetslog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/kafka"
)

const (
	// metadataInterval is how often metadata is refreshed when there is no sign of a change.
	metadataInterval = 30 * time.Second
	// minMetadataInterval is the minimum time between Metadata requests.
	minMetadataInterval = time.Second
	// topicInterval is how often metadata is refreshed while the topic does not exist. Kafka creates it for the
	// cluster's first group.
	topicInterval = 5 * time.Second
	// topicGone is the number of consecutive responses that must lack the topic before it counts as deleted. A broker
	// that has just started knows no topics.
	topicGone = 3
)

// metadata holds the schedule and results of Metadata requests.
type metadata struct {
	pending  bool
	sent     time.Time
	due      time.Time
	failures int
	missing  int // consecutive responses without the topic
	// leaderless counts consecutive responses with leaderless partitions.
	leaderless int

	topic      kafka.TopicID
	count      int32 // of the topic's partitions
	assignment Assignment
	notified   bool
}

// refreshSoon schedules the next Metadata request as early as allowed.
func (m *metadata) refreshSoon() { m.due = earlier(m.due, m.sent.Add(minMetadataInterval)) }

// sendMetadata sends a Metadata request if one is due, and returns the time at which to check again.
func (k *Kafka) sendMetadata(ctx context.Context, now time.Time) time.Time {
	m := &k.metadata
	if m.pending {
		return now.Add(time.Hour)
	}
	if m.due.After(now) {
		return m.due
	}
	m.pending, m.sent, m.due = true, now, now.Add(metadataInterval)
	// Disable auto-creation, or the broker would create a missing topic.
	req := kmsg.NewPtrMetadataRequest()
	topic, name := kmsg.NewMetadataRequestTopic(), kafka.OffsetsTopic
	topic.Topic = &name
	req.Topics = append(req.Topics, topic)
	req.AllowAutoTopicCreation = false
	k.goRequest(ctx, responseTimeout, func(ctx context.Context) func() error {
		resp, err := req.RequestWith(ctx, k.config.Metadata)
		return func() error {
			m.pending = false
			return k.handleMetadata(resp, err)
		}
	})
	return now.Add(time.Hour)
}

// errWrongCluster means that the brokers belong to another cluster.
var errWrongCluster = errors.New("the brokers belong to a different cluster")

// handleMetadata handles the result of a Metadata request.
func (k *Kafka) handleMetadata(resp *kmsg.MetadataResponse, err error) error {
	m := &k.metadata
	topic, err := k.offsetsTopic(resp, err)
	switch {
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		m.failures = 0
		return k.noTopic()
	case err != nil:
		m.failures++
		m.due = m.sent.Add(max(minMetadataInterval, backoff(m.failures, k.config.Jitter)))
		problem := problemOf(kafka.NoNode, err)
		if problem.Kind == WrongCluster {
			if err := k.clearLeaders(*problem); err != nil {
				return err
			}
		}
		return k.assign(problem)
	}
	m.failures, m.missing = 0, 0
	if err := k.assignPartitions(topic); err != nil {
		return err
	}
	return k.assign(nil)
}

// clearLeaders stops fetching from every partition leader. It is called when the leaders' addresses turn out to belong
// to another cluster.
func (k *Kafka) clearLeaders(problem Problem) error {
	for _, p := range k.partitions {
		own := problem
		p.leader, p.at.Leader = kafka.NoNode, kafka.NoNode
		p.at.Problem = own.after(p.at.Problem)
		if err := k.report(&p.partition); err != nil {
			return err
		}
	}
	return nil
}

// offsetsTopic validates a Metadata response and returns its entry for __consumer_offsets.
func (k *Kafka) offsetsTopic(resp *kmsg.MetadataResponse, err error) (*kmsg.MetadataResponseTopic, error) {
	if err != nil {
		return nil, err
	}
	if want := k.config.ClusterID; want != "" && (resp.ClusterID == nil || *resp.ClusterID != want) {
		has := "none"
		if resp.ClusterID != nil {
			has = *resp.ClusterID
		}
		return nil, fmt.Errorf("%w: found %s, expected %s", errWrongCluster, has, want)
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return nil, err
	}
	for i := range resp.Topics {
		if t := &resp.Topics[i]; t.Topic != nil && *t.Topic == kafka.OffsetsTopic {
			return t, kerr.ErrorForCode(t.ErrorCode)
		}
	}
	return nil, errNoAnswer
}

// noTopic handles a missing __consumer_offsets topic, which is normal in a cluster that has never had a group.
func (k *Kafka) noTopic() error {
	m := &k.metadata
	m.missing++
	m.due = m.sent.Add(topicInterval)
	if len(k.partitions) > 0 && m.missing < topicGone {
		return nil
	}
	for id := range k.partitions {
		if err := k.stop(id); err != nil {
			return err
		}
	}
	m.topic = kafka.TopicID{}
	m.assignment.Known = true
	return k.assign(nil)
}

func (k *Kafka) stop(id int32) error {
	delete(k.partitions, id)
	return k.sink.Stop(id)
}

// assignPartitions updates the followed partitions and their leaders from the topic's metadata.
func (k *Kafka) assignPartitions(topic *kmsg.MetadataResponseTopic) error {
	m := &k.metadata
	if id := kafka.TopicID(topic.TopicID); m.topic != id {
		// The topic was deleted and re-created, so its offsets restart at 0.
		m.topic = id
		for _, p := range k.partitions {
			p.topic, p.leaderEpoch = id, kafka.UnknownEpoch
			p.startOver(Recreated)
		}
	}
	m.assignment.Known, m.count = true, int32(len(topic.Partitions))
	wanted := make(map[int32]bool, len(topic.Partitions))
	leaderless := false
	for i := range topic.Partitions {
		tp := &topic.Partitions[i]
		if k.config.Follow != nil && !k.config.Follow(tp.Partition, nodes(tp.Replicas)) {
			continue
		}
		wanted[tp.Partition] = true
		leaderless = leaderless || tp.Leader < 0
		if err := k.updateLeader(tp); err != nil {
			return err
		}
	}
	for id := range k.partitions {
		if !wanted[id] {
			if err := k.stop(id); err != nil {
				return err
			}
		}
	}
	m.retryLeaderless(leaderless, k.config.Jitter)
	k.pruneBrokers()
	return nil
}

// retryLeaderless schedules an earlier metadata refresh, with backoff, if leaderless is true, meaning that a partition
// being read has no leader.
func (m *metadata) retryLeaderless(leaderless bool, jitter func() float64) {
	if !leaderless {
		m.leaderless = 0
		return
	}
	m.leaderless++
	m.due = earlier(m.due, m.sent.Add(max(minMetadataInterval, backoff(m.leaderless, jitter))))
}

func nodes(ids []int32) []kafka.NodeID {
	out := make([]kafka.NodeID, len(ids))
	for i, id := range ids {
		out[i] = kafka.NodeID(id)
	}
	return out
}

// updateLeader applies the leader from a Metadata response, and starts following the partition if it is new.
func (k *Kafka) updateLeader(tp *kmsg.MetadataResponseTopicPartition) error {
	p := k.partitions[tp.Partition]
	if p == nil {
		p = &kafkaPartition{
			partition: *k.follow(tp.Partition, k.metadata.topic),
			leader:    kafka.NoNode, leaderEpoch: kafka.UnknownEpoch, maxBytes: k.budget.most(partitionBytes),
		}
		k.partitions[tp.Partition] = p
	}
	leader, epoch := kafka.NodeID(tp.Leader), kafka.Epoch(tp.LeaderEpoch)
	switch {
	case epoch >= 0 && epoch < p.leaderEpoch: // the responding broker may have stale metadata
		k.metadata.refreshSoon()
		return nil
	case leader < 0:
		p.leader, p.at.Leader = kafka.NoNode, kafka.NoNode
		return k.reportLeaderless(p)
	case leader == p.leader && epoch == p.leaderEpoch:
		return nil
	}
	p.leader, p.leaderEpoch = leader, epoch
	p.at.Leader, p.at.LeaderEpoch = leader, epoch
	if !p.startDue {
		p.notBefore = time.Time{} // the backoff does not apply to a new leader
	}
	if k.brokers[leader] == nil {
		k.brokers[leader] = &broker{id: leader}
	}
	return k.report(&p.partition)
}

func (k *Kafka) reportLeaderless(p *kafkaPartition) error {
	problem := &Problem{Kind: NoLeader, Node: kafka.NoNode, Err: errLeaderless, Advice: "bring one of the " +
		"partition's replicas back online; see kafka-topics --describe"}
	p.at.Problem = problem.after(p.at.Problem)
	return k.report(&p.partition)
}

var errLeaderless = errors.New("the partition has no leader")

// pruneBrokers removes idle brokers that do not lead any partition that the source reads.
func (k *Kafka) pruneBrokers() {
	leaders := make(map[kafka.NodeID]bool)
	for _, p := range k.partitions {
		leaders[p.leader] = true
	}
	maps.DeleteFunc(k.brokers, func(id kafka.NodeID, b *broker) bool { return !leaders[id] && !b.pending })
}

// assign notifies the sink if the set of followed partitions has changed or there is a problem to report or clear.
func (k *Kafka) assign(problem *Problem) error {
	a := &k.metadata.assignment
	if problem != nil {
		problem = problem.after(a.Problem)
	}
	ids := slices.Sorted(maps.Keys(k.partitions))
	if k.metadata.notified && problem == nil && a.Problem == nil && slices.Equal(ids, a.Partitions) {
		return nil
	}
	a.Partitions, a.Problem = ids, problem
	k.metadata.notified = true
	return k.sink.Assigned(*a)
}
