package offsetslog

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// problemOf converts a request error to a Problem, with advice on what an operator can change.
func problemOf(node kafka.NodeID, err error) *Problem {
	kind, advice := classify(err)
	return &Problem{Kind: kind, Node: node, Err: refusal.Short(err), Advice: advice}
}

func classify(err error) (ProblemKind, string) {
	var code *kerr.Error
	switch {
	case errors.Is(err, errWrongCluster):
		return WrongCluster, "set kafka.bootstrap to brokers in this cluster"
	case errors.Is(err, recordbatch.ErrCorrupt), errors.Is(err, recordbatch.ErrTooLarge):
		return Corrupt, "if this persists, check the partition leader's disk"
	case errors.Is(err, errNoAnswer), errors.Is(err, errNoBatch):
		return BadAnswer, "if this persists, check the broker's log"
	case !errors.As(err, &code):
		return Unreachable, refusal.CheckConnection
	case refusal.IsLogin(code):
		return NotAuthorized, refusal.CheckLogin
	}
	switch code {
	case kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed:
		return NotAuthorized, "grant the principal DESCRIBE and READ on topic " + kafka.OffsetsTopic
	case kerr.NotLeaderForPartition, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch, kerr.LeaderNotAvailable,
		kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InconsistentTopicID, kerr.ReplicaNotAvailable,
		kerr.OffsetNotAvailable, kerr.BrokerNotAvailable:
		return NoLeader, "" // an election is in progress or has not propagated yet
	case kerr.KafkaStorageError:
		return NoLeader, "check the broker's disk"
	}
	return BadAnswer, "if this persists, check the broker's log"
}
