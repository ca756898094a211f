//go:build unix

package loopback

import (
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// connect returns both ends of a connection.
func connect(t testing.TB, host string) (client *net.TCPConn, server net.Conn) {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil && host == "::1" {
		t.Skip("the host has no IPv6")
	}
	require.NoError(t, err)
	defer l.Close()
	client, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	require.NoError(t, err)
	server, err = l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = client.Close(), server.Close() }) // the test may have closed them
	return client, server
}

func checkWithRealLsof(t *testing.T, server net.Conn) error {
	path, err := exec.LookPath("lsof")
	if err != nil {
		t.Skip("lsof is not installed")
	}
	return checkWithLsof(path, server.RemoteAddr().String(), server.LocalAddr().String())
}

func TestLsofFindsOwnUser(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "::1"} {
		t.Run(host, func(t *testing.T) {
			client, server := connect(t, host)
			require.NoError(t, checkWithRealLsof(t, server))
			require.NoError(t, client.Close())
			require.ErrorContains(t, checkWithRealLsof(t, server), "holds its socket", "only the server's end is left")
		})
	}
}

func TestLsofRejectsOtherUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can start a process as another user")
	}
	client, server := connect(t, "127.0.0.1")
	file, err := client.File()
	require.NoError(t, err)
	holder := exec.CommandContext(t.Context(), "sleep", "60")
	holder.ExtraFiles, holder.SysProcAttr = []*os.File{file}, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 1337, Gid: 1337}}
	require.NoError(t, holder.Start())
	t.Cleanup(func() { _ = holder.Wait() }) // the context kills it
	require.NoError(t, file.Close())
	require.NoError(t, client.Close())
	require.ErrorContains(t, checkWithRealLsof(t, server), "no process of UID 0 holds its socket")
}

func TestNoClientIsTrustedWithoutLsof(t *testing.T) {
	_, server := connect(t, "127.0.0.1")
	err := checkWithLsof(filepath.Join(t.TempDir(), "lsof"), server.RemoteAddr().String(), server.LocalAddr().String())
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestListsSocket(t *testing.T) {
	client, server := netip.MustParseAddrPort("127.0.0.1:50000"), netip.MustParseAddrPort("127.0.0.1:9464")
	for name, want := range map[string]bool{
		"127.0.0.1:50000->127.0.0.1:9464":                   true,
		"[::ffff:127.0.0.1]:50000->[::ffff:127.0.0.1]:9464": true,
		"127.0.0.1:9464->127.0.0.1:50000":                   false,
		"127.0.0.1:50000->127.0.0.1:946":                    false,
		"[::1]:50000->[::1]:9464":                           false,
		"127.0.0.1:50000":                                   false,
	} {
		assert.Equal(t, want, listsSocket("p7\nf3\nn"+name+"\n", client, server), name)
	}
}
