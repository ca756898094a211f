package kafkaclient

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftside/kraftside/internal/requests/inflight"
)

// countedConn decrements a count of open connections when it is closed.
type countedConn struct {
	net.Conn
	closed func()
}

func (c countedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

// Requests to more brokers than the budget has connections must all succeed, although the client does not retry.
func TestBudgetSharesConnections(t *testing.T) {
	const brokers, limit = 4, 2
	cluster, err := kfake.NewCluster(kfake.NumBrokers(brokers))
	require.NoError(t, err)
	defer cluster.Close()
	var open atomic.Int32
	dial := NewBudget(1000, limit).Limit(func(ctx context.Context, network, address string) (net.Conn, error) {
		assert.LessOrEqual(t, int(open.Add(1)), limit)
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return countedConn{conn, sync.OnceFunc(func() { open.Add(-1) })}, err
	})
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.Dialer(dial), kgo.RequestRetries(0),
		kgo.DisableClientMetrics())
	require.NoError(t, err)
	defer client.Close()
	require.NoError(t, client.Ping(t.Context()))
	for range 2 {
		var all sync.WaitGroup
		for id := range brokers {
			all.Go(func() {
				_, err := kmsg.NewPtrListGroupsRequest().RequestWith(t.Context(), client.Broker(id))
				assert.NoError(t, err)
			})
		}
		all.Wait()
	}
}

// discard is a connection that accepts every write.
type discard struct{ net.Conn }

func (discard) Write(p []byte) (int, error) { return len(p), nil }

func TestBudgetDelaysRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial := NewBudget(10, 3).Limit(func(context.Context, string, string) (net.Conn, error) { return discard{}, nil })
		began := time.Now()
		var all sync.WaitGroup
		for range 3 {
			conn, err := dial(t.Context(), "tcp", "")
			require.NoError(t, err)
			all.Go(func() {
				for range 35 {
					_, _ = conn.Write(nil)
				}
			})
		}
		all.Wait()
		require.InDelta(t, 10, time.Since(began).Seconds(), 0.01, "a burst of 5, then 100 requests at 10 per second")

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := dial(ctx, "tcp", "")
		require.ErrorContains(t, err, "poll.max-connections", "connections that await a response are never closed")
	})
}

// endless is a connection that always has data.
type endless struct{ discard }

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestBudgetCountsBytes(t *testing.T) {
	for api, want := range map[kmsg.Key]time.Duration{kmsg.DescribeGroups: 9700 * time.Millisecond, kmsg.Fetch: 0} {
		synctest.Test(t, func(t *testing.T) {
			dial := NewBudget(10, 3).Limit(func(context.Context, string, string) (net.Conn, error) { return endless{}, nil })
			conn, err := dial(t.Context(), "tcp", "")
			require.NoError(t, err)
			began, request := time.Now(), []byte{4: 0, 5: byte(api)}
			_, _ = conn.Write(request)
			_, _ = conn.Read(make([]byte, 100*bytesPerRequest))
			_, _ = conn.Write(request)
			require.InDelta(t, want.Seconds(), time.Since(began).Seconds(), 0.01, api.Name())
		})
	}
}

func TestBudgetFindsResponseEnds(t *testing.T) {
	stream := []byte{0, 0, 0, 2, 7, 7, 0, 0, 0, 0, 0, 0, 0, 1, 7}
	for split := range stream {
		c := new(budgetConn)
		require.Equal(t, 2, c.responsesIn(stream[:split])+c.responsesIn(stream[split:len(stream)-1]))
		require.Equal(t, 1, c.responsesIn(stream[len(stream)-1:]))
	}
}

// slowLogin is a SASL mechanism that takes its time, as when it has to obtain a token.
type slowLogin struct{ sasl.Mechanism }

func (m slowLogin) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	<-time.After(3 * time.Second)
	return m.Mechanism.Authenticate(ctx, host)
}

// However long requests wait for their turn, none times out, and no connection is closed while it authenticates.
func TestBudgetFailsNoRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var network kfake.VirtualNetwork
		ports := make([]int, 30)
		for i := range ports {
			ports[i] = 9000 + i
		}
		cluster := kfake.MustCluster(kfake.Ports(ports...), kfake.ListenFn(network.Listen), kfake.EnableSASL(),
			kfake.Superuser("PLAIN", "user", "secret"))
		defer cluster.Close()
		budget := NewBudget(1, 16)
		var dials atomic.Int32
		client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()[0]), kgo.RequestRetries(0), kgo.DisableClientMetrics(),
			kgo.SASL(slowLogin{plain.Auth{User: "user", Pass: "secret"}.AsMechanism()}),
			kgo.Dialer(budget.Limit(func(ctx context.Context, protocol, address string) (net.Conn, error) {
				dials.Add(1)
				return network.DialContext(ctx, protocol, address)
			})))
		require.NoError(t, err)
		defer client.Close()
		var all sync.WaitGroup
		for id := range ports {
			all.Go(func() {
				ctx, cancel := inflight.WithTimeout(budget.Delays.Excuse(t.Context()), 10*time.Second)
				defer cancel()
				_, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, client.Broker(id))
				assert.NoError(t, err)
			})
		}
		all.Wait()
		require.EqualValues(t, 1+len(ports), dials.Load())
	})
}
