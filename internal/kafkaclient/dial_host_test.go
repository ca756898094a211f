package kafkaclient

import (
	"context"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// dialService dials a name that resolves to the given pods, with a controller's timeout of 5 s. A pod's name says how it
// responds. It also returns the pods that accepted a connection.
func dialService(t *testing.T, pods ...string) (accepted []string, took time.Duration, err error) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		began := time.Now()
		_, err = hostDialer{
			lookup: func(context.Context, string) ([]string, error) { return pods, nil },
			connect: func(ctx context.Context, _, address string) (net.Conn, error) {
				switch {
				case strings.HasPrefix(address, "drops"):
					<-ctx.Done()
					return nil, fmt.Errorf("%s: %w", address, ctx.Err())
				case strings.HasPrefix(address, "refuses"):
					return nil, fmt.Errorf("%s: %w", address, syscall.ECONNREFUSED)
				}
				accepted = append(accepted, address)
				return new(net.TCPConn), nil
			},
		}.dial(ctx, "tcp", "brokers:9090")
		took = time.Since(began)
	})
	return accepted, took, err
}

func TestDialHeadlessService(t *testing.T) {
	accepted, took, err := dialService(t, "drops", "drops", "refuses", "drops", "controller-0", "controller-1")
	require.NoError(t, err)
	require.Equal(t, []string{"controller-0:9090"}, accepted, "only one controller gets a connection")
	require.Equal(t, 3*attemptDelay, took)

	_, took, err = dialService(t, append(strings.Fields(strings.Repeat("drops ", 300)), "controller")...)
	require.NoError(t, err)
	require.LessOrEqual(t, took, 2500*time.Millisecond)

	_, _, err = dialService(t, "drops", "drops", "refuses")
	require.EqualError(t, err, "none of the 3 addresses of brokers:9090 accepted a connection; "+
		"the first to fail: refuses:9090: connection refused")
	require.ErrorIs(t, err, syscall.ECONNREFUSED)

	_, _, err = dialService(t, "refuses")
	require.EqualError(t, err, "refuses:9090: connection refused")
}
