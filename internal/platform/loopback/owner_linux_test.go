package loopback

import (
	"io"
	"net"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func check(server net.Conn) error {
	return CheckClient(server.RemoteAddr().String(), server.LocalAddr().String())
}

func TestOwnUserUntilTheSocketIsClosed(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "127.0.0.2", "::1"} {
		t.Run(host, func(t *testing.T) {
			client, server := connect(t, host)
			require.NoError(t, check(server))
			require.NoError(t, client.CloseWrite())
			require.NoError(t, check(server), "a half-closed socket still has its owner")
			require.NoError(t, client.Close())
			_, err := io.ReadAll(server)
			require.NoError(t, err)
			require.ErrorIs(t, check(server), errClosed, "FIN_WAIT2")
			require.NoError(t, server.Close())
			require.ErrorIs(t, check(server), errClosed, "TIME_WAIT")
		})
	}
}

func TestListenerOnTheClientsPort(t *testing.T) {
	client, server := connect(t, "127.0.0.1")
	require.NoError(t, client.SetLinger(0))
	require.NoError(t, client.Close())
	require.ErrorIs(t, check(server), unix.ENOENT)

	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	require.ErrorIs(t, CheckClient(l.Addr().String(), server.LocalAddr().String()), errClosed)
}

// Java connects to IPv4 addresses with an IPv6 socket.
func TestMappedClient(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Skip("the host has no IPv6")
	}
	defer unix.Close(fd)
	address := l.Addr().(*net.TCPAddr)
	require.NoError(t, unix.Connect(fd, &unix.SockaddrInet6{Port: address.Port, Addr: address.AddrPort().Addr().As16()}))
	server, err := l.Accept()
	require.NoError(t, err)
	defer server.Close()
	require.NoError(t, check(server))
}

func TestOtherUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a socket to another user")
	}
	client, server := connect(t, "127.0.0.1")
	file, err := client.File()
	require.NoError(t, err)
	defer file.Close()
	require.NoError(t, file.Chown(1337, 1337))
	require.EqualError(t, check(server), "the local client runs as UID 1337, and kraftside as UID 0")
}

func BenchmarkCheckClient(b *testing.B) {
	_, server := connect(b, "127.0.0.1")
	for b.Loop() {
		require.NoError(b, check(server))
	}
}
