package metadatalog

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A broker that is still starting fails both bounds, and is reported as one problem.
func TestStartingBrokerIsOneError(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	client, err := kgo.NewClient(kgo.SeedBrokers(l.Addr().String()), kgo.RequestRetries(0))
	require.NoError(t, err)
	defer client.Close()
	_, err = FirstBound{&AppliedBound{Client: client, Node: 1}, &QuorumBound{Client: client, Node: 1}}.CommittedEnd(t.Context())
	kind, advice := classifyBound(err)
	require.EqualError(t, briefDialError(kind, err),
		"the broker at "+l.Addr().String()+" is not accepting connections: connection refused")
	require.Contains(t, advice, "may be starting")
}
