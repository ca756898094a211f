package privacy

import (
	"bytes"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/launch"
)

// proxyTarget is the environment variable that turns the test binary into a proxy to that address.
const proxyTarget = "PRIVACY_PROXY_TARGET"

func TestMain(m *testing.M) {
	target := os.Getenv(proxyTarget)
	if target == "" {
		os.Exit(m.Run())
	}
	l, err := net.FileListener(os.NewFile(3, "listener"))
	if err != nil {
		panic(err)
	}
	relay(l, target, func() io.Writer { return io.Discard })
}

// relay forwards opaque TCP to target until l is closed. It copies each direction of each connection to a writer from record.
func relay(l net.Listener, target string, record func() io.Writer) {
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, io.TeeReader(from, record())) // any error ends the connection
		_ = to.Close()
	}
	for {
		client, err := l.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", target)
		if err != nil {
			_ = client.Close()
			continue
		}
		go forward(server, client)
		go forward(client, server)
	}
}

func listen(t *testing.T) *net.TCPListener {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, l.Close()) })
	return l
}

// proxy starts a process that forwards connections to target, as a service mesh's proxy does, and returns its address.
func (f *fleet) proxy(as user, target string) (address string) {
	l := listen(f.t)
	socket, err := l.File()
	require.NoError(f.t, err)
	defer socket.Close()
	cmd := exec.Command(filepath.Join(f.dir, "proxy"))
	cmd.Env, cmd.ExtraFiles, cmd.SysProcAttr = []string{proxyTarget + "=" + target}, []*os.File{socket}, as.attributes()
	launch.ForTest(f.t, cmd)
	return l.Addr().String()
}

// capture holds the bytes that passed through relays. It is safe for concurrent use.
type capture struct {
	mu      sync.Mutex
	streams []*stream
}

// stream is one direction of one connection.
type stream struct {
	capture *capture
	bytes   []byte
}

func (s *stream) Write(b []byte) (int, error) {
	s.capture.mu.Lock()
	defer s.capture.mu.Unlock()
	s.bytes = append(s.bytes, b...)
	return len(b), nil
}

// tap starts a recording relay to target, and returns its address.
func (c *capture) tap(t *testing.T, target string) (address string) {
	l := listen(t)
	go relay(l, target, func() io.Writer {
		c.mu.Lock()
		defer c.mu.Unlock()
		s := &stream{capture: c}
		c.streams = append(c.streams, s)
		return s
	})
	return l.Addr().String()
}

func (c *capture) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all bytes.Buffer
	for _, s := range c.streams {
		all.Write(s.bytes)
	}
	return all.String()
}
