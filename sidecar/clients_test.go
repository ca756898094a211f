package sidecar

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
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
