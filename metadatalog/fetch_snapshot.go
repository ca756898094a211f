package metadatalog

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// startDownload handles a Fetch response that redirects to a snapshot.
func (q *Quorum) startDownload(target endpoint, id SnapshotID) (outcome, error) {
	if id.Bootstrap() { // not committed state; see SnapshotID.Bootstrap
		return q.failed(target, fmt.Errorf("%w: the controller redirected the fetch to the bootstrap snapshot", errEmptyResponse)), nil
	}
	q.view.leaderResponded(target)
	if d := q.download; d != nil && d.id == id && d.node == q.view.leader {
		return redirected, nil
	}
	q.closeDownload()
	d := openDownload(q.config.Dir, id, q.view.leader)
	if id == q.downloaded.id && d.node != q.downloaded.node {
		q.reread() // same snapshot ID from a different node, so start over
	}
	q.download, q.downloaded = d, download{id: id, node: d.node}
	if d.complete() { // the previous process exited after downloading but before loading
		return q.loadDownload(target)
	}
	return redirected, nil
}

// fetchSnapshot requests the next piece of the snapshot from the leader.
func (q *Quorum) fetchSnapshot(ctx context.Context, c *controller, target endpoint) (outcome, error) {
	response, err := c.request(ctx, q.fetchSnapshotRequest())
	if err != nil {
		q.closeDownload() // keep the partial file; the next Fetch decides whether to resume
		return q.failed(target, err), nil
	}
	resp := response.(*kmsg.FetchSnapshotResponse)
	p, err := snapshotPartition(resp)
	if err != nil {
		return q.snapshotLost(target, err), nil
	}
	if q.learn(p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch, snapshotEndpoints(resp)) {
		q.closeDownload()
		return q.newLeader(), nil
	}
	if err := refusal.ForCode(p.ErrorCode); err != nil {
		return q.snapshotLost(target, err), nil
	}
	if err := q.download.write(p.Position, p.Size, p.Bytes); err != nil {
		return q.snapshotLost(target, err), nil
	}
	q.lostAt = -1
	if q.download.complete() {
		return q.loadDownload(target)
	}
	return fetchMore, nil
}

func (q *Quorum) fetchSnapshotRequest() *kmsg.FetchSnapshotRequest {
	req := kmsg.NewPtrFetchSnapshotRequest()
	req.ClusterID = q.clusterID()
	req.ReplicaID = -1
	req.MaxBytes = minFetchBytes
	topic := kmsg.NewFetchSnapshotRequestTopic()
	topic.Topic = kafka.MetadataTopic
	p := kmsg.NewFetchSnapshotRequestTopicPartition()
	p.CurrentLeaderEpoch = int32(q.view.epoch)
	p.SnapshotID.EndOffset = int64(q.download.id.EndOffset)
	p.SnapshotID.Epoch = int32(q.download.id.Epoch)
	p.Position = q.download.position
	topic.Partitions = append(topic.Partitions, p)
	req.Topics = append(req.Topics, topic)
	return req
}

func snapshotPartition(resp *kmsg.FetchSnapshotResponse) (*kmsg.FetchSnapshotResponseTopicPartition, error) {
	if err := refusal.ForCode(resp.ErrorCode); err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, errEmptyResponse
	}
	return &resp.Topics[0].Partitions[0], nil
}

// snapshotEndpoints converts the endpoints of a FetchSnapshot response to their Fetch representation.
func snapshotEndpoints(resp *kmsg.FetchSnapshotResponse) (brokers []kmsg.FetchResponseBroker) {
	for _, e := range resp.NodeEndpoints {
		brokers = append(brokers, kmsg.FetchResponseBroker{NodeID: e.NodeID, Host: e.Host, Port: int32(e.Port)})
	}
	return brokers
}

// snapshotLost abandons a failed snapshot download, so that the next Fetch discovers the current snapshot. Kafka 4.4
// returns UNKNOWN_SERVER_ERROR for any problem with a FetchSnapshot request, so the error code does not show whether
// the download can be resumed. The partial file is therefore kept unless the snapshot changed or the file did not grow
// between two failures.
func (q *Quorum) snapshotLost(target endpoint, err error) outcome {
	d := q.download
	kind, advice := classify(err)
	if kind == BadAnswer || kind == Unreachable {
		kind, advice = SnapshotFailed,
			"a newer snapshot may have replaced this one; if this persists, check the controller's log"
	}
	q.problem(target, kind, fmt.Errorf("snapshot %s at byte %d: %w", d.id, d.position, err), advice)
	if errors.Is(err, errSnapshotChanged) || q.lostAt == d.position {
		q.dropDownload()
	} else {
		q.lostAt = d.position
		q.closeDownload()
	}
	return stuck
}

// loadDownload verifies the whole snapshot and then passes it to the sink.
func (q *Quorum) loadDownload(target endpoint) (outcome, error) {
	d := q.download
	defer q.dropDownload()
	file, err := d.rewind()
	if err == nil {
		err = verifySnapshot(d.id, file)
	}
	if err == nil {
		file, err = d.rewind()
	}
	if err != nil {
		q.problem(target, SnapshotFailed, err, "kraftside will download the snapshot again; if this persists, "+
			"check the file on this controller (kafka-dump-log)")
		return stuck, nil
	}
	if d.id.EndOffset < q.tail.delivered.Offset {
		// A leader sends a snapshot only to followers that are behind it. If the snapshot ends before our position, we
		// have applied records that this quorum does not have.
		reason := fmt.Errorf("%w: the leader's log starts with a snapshot that ends at offset %d, "+
			"but kraftside has already applied %v",
			errDiverged, d.id.EndOffset, q.tail.delivered)
		q.tail.restart(Position{})
		q.last.time = 0
		if err := q.sink.Reset(reason); err != nil {
			return stuck, err
		}
	}
	return fetchMore, q.load(d.id, file)
}

func (q *Quorum) load(id SnapshotID, file io.Reader) error {
	s, err := NewSnapshotReader(id, file)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := q.sink.LoadSnapshot(s); err != nil {
		return err
	}
	hw := q.tail.highWatermark
	q.tail.restart(id.Position())
	q.last.time = 0
	// A snapshot contains only committed records.
	q.tail.raise(max(hw, id.EndOffset))
	return nil
}

func (q *Quorum) closeDownload() {
	if q.download != nil {
		q.download.close()
		q.download = nil
	}
}

func (q *Quorum) dropDownload() {
	if q.download != nil {
		// If the file cannot be removed, the next download tries again.
		_ = q.download.drop()
		q.download = nil
	}
}
