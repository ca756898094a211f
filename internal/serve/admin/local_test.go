package admin

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// sourcedConn is a connection with the given source address instead of its own.
type sourcedConn struct {
	net.Conn
	source string
}

func (c sourcedConn) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.ParseIP(c.source), Port: 50000}
}

func TestLocalOnly(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	require.NoError(t, os.WriteFile(users, []byte("alice:a\n"), 0o600))
	for _, c := range []struct {
		name, source string
		localOnly    bool
		login        Login
		served       bool
	}{
		{name: "local client", localOnly: true, served: true},
		{name: "local client of an unknown user", source: "::1", localOnly: true},
		{name: "Istio proxy", source: "127.0.0.6", localOnly: true},
		{name: "anonymous access", source: "127.0.0.6", served: true},
		{name: "authentication", source: "127.0.0.6", localOnly: true, login: Login{Mechanisms: []string{Plain}, UsersFile: users}, served: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			logged := &log{}
			e := newEndpoint(t, func(o *Options) {
				o.LocalOnly, o.Login, o.Log = c.localOnly, c.login, slog.New(slog.NewTextHandler(logged, nil))
			})
			l, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)
			defer l.Close()
			client, err := net.Dial("tcp", l.Addr().String())
			require.NoError(t, err)
			server, err := l.Accept()
			require.NoError(t, err)
			if c.source != "" {
				server = sourcedConn{server, c.source}
			}
			done := make(chan struct{})
			go func() {
				defer close(done)
				defer server.Close()
				e.server.serveConn(t.Context(), server, 1)
			}()
			_, err = client.Write(framed(0, 18, 0, 0, 0, 0, 0, 1, 0, 0)) // ApiVersions v0
			if err == nil {
				_, err = client.Read(make([]byte, 4))
			}
			require.NoError(t, client.Close())
			<-done
			require.Equal(t, c.served, err == nil, err)
			if !c.served {
				require.Contains(t, logged.String(), "admin.allow-anonymous")
			}
		})
	}
}
