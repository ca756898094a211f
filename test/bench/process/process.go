// Package process runs the sidecar as a separate process for benchmarks. It builds and starts the binary, waits until
// it is ready, and reads its resource usage from /proc.
package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// Build compiles the sidecar's two binaries into dir as `make build` does, and returns the path of kraftside.
// The working directory must be in the project.
func Build(ctx context.Context, dir string) (binary string, err error) {
	binary = filepath.Join(dir, "kraftside")
	const commands = "github.com/kraftside/kraftside/cmd/"
	b := exec.CommandContext(ctx, "go", "build", "-tags", "grpcnotrace,beside", "-o", dir+"/", commands+"kraftside", commands+"sidecar")
	b.Env = append(b.Environ(), "CGO_ENABLED=0")
	b.Stderr = os.Stderr
	if err := b.Run(); err != nil {
		return "", fmt.Errorf("build the sidecar: %w", err)
	}
	return binary, os.Rename(filepath.Join(dir, "sidecar"), binary+"-run")
}

// Kafka returns the flags that point a sidecar at the given brokers and controllers.
func Kafka(brokers, controllers []string) []string {
	return []string{"--kafka.bootstrap", strings.Join(brokers, ","), "--metadata.controllers", strings.Join(controllers, ",")}
}

// Sidecar is a running sidecar process. It is safe for concurrent use.
type Sidecar struct {
	*launch.Process
	HTTP  string // HOST:PORT of the HTTP server
	Admin string // HOST:PORT of the Admin API endpoint

	client http.Client
}

// Start runs `kraftside run` with the given flags on free loopback ports. Warnings and errors are logged to standard
// error. The process is killed when ctx is done. Use Stop for a graceful shutdown.
func Start(ctx context.Context, binary string, flags ...string) (*Sidecar, error) {
	ports, err := realkafka.FreePorts(2)
	if err != nil {
		return nil, err
	}
	s := &Sidecar{HTTP: fmt.Sprintf("127.0.0.1:%d", ports[0]), Admin: fmt.Sprintf("127.0.0.1:%d", ports[1])}
	cmd := launch.Sidecar(binary, append([]string{"--http.listen", s.HTTP, "--admin.listen", s.Admin, "--log.level", "warn"}, flags...)...)
	cmd.Stderr = os.Stderr
	if s.Process, err = launch.Start(cmd, ""); err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, s.Close)
	return s, nil
}

// StartOther starts another program that serves HTTP at the given address, so that it can be measured like a sidecar.
func StartOther(cmd *exec.Cmd, address string) (*Sidecar, error) {
	p, err := launch.Start(cmd, "")
	return &Sidecar{Process: p, HTTP: address}, err
}

// Stop terminates the sidecar and waits for it to exit. It returns an error unless the exit is clean. It sends SIGTERM,
// because the children of a shell's background job ignore SIGINT unless they handle it.
func (s *Sidecar) Stop() error {
	s.client.CloseIdleConnections()
	if err := s.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return s.Wait()
}

// Await polls the paths at the given interval until all of them return 200. It fails on timeout or if the sidecar
// exits.
func (s *Sidecar) Await(ctx context.Context, timeout, every time.Duration, paths ...string) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		err := s.getAll(ctx, paths)
		if err == nil {
			return nil
		}
		select {
		case <-s.Exited():
			return errors.New("the sidecar has exited")
		case <-ctx.Done():
			return fmt.Errorf("the sidecar did not return 200 within %s: %w", timeout, err)
		case <-tick.C:
		}
	}
}

func (s *Sidecar) getAll(ctx context.Context, paths []string) error {
	for _, path := range paths {
		if _, err := s.Get(ctx, path); err != nil {
			return err
		}
	}
	return nil
}

// Get returns the response body for a path. Any status other than 200 is an error.
func (s *Sidecar) Get(ctx context.Context, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.HTTP+path, nil)
	if err != nil {
		return nil, err
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, resp.Status, body)
	}
	return body, err
}
