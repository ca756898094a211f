package metadatalog

import (
	"errors"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// errEmptyResponse means that a response does not contain the metadata partition.
var errEmptyResponse = errors.New("the response does not include the metadata partition")

// failed records that a request to target produced no usable response.
func (q *Quorum) failed(target endpoint, err error) outcome {
	kind, advice := classify(err)
	if err == io.EOF {
		err = fmt.Errorf("connection closed: %w", err)
	}
	if kind == Unreachable && target.address == q.view.leaderAt {
		advice = fmt.Sprintf("this controller was the leader, so reading is paused until it responds or a new "+
			"leader is elected; check that a majority of the controllers are running, and if so, make %s reachable "+
			"from kraftside or configure the controller as %s@HOST:PORT with a reachable address",
			target.address, idOf(q.view.leader))
	}
	v := q.problem(target, kind, err, advice)
	if kind == BadAnswer && target.address == q.view.leaderAt {
		return stuck // only the leader serves the log, so there is no other candidate
	}
	return v
}

func idOf(n kafka.NodeID) string {
	if n == kafka.NoNode {
		return "ID"
	}
	return fmt.Sprint(n)
}

// classify returns the ProblemKind for a request error, and advice for the operator.
func classify(err error) (ProblemKind, string) {
	var code *kerr.Error
	if !errors.As(err, &code) {
		if errors.Is(err, errEmptyResponse) {
			return BadAnswer, "if this persists, check the controller's log"
		}
		return Unreachable, refusal.CheckConnection
	}
	if refusal.IsLogin(code) {
		return NotAuthorized, refusal.CheckLogin
	}
	switch code.Code {
	case kerr.InconsistentClusterID.Code:
		return WrongCluster, "set metadata.controllers to this cluster's controllers, " +
			"or correct the configured cluster id"
	case kerr.ClusterAuthorizationFailed.Code, kerr.TopicAuthorizationFailed.Code:
		return NotAuthorized, "grant the principal CLUSTER_ACTION on the cluster"
	case kerr.UnknownTopicID.Code, kerr.UnsupportedVersion.Code:
		return NotController, "this address appears to be a broker listener; use the address of a controller listener"
	}
	return BadAnswer, "if this persists, check the controller's log"
}

// handleErrorCode handles a partition-level error code. foundLeader is true if the response identified a new leader to
// fetch from.
//
// Most of these codes occur in every election and resolve on their own. They are reported as a problem only if there is
// no leader to fetch from: the leader is unknown, has no known address, or rejects the request itself.
func (q *Quorum) handleErrorCode(target endpoint, code int16, foundLeader bool, leader, epoch int32) (outcome, error) {
	if foundLeader {
		return q.newLeader(), nil
	}
	err := refusal.ForCode(code)
	switch code {
	case kerr.FencedLeaderEpoch.Code, kerr.NotLeaderForPartition.Code, kerr.UnknownLeaderEpoch.Code,
		kerr.BrokerNotAvailable.Code, kerr.InvalidRequest.Code:
		// These codes concern the leader and its epoch.
	default:
		return q.failed(target, err), nil
	}
	if code == kerr.InvalidRequest.Code && q.leadsBehindUs(target, nodeID(leader), kafka.Epoch(epoch)) {
		return q.reset(target, fmt.Errorf("%w: the leader is in epoch %d, but kraftside has already applied %v",
			errDiverged, epoch, q.tail.end()))
	}
	switch {
	case q.view.leader == kafka.NoNode:
		q.problem(target, NoLeader, fmt.Errorf("no leader in epoch %d: %w", q.view.epoch, err),
			"the quorum is electing a leader; if this persists, "+
				"a majority of the controllers are down or cannot reach each other")
	case q.view.leaderAt == "" && q.view.searching && !q.view.last():
		// One of the remaining candidates may be the leader.
	case q.view.leaderAt == "":
		q.problem(target, NoLeader, fmt.Errorf("the leader is controller %d, whose address is unknown: %w",
			q.view.leader, err),
			fmt.Sprintf("add the controller to metadata.controllers as %d@HOST:PORT", q.view.leader))
	case target.address == q.view.leaderAt:
		q.problem(target, NoLeader, fmt.Errorf("the reported leader for epoch %d rejected the request: %w",
			q.view.epoch, err),
			"the quorum is electing a leader; if this persists, check the controller's log")
	}
	return tryNext, nil
}

// leadsBehindUs reports whether the quorum leader rejected a Fetch request's last fetched epoch because the leader's
// own epoch is lower. In that case the leader's log has a different history, which Fetch has no other way to signal.
func (q *Quorum) leadsBehindUs(target endpoint, leader kafka.NodeID, epoch kafka.Epoch) bool {
	return q.view.epoch != 0 && leader != kafka.NoNode && leader == q.view.leader && epoch == q.view.epoch &&
		target.address == q.view.leaderAt && q.tail.end().Epoch > epoch
}
