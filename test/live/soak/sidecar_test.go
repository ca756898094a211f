//go:build e2e && linux

package soak

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// survivor is the broker whose sidecar is never killed.
	survivor = 1
	// onDisk is the broker whose sidecar reads __consumer_offsets from the log directory.
	onDisk = 1

	token = "soak-test-token-0123456789abcdef"
	// queryTimeout is several times the timeout for peers, after which a sidecar responds with what it has.
	queryTimeout = 15 * time.Second
)

// sidecar is a `kraftside run` process, and the proxies through which it connects to everything else.
type sidecar struct {
	id           int32
	address      string
	binary       string
	flags        []string
	store, log   string
	kafka, peers *proxy.Proxy    // outgoing connections
	incoming     *proxy.Proxy    // connections from peers
	receiver     string          // URL of the OTLP receiver
	webhook      string          // URL
	process      *launch.Process // the latest run
}

// build compiles the released sidecar binary with testdata/overlay.go added, and returns its path.
func build(t *testing.T) string {
	dir := t.TempDir()
	binary, overlay := filepath.Join(dir, "kraftside"), filepath.Join(dir, "overlay.json")
	const files = `{"Replace": {"../../../cmd/kraftside/overlay.go": "testdata/overlay.go"}}`
	require.NoError(t, os.WriteFile(overlay, []byte(files), 0o600))
	tags := "grpcnotrace,beside"
	if *hasDetectors {
		tags += ",detectors"
	}
	out, err := exec.CommandContext(t.Context(), "go", "build", "-tags", tags, "-overlay", overlay,
		"-o", binary, "../../../cmd/kraftside").CombinedOutput()
	require.NoError(t, err, "%s", out)
	return binary
}

// startSidecars starts one sidecar per broker, each with a different combination of log sources.
func (s *soak) startSidecars(binary string) {
	ports, err := realkafka.FreePorts(1)
	require.NoError(s.t, err)
	tokens := filepath.Join(s.t.TempDir(), "tokens")
	require.NoError(s.t, os.WriteFile(tokens, []byte(token), 0o600))
	settings := filepath.Join(s.t.TempDir(), "kraftside.yaml")
	require.NoError(s.t, os.WriteFile(settings, []byte("groups: {rules: [{match: ^"+withObjective+"$, max-lag: 90s}]}"), 0o600))
	// Sidecar B listens on 127.0.0.B. Sidecar A reaches it through its own proxy at 127.0.A.B, and then through B's
	// proxy at 127.0.9.B.
	address := func(network int32, host any) string { return fmt.Sprintf("127.0.%d.%v:%d", network, host, ports[0]) }
	const incoming = 9
	s.sidecars = map[int32]*sidecar{}
	for _, id := range s.BrokerIDs() {
		c := &sidecar{
			id: id, binary: binary, address: address(0, id), store: filepath.Join(s.t.TempDir(), "store"),
			log:   filepath.Join(s.dir, fmt.Sprintf("sidecar-%d.log", id)),
			kafka: proxy.New(s.t), peers: proxy.New(s.t), incoming: proxy.New(s.t), receiver: s.newReceiver(id),
		}
		c.incoming.TCP(address(incoming, id), c.address)
		var brokers, controllers []string
		for _, b := range s.BrokerIDs() {
			c.peers.TCP(address(id, b), address(incoming, b))
			brokers = append(brokers, c.kafka.Kafka(s.Address(b), nil))
		}
		for _, n := range s.ControllerIDs() {
			controllers = append(controllers, fmt.Sprintf("%d@%s", n, c.kafka.Kafka(s.Address(n), nil)))
		}
		c.flags = []string{
			"--node-id", fmt.Sprint(id), "--kafka.bootstrap", strings.Join(brokers, ","),
			"--store.dir", c.store, "--admin.listen=", "--telemetry.otlp.protocol", "http",
			"--http.listen", c.address, "--http.token-file", tokens, "--http.trust-loopback=false",
			"--peers.address", address(id, "{id}"), "--config", settings, "--notify.groups.include", "^service-",
		}
		c.webhook = fmt.Sprint(s.webhook.URL, "/sidecar-", id)
		switch id {
		case onDisk:
			c.flags = append(c.flags, "--metadata.dir", s.LogDir(id), "--offsets.source", "dir")
		case 2:
			c.flags = append(c.flags, "--metadata.controllers", strings.Join(controllers, ","))
		default:
			c.flags = append(c.flags, "--metadata.dir", s.LogDir(id))
		}
		s.sidecars[id] = c
		require.NoError(s.t, c.start(await.Context(s.t)))
		s.t.Cleanup(c.kill)
	}
}

// start starts the process and waits until it serves HTTP.
func (c *sidecar) start(ctx context.Context) error {
	cmd := launch.Sidecar(c.binary, slices.Concat(c.flags, []string{"--telemetry.otlp.endpoint", c.receiver})...)
	cmd.Dir = filepath.Dir(c.log)
	cmd.Env = []string{"KRAFTSIDE_NOTIFY_WEBHOOK_URL=" + c.webhook} // other OTEL_ and KRAFTSIDE_ variables would change the configuration
	process, err := launch.Start(cmd, c.log)
	if err != nil {
		return err
	}
	c.process = process
	for {
		_, err := c.request("/healthz", "")
		if err == nil || pause.For(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// kill ignores a process that has already exited, because the queries detect that.
func (c *sidecar) kill() { c.process.Close() }

// refusal is an error response.
type refusal api.ErrorBody

func (r *refusal) Error() string { return r.Code + ": " + r.Message }

// request sends a GET request, or a POST request if there is a body. It returns a *refusal unless the status is 200.
func (c *sidecar) request(path, body string) ([]byte, error) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	req, err := http.NewRequest(method, "http://"+c.address+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := (&http.Client{Timeout: queryTimeout}).Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode == http.StatusOK {
		return content, err
	}
	var failure api.Error
	if json.Unmarshal(content, &failure) != nil {
		failure.Error = api.ErrorBody{Code: resp.Status, Message: string(content)}
	}
	return nil, (*refusal)(&failure.Error)
}

// fetch is like request, but decodes the response.
func fetch[T any](c *sidecar, path, body string) (out T, err error) {
	content, err := c.request(path, body)
	if err == nil {
		err = json.Unmarshal(content, &out)
	}
	return out, err
}

// checkLogs fails the test if a sidecar panicked. The released binary recovers from a panic and only logs it.
func (s *soak) checkLogs() {
	for _, c := range s.sidecars {
		log, err := os.ReadFile(c.log)
		require.NoError(s.t, err)
		assert.False(s.t, bytes.Contains(log, []byte("panic")), "%s mentions a panic", c.log)
	}
}
