package backpressure

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/proxy"
)

// withFault returns two paced clients for two brokers, whose responses have a fault. By default, it affects ListGroups
// while *isActive is true.
func withFault(t *testing.T, fault proxy.Fault, isActive *bool) (first, second *kgo.Client) {
	var network kfake.VirtualNetwork
	cluster, err := kfake.NewCluster(kfake.Ports(9092, 9093), kfake.ListenFn(network.Listen))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	if fault.Affects == nil {
		fault.Affects = func(req kmsg.Request) bool { return kmsg.Key(req.Key()) == kmsg.ListGroups && *isActive }
	}
	faulty := &proxy.Faulty{Fault: fault, Dial: network.DialContext}
	var brokers Brokers
	newClient := func() *kgo.Client {
		c, err := kgo.NewClient(append(brokers.ClientOptions(),
			kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.Dialer(faulty.DialContext), kgo.RequestRetries(0))...)
		require.NoError(t, err)
		t.Cleanup(c.Close)
		return c
	}
	return newClient(), newClient()
}

// delayOf returns how long a request would wait, to a tenth of a second.
func delayOf(c *kgo.Client, broker kafka.NodeID, api kmsg.Key) time.Duration {
	paced := c.Context().Value(clientKey{}).(*client)
	return paced.delay(target{broker: broker, api: api.Int16()}, false).Round(time.Second / 10)
}

func listGroups(ctx context.Context, c *kgo.Client) error {
	_, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, Broker(c, 0))
	return err
}

func TestRests(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		fault proxy.Fault
		rests []time.Duration // after consecutive responses
	}{
		"prompt":       {proxy.Fault{Delay: 900 * time.Millisecond, Padding: 900 << 10}, []time.Duration{0, 0}},
		"late":         {proxy.Fault{Delay: 1600 * time.Millisecond}, []time.Duration{1800 * time.Millisecond}},
		"hanging":      {proxy.Fault{Delay: time.Minute}, []time.Duration{10 * s, 10 * s}},
		"large":        {proxy.Fault{Padding: 8 << 20}, []time.Duration{28 * s, 28 * s}},
		"disconnected": {proxy.Fault{Disconnects: true}, []time.Duration{3 * s, 6 * s, 10 * s, 10 * s}},
		"loading":      {proxy.Fault{ErrorCode: kerr.CoordinatorLoadInProgress.Code}, []time.Duration{3 * s, 6 * s}},
		"moved":        {proxy.Fault{ErrorCode: kerr.NotCoordinator.Code}, []time.Duration{0}},
		"denied":       {proxy.Fault{ErrorCode: kerr.GroupAuthorizationFailed.Code}, []time.Duration{0}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				isActive := true
				client, other := withFault(t, c.fault, &isActive)
				for _, rest := range c.rests {
					_ = listGroups(t.Context(), client) // some faults fail it
					require.Equal(t, rest, delayOf(client, 0, kmsg.ListGroups))
					require.Equal(t, min(rest, maxPause), delayOf(other, 0, kmsg.Fetch), "the broker's other requests")
					require.Zero(t, delayOf(client, 1, kmsg.ListGroups), "another broker")
				}
				isActive = false
				require.NoError(t, listGroups(t.Context(), client))
				require.Zero(t, delayOf(client, 0, kmsg.ListGroups), "after a recovery")
			})
		})
	}
}

func TestWaitingForARest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, _ := withFault(t, proxy.Fault{Padding: 8 << 20}, new(true))
		require.NoError(t, listGroups(t.Context(), client))
		began := time.Now()
		require.ErrorIs(t, listGroups(Optional(t.Context()), client), ErrResting)
		require.Zero(t, time.Since(began))

		ctx, cancel := inflight.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.NoError(t, listGroups(ctx, client), "the wait does not count toward the timeout")
		require.Equal(t, 28*time.Second, time.Since(began).Round(time.Second))

		<-time.After(5 * time.Minute)
		require.ErrorIs(t, listGroups(Optional(t.Context()), client), ErrResting, "optional requests rest for longer")

		require.NoError(t, listGroups(t.Context(), client))
		time.AfterFunc(time.Second, client.Close)
		require.ErrorIs(t, listGroups(t.Context(), client), kgo.ErrClientClosed)
	})
}

// Each poll of a large cluster lists all topics, and then requests a few by name.
func TestLargeListingDoesNotStarveNamedTopics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listsAll := func(req kmsg.Request) bool {
			metadata, isMetadata := req.(*kmsg.MetadataRequest)
			return isMetadata && metadata.Topics == nil
		}
		client, _ := withFault(t, proxy.Fault{Padding: 8 << 20, Affects: listsAll}, nil)
		all, named := kmsg.NewPtrMetadataRequest(), kmsg.NewPtrMetadataRequest()
		named.Topics = []kmsg.MetadataRequestTopic{{Topic: new("orders")}}
		_, err := all.RequestWith(t.Context(), Broker(client, 0))
		require.NoError(t, err)
		_, err = named.RequestWith(Optional(t.Context()), Broker(client, 0))
		require.NoError(t, err)
		require.Equal(t, 28*time.Second-maxPause, delayOf(client, 0, kmsg.Metadata), "the next listing still waits")
	})
}

func TestOnlyWholeResponsesReportTrouble(t *testing.T) {
	response := func(codes ...int16) kmsg.Response {
		var topic kmsg.ListOffsetsResponseTopic
		for _, code := range codes {
			topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsResponseTopicPartition{ErrorCode: code})
		}
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{topic}}
	}
	failed, moved := kerr.KafkaStorageError.Code, kerr.NotLeaderForPartition.Code
	require.True(t, reportsTrouble(response(failed, failed), false))
	require.False(t, reportsTrouble(response(failed, 0), false))
	require.False(t, reportsTrouble(response(), false))
	require.False(t, reportsTrouble(response(moved), false))
	require.True(t, reportsTrouble(response(moved), true))
}

func TestRefusedConnectionEarnsNoRest(t *testing.T) {
	var brokers Brokers
	refuse := func(context.Context, string, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	}
	client, err := kgo.NewClient(append(brokers.ClientOptions(), kgo.Dialer(refuse), kgo.RequestRetries(0))...)
	require.NoError(t, err)
	defer client.Close()
	require.Error(t, listGroups(t.Context(), client))
	require.Zero(t, delayOf(client, 0, kmsg.ListGroups))
}
