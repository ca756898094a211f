//go:build e2e && linux

package notifications

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// sidecar is the `kraftside run` process of one broker. It can be killed and restarted.
type sidecar struct {
	binary  string
	flags   []string
	env     []string        // the entire environment
	log     string          // every run appends to this file
	process *launch.Process // the latest run
	// url is the base URL of the sidecar's API and web UI. The link in a message therefore identifies its sender.
	url   string
	store string
}

// startSidecars starts one sidecar per broker, each with its own binary and with env as its environment. Sidecar N listens
// on 127.0.0.N.
func (s *scenario) startSidecars(binaries []string, sourceFlags func(*scenario, int32) []string, env ...string) {
	port := freePort(s.t)
	s.sidecars = map[int32]*sidecar{}
	for i, id := range s.BrokerIDs() {
		address := fmt.Sprintf("127.0.0.%d:%d", id, port)
		c := &sidecar{url: "http://" + address, store: filepath.Join(s.t.TempDir(), "store")}
		c.binary, c.env, c.log = binaries[i], env, filepath.Join(s.logDir, fmt.Sprintf("sidecar-%d.log", id))
		c.flags = []string{
			"--node-id", fmt.Sprint(id), "--cluster-name", clusterName, "--store.dir", c.store,
			"--kafka.bootstrap", strings.Join(s.Bootstrap(), ","),
			"--http.listen", address, "--peers.address", fmt.Sprintf("127.0.0.{id}:%d", port), "--admin.listen=",
			"--notify.for", notifyFor.String(), "--notify.pause", notifyPause.String(), "--notify.ui-url", c.url,
		}
		c.flags, s.sidecars[id] = append(c.flags, sourceFlags(s, id)...), c
		c.start(s.t)
		s.t.Cleanup(func() { c.process.Close() })
	}
	for _, c := range s.sidecars {
		c.awaitReady(s.t)
	}
}

func (c *sidecar) start(t *testing.T) {
	cmd := launch.Sidecar(c.binary, c.flags...)
	cmd.Env = append([]string{}, c.env...)
	process, err := launch.Start(cmd, c.log)
	require.NoError(t, err)
	c.process = process
}

// kill sends SIGKILL, and fails the test if the sidecar has already exited.
func (c *sidecar) kill(t *testing.T) {
	require.NoError(t, c.process.Kill(), "see %s", c.log)
}

func (c *sidecar) awaitReady(t *testing.T) {
	await.Until(t, "the sidecar is ready; see "+c.log, func() error {
		_, err := launch.Get(c.url + "/readyz")
		return err
	})
}

// query decodes a response of the sidecar's API.
func query[T any](c *sidecar, path string) (out T, err error) {
	body, err := launch.Get(c.url + path)
	if err == nil {
		err = json.Unmarshal(body, &out)
	}
	return out, err
}

func freePort(t *testing.T) int {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	return ports[0]
}
