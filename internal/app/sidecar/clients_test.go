package sidecar

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/kafka"
)

// When a broker that holds share group state dies, the other brokers do not respond to DescribeShareGroupOffsets for
// about 20 s. ApiVersions, which bounds how far the metadata log may be read, must not wait behind such a request.
func TestHangingRequestDelaysNoOtherClient(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer fake.Close()
	hanging, released := make(chan struct{}), make(chan struct{})
	defer close(released)
	fake.ControlKey(int16(kmsg.ListGroups), func(kmsg.Request) (kmsg.Response, error, bool) {
		close(hanging)
		fake.SleepControl(func() { <-released })
		return nil, nil, false
	})
	c := reachable(t, freeAddress(t))
	c.Kafka.Bootstrap = fake.ListenAddrs()
	s, err := Start(c, "", "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer func() { require.NoError(t, s.close()) }()

	go func() { _, _ = kmsg.NewPtrListGroupsRequest().RequestWith(t.Context(), s.clients.shares.Broker(0)) }()
	<-hanging
	for _, client := range []*kgo.Client{s.clients.brokers, s.clients.queries} {
		_, err := kmsg.NewPtrDescribeConfigsRequest().RequestWith(t.Context(), client.Broker(0))
		require.NoError(t, err)
	}
}

func TestHangingCoordinatorDelaysNoOtherShareGroup(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(2))
	require.NoError(t, err)
	defer fake.Close()
	released := make(chan struct{})
	defer close(released)
	fake.ControlKey(int16(kmsg.DescribeShareGroupOffsets), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		group := req.(*kmsg.DescribeShareGroupOffsetsRequest).Groups[0].GroupID
		if group == "hanging" {
			fake.SleepControl(func() { <-released })
		}
		resp := req.ResponseKind().(*kmsg.DescribeShareGroupOffsetsResponse)
		resp.Groups = []kmsg.DescribeShareGroupOffsetsResponseGroup{{GroupID: group}}
		return resp, nil, true
	})
	c := reachable(t, freeAddress(t))
	c.Kafka.Bootstrap, c.Lag.Interval = fake.ListenAddrs(), time.Minute // only this test polls
	s, err := Start(c, "", "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer func() { require.NoError(t, s.close()) }()

	groups := map[kafka.NodeID][]string{0: {"hanging"}, 1: {"healthy"}}
	require.Eventually(t, func() bool {
		s.ends.shares.Poll(t.Context(), s.clients.shares, groups, s.View().Image.Topics())
		_, err := s.ends.shares.Offsets("healthy")
		return err == nil
	}, time.Minute, time.Millisecond)
	_, err = s.ends.shares.Offsets("hanging")
	require.ErrorContains(t, err, "have not been fetched", "the poll must return before the request times out")
}
