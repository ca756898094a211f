package metadatalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestDescribeReplication(t *testing.T) {
	b := startBrokers(t)
	b.answer(func(_ *kmsg.DescribeQuorumResponse, p *kmsg.DescribeQuorumResponseTopicPartition) {
		p.LeaderID = 10
		p.CurrentVoters[0].LastFetchTimestamp, p.CurrentVoters[0].LastCaughtUpTimestamp = 60_000, 60_000
		p.CurrentVoters[1].LastFetchTimestamp, p.CurrentVoters[1].LastCaughtUpTimestamp = 59_000, 30_000
		p.CurrentVoters = append(p.CurrentVoters, replica(9, 7, -1))
	})
	got, err := DescribeReplication(t.Context(), b.client.Broker(0))
	require.NoError(t, err)
	require.Equal(t, []Replication{{9, -1, -1, -1}, {10, 0, 0, 0}, {11, 15, time.Second, 30 * time.Second}}, got)

	b.answer(nil)
	_, err = DescribeReplication(t.Context(), b.client.Broker(0))
	require.ErrorIs(t, err, errNoLeaderState)

	b.answer(func(r *kmsg.DescribeQuorumResponse, _ *kmsg.DescribeQuorumResponseTopicPartition) {
		r.ErrorCode = kerr.ClusterAuthorizationFailed.Code
	})
	_, err = DescribeReplication(t.Context(), b.client.Broker(0))
	require.ErrorIs(t, err, kerr.ClusterAuthorizationFailed)
}
