//go:build unix

// Package jaeger runs a real Jaeger on dedicated loopback ports and queries its API, so that tests see the same traces
// as a user.
//
// The binary is built from the Go module proxy, using the module in the build directory, which pins Jaeger and its
// dependencies. The first build takes several minutes. Package jvm then caches the binary, keyed by the module's
// content. A build failure fails the test.
package jaeger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"text/template"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

const program = "github.com/jaegertracing/jaeger/cmd/jaeger"

// moduleDir finds the module that pins Jaeger by searching upward from the working directory.
func moduleDir() (string, error) {
	dir, err := os.Getwd()
	for err == nil {
		build := filepath.Join(dir, "test", "live", "jaeger", "build")
		if _, missing := os.Stat(filepath.Join(build, "go.mod")); missing == nil {
			return build, nil
		}
		if dir == filepath.Dir(dir) {
			err = errors.New("test/live/jaeger/build not found in any parent directory")
		}
		dir = filepath.Dir(dir)
	}
	return "", err
}

// Binary returns the path of the Jaeger binary, building it if it is not cached.
func Binary(ctx context.Context) (string, error) {
	module, err := moduleDir()
	if err != nil {
		return "", err
	}
	pinned, err := os.ReadFile(filepath.Join(module, "go.mod"))
	if err != nil {
		return "", err
	}
	dir, err := jvm.Cached("jaeger-"+jvm.Digest(pinned), func(dir string) error {
		// Jaeger need not be fast here, and disabling optimizations cuts the compile time by a third.
		const quick = "-N -l -dwarf=false"
		build := exec.CommandContext(ctx, "go", "build", "-gcflags=github.com/...="+quick, "-gcflags=go.opentelemetry.io/...="+quick,
			"-gcflags=gonum.org/...="+quick, "-ldflags", "-s -w", "-o", filepath.Join(dir, "jaeger"), program)
		build.Dir, build.Env = module, append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=readonly", "GOWORK=off")
		if out, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build Jaeger: %w\n%s", err, out)
		}
		return nil
	})
	return filepath.Join(dir, "jaeger"), err
}

// Server is a Jaeger instance whose traces survive a restart.
type Server struct {
	// GRPC and HTTP are the URLs of the OTLP receivers. Query is the URL of the query API.
	GRPC, HTTP, Query string

	tb      testing.TB
	program string
	dir     string
	process *exec.Cmd // nil while it is stopped
}

// New returns a Server that has not been started. It is stopped when the test ends.
func New(tb testing.TB) *Server {
	binary, err := Binary(tb.Context()) // a cold build can exceed the await timeout
	require.NoError(tb, err)
	ports, err := realkafka.FreePorts(3)
	require.NoError(tb, err)
	url := func(port int) string { return fmt.Sprintf("http://127.0.0.1:%d", port) }
	s := &Server{GRPC: url(ports[0]), HTTP: url(ports[1]), Query: url(ports[2]), tb: tb, program: binary, dir: tb.TempDir()}
	var b bytes.Buffer
	require.NoError(tb, configuration.Execute(&b, map[string]any{"GRPC": ports[0], "HTTP": ports[1], "Query": ports[2], "Dir": s.dir}))
	require.NoError(tb, os.WriteFile(s.configFile(), b.Bytes(), 0o600))
	tb.Cleanup(s.Stop)
	return s
}

// configuration is the template for a Jaeger configuration that runs an all-in-one process, with disk storage and no
// batching.
var configuration = template.Must(template.New("").Parse(`service:
  extensions: [jaeger_storage, jaeger_query]
  pipelines:
    traces:
      receivers: [otlp]
      exporters: [jaeger_storage_exporter]
  telemetry:
    metrics:
      level: none
    logs:
      level: warn
extensions:
  jaeger_storage:
    backends:
      disk:
        badger:
          directories:
            keys: {{.Dir}}/keys
            values: {{.Dir}}/values
          ephemeral: false
          consistency: true
  jaeger_query:
    enable_tracing: false
    storage:
      traces: disk
    http:
      endpoint: 127.0.0.1:{{.Query}}
    grpc:
      endpoint: 127.0.0.1:0
receivers:
  otlp:
    protocols:
      grpc:
        endpoint: 127.0.0.1:{{.GRPC}}
      http:
        endpoint: 127.0.0.1:{{.HTTP}}
exporters:
  jaeger_storage_exporter:
    trace_storage: disk
`))

func (s *Server) configFile() string { return filepath.Join(s.dir, "jaeger.yaml") }

func (s *Server) logFile() string { return filepath.Join(s.dir, "jaeger.log") }

// Start starts or restarts Jaeger and waits until its query API responds.
func (s *Server) Start() {
	out, err := os.OpenFile(s.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(s.tb, err)
	defer out.Close()
	s.process = exec.Command(s.program, "--config", s.configFile())
	s.process.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "OTEL_") }) // meant for the test's exporters
	s.process.Stdout, s.process.Stderr, s.process.Dir = out, out, s.dir
	jvm.DieWithParent(s.process)
	require.NoError(s.tb, s.process.Start())
	ready := func() bool {
		answer, err := http.Get(s.Query + "/api/services")
		if err != nil {
			return false
		}
		answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	}
	await.Until(s.tb, "Jaeger responds", func() error {
		if !ready() {
			return errors.New(s.String())
		}
		return nil
	})
}

// String returns Jaeger's log, for use in failure messages.
func (s *Server) String() string {
	text, err := os.ReadFile(s.logFile())
	return fmt.Sprintf("Jaeger at %s (%v):\n%s", s.Query, err, text)
}

// Stop stops Jaeger if it is running. Accepted traces are still available after the next Start.
func (s *Server) Stop() {
	if s.process == nil {
		return
	}
	require.NoError(s.tb, s.process.Process.Signal(syscall.SIGTERM))
	_ = s.process.Wait() // exiting on the signal is not a failure
	s.process = nil
}
