package web

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// tokenPair is two sidecars that trust only tokens, and serve on real sockets.
type tokenPair struct {
	t *testing.T
	*scenario
	files, addresses map[kafka.NodeID]string
	dials            atomic.Int32
	modified         time.Time
}

// newTokenPair starts the sidecars, whose token files do not exist yet. ca may be nil.
func newTokenPair(t *testing.T, ca *testCA) *tokenPair {
	p := &tokenPair{t: t, files: map[kafka.NodeID]string{}, addresses: map[kafka.NodeID]string{}, modified: time.Now()}
	p.scenario = manySidecars(t, 2, func(id kafka.NodeID, o *Options) {
		p.files[id] = filepath.Join(t.TempDir(), "token")
		o.Access, o.Peers.Timeout = Access{TokenFile: p.files[id]}, time.Minute
		if ca != nil {
			o.Access.TLS = ca.files(t, int64(id), "unrelated.example")
		}
	})
	for id, c := range p.sidecars {
		p.addresses[id] = serve(t, c.server)
		c.server.peers.dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
			p.dials.Add(1)
			return new(net.Dialer).DialContext(ctx, network, p.addresses[3-id])
		}
	}
	return p
}

func (p *tokenPair) setTokens(id kafka.NodeID, tokens string) {
	p.modified = p.modified.Add(time.Minute)
	require.NoError(p.t, os.WriteFile(p.files[id], []byte(tokens), 0o600))
	require.NoError(p.t, os.Chtimes(p.files[id], p.modified, p.modified))
}

func (p *tokenPair) status(id kafka.NodeID) api.Status {
	return decode[api.Status](p.t, p.sidecars[id].get("/v1/status"))
}

func (p *tokenPair) requireMissing(id kafka.NodeID, why string, unauthorized bool) {
	p.t.Helper()
	missing := p.status(id).Missing
	require.Len(p.t, missing, 1)
	require.Contains(p.t, missing[0].Error, why)
	require.Equal(p.t, unauthorized, missing[0].Unauthorized)
}

func TestPeersShareAToken(t *testing.T) {
	for name, ca := range map[string]*testCA{"plain HTTP": nil, "http.tls": newTestCA(t)} {
		t.Run(name, func(t *testing.T) {
			p := newTokenPair(t, ca)
			require.Contains(t, fmt.Sprint(p.status(1).Warnings), p.files[1]+" is missing")
			p.requireMissing(1, "this sidecar has no token", true)

			p.setTokens(1, "old")
			require.NotContains(t, fmt.Sprint(p.status(1).Warnings), "token")
			p.requireMissing(1, "has another token, or none", true)
			p.setTokens(2, "other")
			p.requireMissing(1, "has another token, or none", true)

			// No step of a rotation separates the sidecars.
			p.setTokens(2, "old")
			for _, tokens := range []string{"old\nnew", "new\nold", "new"} {
				for id := range p.sidecars {
					p.setTokens(id, tokens)
					require.Empty(t, append(p.status(1).Missing, p.status(2).Missing...), tokens)
				}
			}

			p.dials.Store(0)
			for range 20 {
				require.Empty(t, p.status(1).Missing)
			}
			require.LessOrEqual(t, int(p.dials.Load()), maxIdlePerPeer, "connections are reused")

			p.setTokens(2, "newer")
			p.requireMissing(1, "responded with status 401", true) // on a connection that predates the change
		})
	}
}

// Release 0.6.0 is an ordinary HTTP or HTTPS server, like any impostor.
func TestPeerWithoutTheTokenGetsNoRequest(t *testing.T) {
	for _, start := range []func(http.Handler) *httptest.Server{httptest.NewServer, httptest.NewTLSServer} {
		p := newTokenPair(t, nil)
		p.setTokens(1, "secret")
		other := start(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("received %s", r.URL) }))
		defer other.Close()
		p.addresses[2] = other.Listener.Addr().String()
		p.requireMissing(1, "runs kraftside 0.6.0 or earlier", false)
	}
}

func TestIdlePeerReportsItsReason(t *testing.T) {
	p := newTokenPair(t, nil)
	p.setTokens(1, "secret")
	idle, err := NewStandby(Options{
		Access: Access{TokenFile: p.files[1]}, Log: p.sidecars[1].server.o.Log,
		Reasons: func() []api.Reason { return []api.Reason{{What: "the instance is idle"}} },
	})
	require.NoError(t, err)
	p.addresses[2] = serve(t, idle)
	p.requireMissing(1, "the instance is idle", false)
}

// The peer would refuse the request anyway, after the group's name had crossed the network.
func TestNothingIsSentToAnotherHostWithoutAToken(t *testing.T) {
	c := manySidecars(t, 2, func(_ kafka.NodeID, o *Options) { o.Access = Access{} }).sidecars[1]
	client, server := net.Pipe()
	c.server.peers.dial = func(context.Context, string, string) (net.Conn, error) { return client, nil }
	require.ErrorIs(t, c.server.peers.request(t.Context(), peer{2, "b2", "b2:9464"}, "/v1/groups/g", nil, nil).err, errNoOwnToken)
	sent, err := io.ReadAll(server)
	require.NoError(t, err)
	require.Empty(t, sent)
}
