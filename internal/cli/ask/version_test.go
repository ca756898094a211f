package ask

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
)

const isOlder = "the instance runs an older, incompatible release of kraftside; use the same release for this command and the instance"

// release060 responds as release 0.6.0 does, without a protocol version.
func release060(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Kraftside-Cluster", "c")
	fmt.Fprint(w, `{"groups":[{"group":"misread"}]}`)
}

func TestInstanceOfAnotherVersion(t *testing.T) {
	older := httptest.NewServer(http.HandlerFunc(release060))
	defer older.Close()
	current := serve(t, map[string]string{"/v1/groups?limit=1000": `{"groups":[{"group":"g"}]}`})

	_, err := newClient(t, Config{}, older).Groups(t.Context(), Query{})
	require.ErrorContains(t, err, isOlder)
	require.Equal(t, cli.Failed, cli.ExitCode(err))

	list, err := newClient(t, Config{}, older, current).Groups(t.Context(), Query{})
	require.NoError(t, err)
	require.Len(t, list.Groups, 1)
	require.Equal(t, "g", list.Groups[0].Group)
	require.Contains(t, list.Missing[0].Error, isOlder)

	// Behind a forwarded port, the client tries the next pod.
	pods := []*httptest.Server{older, current}
	list, err = newClient(t, Config{
		Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, pods[0].Listener.Addr().String())
		},
		Next: func() bool { pods = pods[1:]; return len(pods) > 0 },
	}, older).Groups(t.Context(), Query{})
	require.NoError(t, err)
	require.Equal(t, "g", list.Groups[0].Group)
}

func TestProxyNoticesAnotherVersion(t *testing.T) {
	var isReplaced atomic.Bool
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isReplaced.Load() {
			release060(w, r)
		} else {
			asSidecar(release060)(w, r)
		}
	}))
	defer s.Close()
	page, err := newClient(t, Config{}, s).Page(t.Context())
	require.NoError(t, err)
	isReplaced.Store(true)
	w := httptest.NewRecorder()
	page.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/status", nil))
	require.Equal(t, http.StatusBadGateway, w.Code)
	require.Contains(t, w.Body.String(), isOlder)
}
