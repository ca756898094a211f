//go:build unix

package realkafka

import (
	"encoding/base64"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
)

// script returns a command line that a node runs in place of Kafka. Scripts use only shell builtins, because make test
// must pass with nothing else on the PATH.
func script(text string) []string { return []string{"sh", "-c", text} }

// blocked returns a command that blocks until the shell is stopped, by opening a pipe that has no writer.
func blocked(t *testing.T) string {
	pipe := filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	return "read line <'" + pipe + "'"
}

func newNode(t *testing.T) *node {
	n := &node{id: 1, role: roleBroker, dir: t.TempDir()}
	t.Cleanup(func() { require.NoError(t, n.kill()) })
	return n
}

func TestNodeStartsAgain(t *testing.T) {
	n := newNode(t)
	ctx := await.Context(t)
	require.NoError(t, n.start(script("echo Kafka Server started; "+blocked(t))))
	require.NoError(t, n.await(ctx, "start", n.started))
	require.ErrorContains(t, n.start(script("true")), "is running")
	require.NoError(t, n.stop(ctx))
	require.False(t, n.running())
	require.ErrorContains(t, n.stop(ctx), "is not running")

	// The previous process's output must not count for the next one.
	require.NoError(t, n.start(script(blocked(t))))
	started, err := n.started()
	require.NoError(t, err)
	require.False(t, started)
	require.NoError(t, n.kill())
	require.NoError(t, n.kill())
}

func TestNodeThatEndsIsAnErrorWithItsLog(t *testing.T) {
	n := newNode(t)
	ctx := await.Context(t)
	require.NoError(t, n.start(script("echo 12:00 ERROR disk is full; i=0; while [ $((i += 1)) -le 100 ]; do echo line $i; done; exit 3")))
	err := n.await(ctx, "start", n.started)
	require.ErrorContains(t, err, "broker-1 exited before it could start: exit status 3")
	require.ErrorContains(t, err, "ERROR disk is full\nline 76\n")
	require.ErrorContains(t, err, "line 100")
}

func TestDefaults(t *testing.T) {
	c := Config{}.withDefaults()
	require.Equal(t, []string{"rack-1", "rack-2", "rack-3"}, c.Racks)
	require.Equal(t, 3, c.Controllers)
	require.Equal(t, "1", Config{Brokers: 1}.withDefaults().shared()["offsets.topic.replication.factor"])
	require.NotEmpty(t, Config{Version: "4.1.2"}.formatFeatures())
	require.Empty(t, Config{Version: "4.0.2"}.formatFeatures())
	require.Empty(t, Config{Version: "4.2.1"}.formatFeatures())
}

func TestSecuredListener(t *testing.T) {
	s := &Security{Protocol: "SASL_SSL", Users: map[string]string{"bob": "b", "alice": `a"b`}}
	p := s.properties(&node{role: roleController, dir: "/d"})
	require.Equal(t, `org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="a\"b" user_bob="b";`,
		p["listener.name.secured_controller.plain.sasl.jaas.config"])
	require.Equal(t, "/d/key.pem", p["listener.name.secured_controller.ssl.keystore.location"])
	require.NotContains(t, p, "listener.name.secured_controller.ssl.client.auth")
}

func TestUnsecuredToken(t *testing.T) {
	token, err := UnsecuredToken("alice")
	require.NoError(t, err)
	parts := strings.Split(token, ".")
	require.Len(t, parts, 3)
	claims, err := base64.RawURLEncoding.DecodeString(parts[1])
	require.NoError(t, err)
	require.Contains(t, string(claims), `"sub":"alice"`)
}

func TestFreePorts(t *testing.T) {
	ports, err := FreePorts(20)
	require.NoError(t, err)
	require.Len(t, ports, 20)
	for i, p := range ports {
		require.Equal(t, ports[0]+i, p)
		require.GreaterOrEqual(t, p, lowestPort)
		require.Less(t, p, highestPort)
		require.False(t, claim(p), "the port is reserved even though nothing is listening yet")
	}
}
