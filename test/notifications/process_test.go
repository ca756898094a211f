//go:build e2e && linux

package notifications

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/jvm"
	"github.com/kraftside/kraftside/test/realkafka"
)

// process is a server that can be killed and restarted. Every run appends to the same log file.
type process struct {
	command []string
	env     []string // the entire environment
	log     string
	cmd     *exec.Cmd
}

func (p *process) start(t *testing.T) {
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	require.NoError(t, err)
	defer log.Close()
	p.cmd = exec.Command(p.command[0], p.command[1:]...)
	p.cmd.Stdout, p.cmd.Stderr, p.cmd.Env = log, log, append([]string{}, p.env...)
	jvm.DieWithParent(p.cmd)
	require.NoError(t, p.cmd.Start())
}

// stop sends SIGKILL and waits for the process to exit.
func (p *process) stop() {
	_ = p.cmd.Process.Kill() // it may have exited already
	_ = p.cmd.Wait()
}

// sidecar is the `kraftside run` process of one broker.
type sidecar struct {
	process
	// url is the base URL of the sidecar's API and web UI. The link in a message therefore identifies its sender.
	url   string
	store string
}

// startSidecars starts one sidecar per broker, with env as its environment. Sidecar N listens on 127.0.0.N.
func (s *scenario) startSidecars(binary string, env ...string) {
	port := freePort(s.t)
	s.sidecars = map[int32]*sidecar{}
	for _, id := range s.BrokerIDs() {
		address := fmt.Sprintf("127.0.0.%d:%d", id, port)
		c := &sidecar{url: "http://" + address, store: filepath.Join(s.t.TempDir(), "store")}
		c.env, c.log = env, filepath.Join(s.logDir, fmt.Sprintf("sidecar-%d.log", id))
		c.command = []string{
			binary, "run", "--node-id", fmt.Sprint(id), "--cluster-name", clusterName, "--store.dir", c.store,
			"--kafka.bootstrap", strings.Join(s.Bootstrap(), ","), "--metadata.dir", s.LogDir(id),
			"--http.listen", address, "--peers.address", fmt.Sprintf("127.0.0.{id}:%d", port), "--admin.listen=",
			"--notify.for", notifyFor.String(), "--notify.pause", notifyPause.String(), "--notify.ui-url", c.url,
		}
		s.sidecars[id] = c
		c.start(s.t)
		s.t.Cleanup(c.stop)
	}
	for _, c := range s.sidecars {
		c.awaitReady(s.t)
	}
}

// kill sends SIGKILL, and fails the test if the sidecar has already exited.
func (c *sidecar) kill(t *testing.T) {
	c.stop()
	require.Equal(t, "signal: killed", c.cmd.ProcessState.String(), "the sidecar exited by itself; see %s", c.log)
}

func (c *sidecar) awaitReady(t *testing.T) {
	await.Until(t, "the sidecar is ready; see "+c.log, func() error {
		_, err := get(c.url + "/readyz")
		return err
	})
}

// query decodes a response of the sidecar's API.
func query[T any](c *sidecar, path string) (out T, err error) {
	body, err := get(c.url + path)
	if err == nil {
		err = json.Unmarshal(body, &out)
	}
	return out, err
}

// get returns the body of a response with status 200.
func get(url string) ([]byte, error) {
	resp, err := (&http.Client{Timeout: 15 * time.Second}).Get(url)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, body)
	}
	return body, err
}

func freePort(t *testing.T) int {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	return ports[0]
}
