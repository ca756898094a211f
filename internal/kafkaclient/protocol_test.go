package kafkaclient

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
)

// respondWith returns the address of a server that sends the same response on every connection.
func respondWith(t *testing.T, response string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = io.WriteString(conn, response)
			_, _ = io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestOtherProtocols(t *testing.T) {
	for _, prefix := range []string{"kafka", "controllers"} {
		for response, want := range map[string][2]string{
			"\x15\x03\x03\x00\x02\x02P":    {"a TLS alert", "require TLS: set the chart value config." + prefix + ".tls.enabled to true"},
			"HTTP/1.1 400 Bad Request\r\n": {"HTTP", "not a Kafka listener"},
			"SSH-2.0-OpenSSH_9.6\r\n":      {"an unknown protocol", "not a Kafka listener"},
		} {
			security := config.Security{TLS: config.TLS{Enabled: config.Off}, SASL: config.SASL{Mechanism: config.NoSASL}, IsFromChart: true}
			a := New(prefix, security, "")
			client, err := a.NewClient([]string{respondWith(t, response)})
			require.NoError(t, err)
			err = client.Ping(t.Context())
			client.Close()
			require.EqualError(t, err, "the server responded with "+want[0])
			require.Contains(t, a.Advice(err), want[1])
		}
	}
}

func TestLargeResponseIsNotAnotherProtocol(t *testing.T) {
	require.NoError(t, otherProtocol([]byte{0x10, 0, 0, 0})) // 256 MiB
}
