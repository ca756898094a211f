//go:build e2e && unix

package e2e

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/jvm"
)

// child is a `kraftside run` process.
type child struct {
	cmd  *exec.Cmd
	log  string
	done chan error
}

// with returns a copy of p with additional environment variables.
func (p program) with(env ...string) program {
	p.env = append(slices.Clone(p.env), env...)
	return p
}

// run starts a sidecar with scope "all" that connects to Kafka through a proxy and keeps its store in dir.
func (p program) run(t *testing.T, proxy *proxy, dir string, args ...string) *child {
	return p.start(t, proxy.controllers, proxy.bootstrap, dir, args...)
}

// start starts a sidecar with scope "all" that keeps its store in dir.
func (p program) start(t *testing.T, controllers, bootstrap []string, dir string, args ...string) *child {
	c := &child{log: filepath.Join(t.TempDir(), "log"), done: make(chan error, 1)}
	log, err := os.Create(c.log)
	require.NoError(t, err)
	defer log.Close()
	c.cmd = exec.Command(p.path, append([]string{
		"run", "--metadata.source", "quorum", "--metadata.controllers", strings.Join(controllers, ","),
		"--kafka.bootstrap", strings.Join(bootstrap, ","), "--store.dir", dir, "--http.listen", "127.0.0.1:0", "--admin.listen=",
	}, args...)...)
	c.cmd.Stderr = log
	// Only the test may configure OpenTelemetry.
	c.cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "OTEL_") })
	c.cmd.Env = append(c.cmd.Env, p.env...)
	jvm.DieWithParent(c.cmd)
	require.NoError(t, c.cmd.Start())
	go func() { c.done <- c.cmd.Wait() }()
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("log of the sidecar:\n%s", c.logText())
		}
		_ = c.cmd.Process.Kill() // it may have exited already
	})
	return c
}

func (c *child) logText() string {
	b, err := os.ReadFile(c.log)
	if err != nil {
		return err.Error()
	}
	return string(b)
}

// address returns the HTTP address that the process logged.
func (c *child) address() (string, error) {
	_, after, ok := strings.Cut(c.logText(), "msg=listening address=")
	if !ok {
		return "", errors.New("the sidecar is not listening yet")
	}
	at, _, _ := strings.Cut(after, "\n")
	return at, nil
}

// kill sends SIGKILL and waits for the process to exit.
func (c *child) kill(t *testing.T) {
	require.NoError(t, c.cmd.Process.Kill(), "the sidecar exited unexpectedly:\n%s", c.logText())
	<-c.done
}

// stop sends SIGTERM and requires exit code 0.
func (c *child) stop(t *testing.T) {
	require.NoError(t, c.cmd.Process.Signal(syscall.SIGTERM))
	select {
	case err := <-c.done:
		require.NoError(t, err, c.logText())
	case <-within(t).Done():
		require.Fail(t, "the sidecar did not exit", c.logText())
	}
}

// files returns the size of each file in the store that has the given extension.
func files(dir, extension string) map[string]int64 {
	sizes := map[string]int64{}
	// The directory may not exist yet, and files may disappear during the walk.
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != extension {
			return nil
		}
		if info, err := d.Info(); err == nil {
			sizes[path] = info.Size()
		}
		return nil
	})
	return sizes
}

// grows waits until a file with the given extension is created or grows. It returns false if ctx is done first.
func grows(ctx context.Context, dir, extension string) bool {
	return changes(ctx, dir, extension, func(old, size int64, known bool) bool { return !known || size > old })
}

// appears waits until a file with the given extension is created.
func appears(ctx context.Context, dir, extension string) bool {
	return changes(ctx, dir, extension, func(_, _ int64, known bool) bool { return !known })
}

func changes(ctx context.Context, dir, extension string, changed func(old, size int64, known bool) bool) bool {
	for before := files(dir, extension); ctx.Err() == nil; time.Sleep(200 * time.Microsecond) {
		for path, size := range files(dir, extension) {
			if old, known := before[path]; changed(old, size, known) {
				return true
			}
		}
	}
	return false
}

// copyStore copies a store that is not open.
func copyStore(t testing.TB, dir string) string {
	to := filepath.Join(t.TempDir(), "store")
	require.NoError(t, os.CopyFS(to, os.DirFS(dir)), fmt.Sprint("copy ", dir))
	return to
}
