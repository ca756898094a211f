package metadatalog

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// Bound reports how much of an on-disk log is committed (invariant 1). The directory alone cannot show this: its last
// records may come from a deposed leader and later be truncated, and serving them would report changes that never
// happened. A Bound therefore queries a node that knows, either the broker that applies this log or the quorum leader.
type Bound interface {
	// CommittedEnd returns an exclusive offset below which the directory's records, including those not yet written,
	// are committed. It may lag but must never be ahead. In particular, a committed record at some offset on another
	// replica does not imply that the local record at that offset is committed.
	CommittedEnd(ctx context.Context) (kafka.Offset, error)
}

// softwareName and softwareVersion identify the client in ApiVersions requests, as KIP-511 requires.
const (
	softwareName    = "kraftside"
	softwareVersion = "1"
)

var (
	// errNothingApplied means that the broker is up but has not applied any of the log yet.
	errNothingApplied = errors.New("the broker has not applied any metadata yet")
	// errNotFollowing means that the quorum leader does not list the node as a replica, or has not heard from it for a
	// long time.
	errNotFollowing = errors.New("the quorum does not list the node as a replica")
	// errNoHighWatermark means that a new leader has not committed anything
	// yet.
	errNoHighWatermark = errors.New("the leader does not know its high watermark yet")
)

// FirstBound is a Bound that queries each of its elements in order and returns the first successful result.
type FirstBound []Bound

// CommittedEnd implements Bound.
func (f FirstBound) CommittedEnd(ctx context.Context) (kafka.Offset, error) {
	var failed error
	for _, b := range f {
		end, err := b.CommittedEnd(ctx)
		if err == nil {
			return end, nil
		}
		failed = refusal.Also(failed, err)
	}
	return kafka.UnknownOffset, failed
}

// AppliedBound is a Bound that queries the broker that owns the log directory for the metadata offset that the broker
// has applied. It requires no ACL. It does not work with a controller, whose finalized features epoch does not advance
// with the log.
type AppliedBound struct {
	// Client is a client for the cluster's brokers. It must use kgo.RequestRetries(0), because the caller controls
	// retries.
	Client *kgo.Client
	// Node is the local broker, or kafka.NoNode to query any broker. ClusterID is the expected cluster ID; if empty,
	// any cluster is accepted.
	Node      kafka.NodeID
	ClusterID string

	lastBroker kmsg.Requestor // last broker that responded; its cluster ID has been checked
}

// CommittedEnd implements Bound. A broker applies only the records in its own log that are below its high watermark.
func (a *AppliedBound) CommittedEnd(ctx context.Context) (end kafka.Offset, err error) {
	if a.lastBroker != nil {
		if end, err = applied(ctx, a.lastBroker); err == nil {
			return end, nil
		}
		a.lastBroker = nil // a different process may have taken over the address
	}
	var failed error
	for _, b := range a.brokers() {
		if err = checkCluster(ctx, b, a.ClusterID); err == nil {
			end, err = applied(ctx, b)
		}
		if err == nil {
			a.lastBroker = b
			return end, nil
		}
		failed = refusal.Also(failed, err)
	}
	if a.Node != kafka.NoNode {
		failed = fmt.Errorf("query broker %d for its applied metadata offset: %w", a.Node, failed)
	}
	return kafka.UnknownOffset, failed
}

// maxBrokersPerQuery limits the brokers tried per query, so that an authentication failure does not hit every broker on
// every poll.
const maxBrokersPerQuery = 3

// brokers returns the brokers to try, in order.
func (a *AppliedBound) brokers() (list []kmsg.Requestor) {
	if a.Node != kafka.NoNode {
		return []kmsg.Requestor{backpressure.Broker(a.Client, a.Node)}
	}
	all := append(a.Client.DiscoveredBrokers(), a.Client.SeedBrokers()...)
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, b := range all[:min(len(all), maxBrokersPerQuery)] {
		list = append(list, backpressure.Unidentified(a.Client, b))
	}
	return list
}

// applied returns the exclusive end offset of the records that b has applied. The FinalizedFeaturesEpoch in an
// ApiVersions response is the offset of the broker's published image (KRaftMetadataCache.features).
func applied(ctx context.Context, b kmsg.Requestor) (kafka.Offset, error) {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = softwareName, softwareVersion
	resp, err := req.RequestWith(ctx, b)
	if err == nil {
		err = refusal.ForCode(resp.ErrorCode)
	}
	if err == nil && resp.FinalizedFeaturesEpoch < 0 {
		err = errNothingApplied
	}
	if err != nil {
		return kafka.UnknownOffset, err
	}
	return kafka.Offset(resp.FinalizedFeaturesEpoch) + 1, nil
}

// checkCluster verifies that b belongs to the cluster with the given ID. An empty ID matches any cluster.
func checkCluster(ctx context.Context, b kmsg.Requestor, want string) error {
	if want == "" {
		return nil
	}
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{}
	resp, err := req.RequestWith(ctx, b)
	if err != nil {
		return fmt.Errorf("query the cluster id: %w", err)
	}
	if resp.ClusterID == nil || *resp.ClusterID != want {
		has := "none"
		if resp.ClusterID != nil {
			has = *resp.ClusterID
		}
		return wrongCluster{"the configured brokers belong", has, want}
	}
	return nil
}

// QuorumBound is a Bound that sends DescribeQuorum to the active controller through any broker. It requires DESCRIBE on
// the cluster. Unlike AppliedBound, it works for controller-only nodes and while the node that owns the log is down.
type QuorumBound struct {
	// Client has the same requirements as AppliedBound.Client.
	Client *kgo.Client
	// Node is the node whose log directory is being read. Directory is the ID of that directory; zero matches any
	// directory.
	Node      kafka.NodeID
	Directory kafka.UUID
}

// CommittedEnd implements Bound. The high watermark alone is not sufficient, because below it the directory may still
// hold records from an earlier leader that the current leader does not have. The result is therefore capped at the log
// end offset that the leader tracks for the replica, up to which the leader has verified that the two logs match.
func (q *QuorumBound) CommittedEnd(ctx context.Context) (kafka.Offset, error) {
	p, err := describeQuorum(ctx, backpressure.AnyBroker(q.Client))
	if err == nil && p.HighWatermark < 0 {
		err = errNoHighWatermark
	}
	end := kafka.UnknownOffset
	if err == nil {
		end, err = q.replicaEnd(p)
	}
	if err != nil {
		return kafka.UnknownOffset, fmt.Errorf("query the quorum for the replication progress of node %d: %w",
			q.Node, err)
	}
	return min(end, kafka.Offset(p.HighWatermark)), nil
}

// HighWatermark returns the quorum leader's high watermark, the exclusive end of the committed log.
func (q *QuorumBound) HighWatermark(ctx context.Context) (kafka.Offset, error) {
	p, err := describeQuorum(ctx, backpressure.AnyBroker(q.Client))
	if err == nil && p.HighWatermark < 0 {
		err = errNoHighWatermark
	}
	if err != nil {
		return kafka.UnknownOffset, err
	}
	return kafka.Offset(p.HighWatermark), nil
}

func describeQuorum(ctx context.Context, via kmsg.Requestor) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	req := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = []kmsg.DescribeQuorumRequestTopicPartition{kmsg.NewDescribeQuorumRequestTopicPartition()}
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, via)
	if err != nil {
		return nil, err
	}
	if err := refusal.ForCode(resp.ErrorCode); err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, errEmptyResponse
	}
	p := &resp.Topics[0].Partitions[0]
	return p, refusal.ForCode(p.ErrorCode)
}

// replicaEnd returns the node's log end offset as tracked by the leader. A node is listed more than once if its
// directory was replaced. If the directory ID does not identify a single entry, replicaEnd returns the lowest offset.
func (q *QuorumBound) replicaEnd(p *kmsg.DescribeQuorumResponseTopicPartition) (kafka.Offset, error) {
	end := kafka.UnknownOffset
	for _, replicas := range [][]kmsg.DescribeQuorumResponseTopicPartitionReplicaState{p.CurrentVoters, p.Observers} {
		for _, r := range replicas {
			directory := kafka.UUID(r.ReplicaDirectoryID)
			if r.ReplicaID != int32(q.Node) || r.LogEndOffset < 0 ||
				!directory.IsZero() && !q.Directory.IsZero() && directory != q.Directory {
				continue
			}
			if end < 0 || kafka.Offset(r.LogEndOffset) < end {
				end = kafka.Offset(r.LogEndOffset)
			}
		}
	}
	if end < 0 {
		return end, errNotFollowing
	}
	return end, nil
}
