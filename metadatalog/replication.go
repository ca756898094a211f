package metadatalog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// Replication is the quorum leader's view of how far one voter has replicated the metadata log.
type Replication struct {
	Voter kafka.NodeID
	// Lag is the number of records by which the voter's log is shorter than the leader's log. It is -1 if the voter has
	// not fetched from this leader.
	Lag int64
	// SinceFetch and SinceCaughtUp are how long ago the voter last fetched, and last had the leader's whole log. Each is
	// negative if that has not happened under this leader.
	SinceFetch, SinceCaughtUp time.Duration
}

var errNoLeaderState = errors.New("the response does not describe the quorum leader")

// DescribeReplication sends DescribeQuorum to a broker, which forwards it to the active controller, and returns the
// replication state of each voter, sorted by ID. It requires DESCRIBE on the cluster.
func DescribeReplication(ctx context.Context, broker kmsg.Requestor) ([]Replication, error) {
	p, err := describeQuorum(ctx, broker)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(p.CurrentVoters, func(r kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
		return r.ReplicaID == p.LeaderID
	})
	if at < 0 || p.CurrentVoters[at].LastFetchTimestamp < 0 {
		return nil, errNoLeaderState
	}
	// The leader reports its current time as its own last fetch (KIP-836), so the local clock does not matter.
	leader := &p.CurrentVoters[at]
	since := func(timestamp int64) time.Duration {
		if timestamp < 0 {
			return -1
		}
		return time.Duration(max(0, leader.LastFetchTimestamp-timestamp)) * time.Millisecond
	}
	var list []Replication
	for _, v := range p.CurrentVoters {
		r := Replication{kafka.NodeID(v.ReplicaID), -1, since(v.LastFetchTimestamp), since(v.LastCaughtUpTimestamp)}
		if v.LogEndOffset >= 0 {
			r.Lag = max(0, leader.LogEndOffset-v.LogEndOffset)
		}
		list = append(list, r)
	}
	sorting.Func(list, func(a, b Replication) int { return cmp.Compare(a.Voter, b.Voter) })
	return list, nil
}
