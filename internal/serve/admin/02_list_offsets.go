package admin

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/kafka"
)

// These are the sentinel timestamps with which a ListOffsets request selects a special offset.
const (
	latestTimestamp   = -1
	earliestTimestamp = -2
)

// firstVersion maps each sentinel timestamp to the first request version that supports it
// (ReplicaManager.timestampMinSupportedVersion).
var firstVersion = map[int64]int16{latestTimestamp: 1, earliestTimestamp: 1, -3: 7, -4: 8, -5: 9, -6: 11}

// These are the isolation levels of a ListOffsets request.
const (
	readUncommitted = 0
	readCommitted   = 1
)

// lookup pairs one partition of a ListOffsets request with its slot in the response.
type lookup struct {
	lag.Partition
	request  *kmsg.ListOffsetsRequestTopicPartition
	response *kmsg.ListOffsetsResponseTopicPartition
	twice    bool // the request names the partition more than once
	// leader and epoch come from the metadata image.
	leader kafka.NodeID
	epoch  int32
}

// searches reports whether the broker may have to read its log to serve this ListOffsets lookup.
func (l *lookup) searches() bool {
	return l.request.Timestamp != latestTimestamp && l.request.Timestamp != earliestTimestamp
}

// listOffsets handles ListOffsets v1-11 (KafkaApis.handleListOffsetRequest, ReplicaManager.fetchOffset):
//
//   - Neither the metadata log nor __consumer_offsets holds these offsets. Authorized lookups are forwarded to the
//     broker that the connection represents, or otherwise to the partition leader; see relay.
//   - Responses are not cached. A cached offset could be older than the committed offset that the client has just
//     fetched, which would make the lag negative.
//   - Clients recognize OFFSET_NOT_AVAILABLE only from v5 (KIP-207).
func (c *call) listOffsets(q *kmsg.ListOffsetsRequest) *kmsg.ListOffsetsResponse {
	r := reply[*kmsg.ListOffsetsResponse](q)
	all := c.lookups(q, r)
	ctx, cancel := context.WithTimeout(c.ctx, relayWait)
	defer cancel()
	var wg sync.WaitGroup
	var panics fault.Relay
	for id, some := range c.byBroker(q, all) {
		wg.Go(func() {
			defer panics.Recover()
			c.relay(id).answer(ctx, q, some)
		})
	}
	wg.Wait()
	panics.Repanic()
	for _, l := range all {
		if l.response.ErrorCode == codeOffsetNotAvailable && c.version < 5 {
			l.response.ErrorCode = codeLeaderNotAvailable
		}
	}
	return r
}

// lookups adds an entry to response r for each distinct partition in request q, and returns the lookups that must fill
// in those entries. A topic that the client may not describe gets no lookups. Instead, its partitions are echoed
// exactly as requested, each with an authorization error.
func (c *call) lookups(q *kmsg.ListOffsetsRequest, r *kmsg.ListOffsetsResponse) (all []*lookup) {
	named := make(map[lag.Partition]*lookup)
	for _, t := range q.Topics {
		allowed := c.access.May(acl.OpDescribe, acl.Topic, t.Topic)
		answers := make([]kmsg.ListOffsetsResponseTopicPartition, 0, len(t.Partitions)) // never reallocated, so pointers stay valid
		for i, p := range t.Partitions {
			id := lag.Partition{Topic: t.Topic, Number: p.Partition}
			if first := named[id]; first != nil {
				first.twice = true
				continue
			}
			answers = append(answers, kmsg.ListOffsetsResponseTopicPartition{
				Partition: p.Partition, ErrorCode: codeTopicAuthorizationFailed, Timestamp: -1, Offset: -1, LeaderEpoch: -1,
			})
			if allowed {
				named[id] = &lookup{Partition: id, request: &t.Partitions[i], response: &answers[len(answers)-1]}
				all = append(all, named[id])
			}
		}
		if len(answers) > 0 || !allowed {
			r.Topics = append(r.Topics, kmsg.ListOffsetsResponseTopic{Topic: t.Topic, Partitions: answers})
		}
	}
	return all
}

// byBroker sets an error on each ListOffsets lookup that a broker would reject, and groups the remaining lookups by the
// broker that they must be forwarded to.
func (c *call) byBroker(q *kmsg.ListOffsetsRequest, all []*lookup) map[kafka.NodeID][]*lookup {
	brokers := make(map[kafka.NodeID][]*lookup)
	for _, l := range all {
		if l.response.ErrorCode = c.checkLookup(q, l); l.response.ErrorCode != codeNone {
			continue
		}
		id := c.broker
		if id == kafka.NoNode {
			id = l.leader
		}
		l.response.ErrorCode = codeNotLeaderOrFollower // until a broker responds
		if c.registered(id) != nil {
			brokers[id] = append(brokers[id], l)
		}
	}
	return brokers
}

// checkLookup validates a ListOffsets lookup, applying the checks in the same order as a broker, and resolves the
// partition's leader. It returns a Kafka error code.
func (c *call) checkLookup(q *kmsg.ListOffsetsRequest, l *lookup) (code int16) {
	var p image.Partition
	t, exists := c.view.Image.Topics().ByName(l.Topic)
	switch from, known := firstVersion[l.request.Timestamp]; {
	case q.IsolationLevel != readUncommitted && q.IsolationLevel != readCommitted:
		return codeUnknownServerError
	case l.twice:
		return codeInvalidRequest
	case l.request.Timestamp < 0 && (!known || c.version < from):
		return codeUnsupportedVersion
	case !c.fresh.metadata:
		return codeLeaderNotAvailable
	case !exists || !t.Partition(l.Number, &p):
		return codeUnknownTopicOrPartition
	}
	l.leader, l.epoch = p.Leader, int32(p.LeaderEpoch)
	return codeNone
}
