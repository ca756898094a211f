//go:build unix

package testbed

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/launch"
)

// Sidecar is a `kraftside run` that can be stopped and started again. Its settings may be changed before each start.
type Sidecar struct {
	Binary string
	// Address is the HOST:PORT of the HTTP API. AdminAddress is that of the Admin API endpoint, which is disabled if it is empty.
	Address, AdminAddress string
	// Store is the store directory. If it is empty, the sidecar has the default or the one in Flags.
	Store string
	Flags []string
	// Env is the entire environment, because the developer's OTEL_ and KRAFTSIDE_ variables would change the configuration.
	Env []string
	// LogFile receives the output of every run.
	LogFile string
	// Process is the latest run, or nil before the first.
	Process *launch.Process
}

// NewSidecar returns a sidecar without peers that has not been started. Its log is printed if the test fails.
func NewSidecar(t *testing.T, flags ...string) *Sidecar {
	s := &Sidecar{Binary: kraftsidebin.Path(t), Address: FreeAddress(t), Flags: flags, LogFile: filepath.Join(t.TempDir(), "log")}
	t.Cleanup(func() {
		if t.Failed() && s.Process != nil {
			t.Logf("log of the sidecar with %v:\n%s", s.Flags, s.Process.Log())
		}
	})
	return s
}

// StartSidecar is like NewSidecar, but also starts the sidecar.
func StartSidecar(t *testing.T, flags ...string) *Sidecar {
	s := NewSidecar(t, flags...)
	s.Start(t)
	return s
}

// URL returns the base URL of the HTTP API and the web UI.
func (s *Sidecar) URL() string { return "http://" + s.Address }

// Start starts the process, and kills it when the test ends. It does not wait until the sidecar listens.
func (s *Sidecar) Start(t *testing.T) {
	flags := []string{"--http.listen", s.Address, "--admin.listen=" + s.AdminAddress}
	if s.Store != "" {
		flags = append(flags, "--store.dir", s.Store)
	}
	cmd := launch.Sidecar(s.Binary, slices.Concat(flags, s.Flags)...)
	cmd.Env = append([]string{}, s.Env...) // a nil Env would be inherited
	process, err := launch.Start(cmd, s.LogFile)
	require.NoError(t, err)
	t.Cleanup(process.Close)
	s.Process = process
}

// AwaitReady waits until the readiness probe succeeds. It fails the test if the sidecar exits before that.
func (s *Sidecar) AwaitReady(t *testing.T) {
	await.Until(t, "the sidecar is ready; see "+s.LogFile, func() error {
		select {
		case <-s.Process.Exited():
			t.Fatalf("the sidecar exited: %v\n%s", s.Process.Wait(), s.Process.Log())
		default:
		}
		_, err := launch.Get(s.URL() + "/readyz")
		return err
	})
}

// Stop sends SIGTERM. It fails the test if the sidecar had already exited, or if its exit code is not 0.
func (s *Sidecar) Stop(t *testing.T) { require.NoError(t, s.Process.Stop(), "see %s", s.LogFile) }

// Kill sends SIGKILL. It fails the test if the sidecar had already exited.
func (s *Sidecar) Kill(t *testing.T) { require.NoError(t, s.Process.Kill(), "see %s", s.LogFile) }

// Text runs a command against the sidecar, and returns its standard output. Findings are not an error.
func (s *Sidecar) Text(t *testing.T, args ...string) (string, error) {
	out, _, err := Answer(t, slices.Concat(args, []string{"--server", s.URL()})...)
	return out, err
}

// Decode runs a command against the sidecar with -o json, and decodes its output.
func (s *Sidecar) Decode(t *testing.T, to any, args ...string) error {
	out, err := s.Text(t, slices.Concat(args, []string{"-o", "json"})...)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(out), to)
}

// Query decodes a response of a sidecar's HTTP API.
func Query[T any](s *Sidecar, path string) (out T, err error) {
	body, err := launch.Get(s.URL() + path)
	if err == nil {
		err = json.Unmarshal(body, &out)
	}
	return out, err
}
