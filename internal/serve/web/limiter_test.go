package web

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
)

func TestSlowClientsDoNotBlockOthers(t *testing.T) {
	large := make([]byte, 32<<20) // exceeds the socket buffers
	for name, request := range map[string]string{
		"sending":   "POST /slow HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n[",
		"receiving": "GET /slow HTTP/1.1\r\nHost: localhost\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			limits := newLimiter()
			h := limits.limit(func(w http.ResponseWriter, r *http.Request) error {
				if r.URL.Path != "/slow" {
					return nil
				}
				if _, err := readBody(w, r, "plan"); err != nil {
					return err
				}
				_, _ = w.Write(large) // fails once the client is disconnected
				return nil
			})
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { h.serve(w, r, r.Method) }))
			defer server.Close()
			for range 20 {
				conn, err := net.Dial("tcp", server.Listener.Addr().String())
				require.NoError(t, err)
				defer conn.Close()
				_, err = fmt.Fprint(conn, request)
				require.NoError(t, err)
			}
			await.True(t, "the slow clients hold all slots", func() bool {
				limits.clients.mu.Lock()
				defer limits.clients.mu.Unlock()
				return len(limits.clients.transferring) == maxRequests
			})
			response, err := http.Get(server.URL + "/v1/status")
			require.NoError(t, err)
			require.NoError(t, response.Body.Close())
			require.Equal(t, http.StatusOK, response.StatusCode)
		})
	}
}
