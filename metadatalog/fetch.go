package metadatalog

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// maxWaitMillis is how long the leader may delay a response when there are no new records. Kafka's own observers
	// use the same value.
	maxWaitMillis = 500
	// minFetchBytes is the initial fetch size. A leader returns at least one whole batch even if that is larger. If it
	// does not, the fetch size doubles, up to maxFetchBytes.
	minFetchBytes = 2 << 20
	maxFetchBytes = 16 << 20
	// minFetchVersion is the Fetch version of Kafka 3.3, and the first that identifies a topic by its ID. The highest
	// version is 18 (Kafka 4.1), in which a follower sends its high watermark (KIP-1166).
	minFetchVersion = 13
	// endpointsVersion is the lowest Fetch version in which a controller returns the leader's address (Kafka 3.9,
	// KIP-853).
	endpointsVersion = 17
)

// fetch requests the records that follow the last fetched batch from the target controller.
//
// The cases follow the order of KafkaRaftClient.handleFetchResponse: leadership first, then divergence, then records. A
// response from a non-leader says nothing about the log.
func (q *Quorum) fetch(ctx context.Context, c *controller, target endpoint) (outcome, error) {
	from, discovery := q.tail.end(), q.view.epoch == 0
	if discovery {
		// Epoch 0 is the only epoch that cannot be ahead of the controller's. The response is an error that identifies
		// the leader.
		from = Position{}
	}
	verifies := !discovery && q.last.needsVerify && q.last.time != 0 && from.Offset > 0
	if verifies {
		from.Offset--
	}
	req := q.fetchRequest(from)
	if c.hasFailed {
		req.MaxBytes = backpressure.ProbeBytes
	}
	response, err := c.request(ctx, req)
	if err != nil {
		return q.failed(target, err), nil
	}
	resp := response.(*kmsg.FetchResponse)
	if resp.Version < minFetchVersion {
		return q.problem(target, NotController, fmt.Errorf("the node only supports Fetch up to version %d",
			resp.Version),
			"kraftside requires Kafka 3.3 or later"), nil
	}
	p, err := fetchedPartition(resp)
	if err != nil {
		return q.failed(target, err), nil
	}
	foundLeader := q.learn(p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch, resp.Brokers)
	switch {
	case p.ErrorCode != 0 && resp.Version < endpointsVersion && q.view.search(target):
		return q.newLeader(), nil
	case p.ErrorCode != 0:
		return q.handleErrorCode(target, p.ErrorCode, foundLeader, p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch)
	case foundLeader && q.view.leaderAt != target.address:
		return q.newLeader(), nil
	case discovery && q.tail.end() != from:
		// The discovery request unexpectedly returned the start of the log, so the responder is the leader.
		q.view.leaderResponded(target)
		return q.newLeader(), nil
	case p.DivergingEpoch.EndOffset >= 0:
		return q.diverging(target, Position{
			Offset: kafka.Offset(p.DivergingEpoch.EndOffset), Epoch: kafka.Epoch(p.DivergingEpoch.Epoch),
		})
	case verifies:
		return q.verify(target, p)
	case p.SnapshotID.EndOffset >= 0:
		q.tail.raise(kafka.Offset(p.HighWatermark)) // the snapshot may end far below the high watermark
		return q.startDownload(target, SnapshotID{
			EndOffset: kafka.Offset(p.SnapshotID.EndOffset), Epoch: kafka.Epoch(p.SnapshotID.Epoch),
		})
	}
	return q.handleRecords(target, p)
}

func (q *Quorum) fetchRequest(from Position) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.ClusterID = q.clusterID()
	req.MaxWaitMillis = maxWaitMillis
	req.MaxBytes = q.fetchBytes
	topic := kmsg.NewFetchRequestTopic()
	topic.TopicID = kafka.MetadataTopicID
	p := kmsg.NewFetchRequestTopicPartition()
	p.CurrentLeaderEpoch = int32(q.view.epoch)
	p.FetchOffset = int64(from.Offset)
	p.LastFetchedEpoch = int32(from.Epoch)
	p.PartitionMaxBytes = q.fetchBytes
	// The leader responds immediately if its high watermark is above this value, so omitting it would cause a busy loop
	// at the end of the log.
	p.HighWatermark = int64(q.tail.highWatermark)
	topic.Partitions = append(topic.Partitions, p)
	req.Topics = append(req.Topics, topic)
	return req
}

// fetchedPartition returns the single partition in a Fetch response.
func fetchedPartition(resp *kmsg.FetchResponse) (*kmsg.FetchResponseTopicPartition, error) {
	if err := refusal.ForCode(resp.ErrorCode); err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || resp.Topics[0].TopicID != kafka.MetadataTopicID || len(resp.Topics[0].Partitions) != 1 {
		return nil, errEmptyResponse
	}
	return &resp.Topics[0].Partitions[0], nil
}

// learn records the quorum leader and epoch that a response identifies. It reports whether the response revealed a new
// leader address.
func (q *Quorum) learn(id, epoch int32, endpoints []kmsg.FetchResponseBroker) bool {
	address := ""
	for _, e := range endpoints {
		if e.NodeID == id {
			address = hostPort(e.Host, e.Port)
		}
	}
	return q.view.learn(nodeID(id), kafka.Epoch(epoch), address)
}

// handleRecords adds the records in a Fetch response to the tail, and delivers the committed records to the sink.
func (q *Quorum) handleRecords(target endpoint, p *kmsg.FetchResponseTopicPartition) (outcome, error) {
	more, err := q.add(p.RecordBatches)
	// Batches before a corrupt one are valid, so deliver them before checking err.
	q.tail.raise(kafka.Offset(p.HighWatermark))
	if err := q.deliver(); err != nil {
		return stuck, err
	}
	switch {
	case errors.Is(err, recordbatch.ErrPartial):
		q.fetchBytes = min(2*q.fetchBytes, maxFetchBytes)
		q.problem(target, BadAnswer, err, "the response contains no complete batch; retrying with a larger fetch size")
		return stuck, nil
	case err != nil:
		q.problem(target, Corrupt, err,
			"kraftside cannot apply later records; check this controller's metadata log (kafka-dump-log) and the network")
		return stuck, nil
	case more || len(p.RecordBatches) > 0 && q.tail.behind():
		return fetchMore, nil
	}
	return caughtUp, nil
}

// add appends the batches in b to the tail. It reports whether b ends with a partial batch, which means that more data
// is available. It is an error if the first batch is partial.
func (q *Quorum) add(b []byte) (more bool, err error) {
	size := len(b)
	for len(b) > 0 {
		batch, rest, err := recordbatch.Split(b)
		if errors.Is(err, recordbatch.ErrPartial) && len(b) < size {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		room, err := q.tail.add(batch)
		if err != nil || !room {
			return false, err
		}
		q.last.time = batch.MaxTimestamp
		b = rest
	}
	return false, nil
}

// deliver passes the committed batches to the sink.
func (q *Quorum) deliver() error {
	for b := q.tail.committed(); b != nil; b = q.tail.committed() {
		if err := q.sink.Append(b); err != nil {
			return err
		}
		q.tail.deliver()
	}
	return nil
}

// diverging handles a Fetch response that reports where the fetched log diverges from the leader's log.
func (q *Quorum) diverging(target endpoint, at Position) (outcome, error) {
	if err := q.tail.truncate(at); err != nil {
		return q.reset(target, err)
	}
	q.last.time = 0
	return redirected, nil
}
