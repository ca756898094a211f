// Package recorded holds a recording of a real cluster that earlier versions of the demo replayed. It shows more kinds of groups,
// rebalances and problems than the demo does, and it is never recorded again, so tests can rely on its details.
package recorded

import (
	_ "embed" // of the recording
	"net"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/serve/admin"
	"github.com/kraftside/kraftside/internal/serve/web"
)

// SixGroups has three brokers, and groups of all four types. It shows a poison pill, a quota, a slow consumer, a rolling deployment,
// changes to racks and topics, and an unregistered broker that leaves hashes stale. Its manifest lists the steps.
//
//go:embed testdata/six-groups.zip
var SixGroups []byte

// Play plays a recording to its end. The player is closed when the test ends.
func Play(t testing.TB, archive []byte) *demo.Player {
	p := play(t, archive)
	t.Cleanup(func() { require.NoError(t, p.Close()) })
	return p
}

func play(t testing.TB, archive []byte) *demo.Player {
	r, err := demo.Read(archive)
	require.NoError(t, err)
	p, err := demo.New(r, demo.Options{})
	require.NoError(t, err)
	_, err = p.Play(t.Context())
	require.NoError(t, err)
	return p
}

// served holds the player of each recording that has been served, by the content of its archive. Servers only read a player, so all
// tests of a process share one.
var served = struct {
	sync.Mutex
	players map[string]*demo.Player
}{players: make(map[string]*demo.Player)}

// playOnce is like Play, but returns the same player to every test, and never closes it.
func playOnce(t testing.TB, archive []byte) *demo.Player {
	served.Lock()
	defer served.Unlock()
	p := served.players[string(archive)]
	if p == nil {
		p = play(t, archive)
		served.players[string(archive)] = p
	}
	return p
}

// ServeAdmin plays a recording, and serves the Admin API endpoint as the demo does until the test ends. It returns its HOST:PORT.
func ServeAdmin(t testing.TB, archive []byte) string {
	endpoint, err := admin.New(recording.Of(playOnce(t, archive)).AdminOptions())
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	ended := make(chan error, 1)
	go func() { ended <- endpoint.Serve(t.Context(), l) }()
	t.Cleanup(func() { require.NoError(t, <-ended) })
	return l.Addr().String()
}

// Serve plays a recording, and serves the web UI and the HTTP API as the demo does until the test ends. It returns the server's URL.
func Serve(t testing.TB, archive []byte) string {
	sidecar, err := web.New(recording.Of(playOnce(t, archive)).WebOptions("test"))
	require.NoError(t, err)
	server := httptest.NewServer(sidecar)
	t.Cleanup(func() {
		server.CloseClientConnections() // of event streams
		server.Close()
	})
	return server.URL
}
