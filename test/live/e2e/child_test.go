//go:build e2e && unix

package e2e

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/launch"
)

// child is a `kraftside run` process.
type child struct{ *launch.Process }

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
	cmd := launch.Sidecar(p.path, append([]string{
		"--metadata.source", "quorum", "--metadata.controllers", strings.Join(controllers, ","),
		"--kafka.bootstrap", strings.Join(bootstrap, ","), "--store.dir", dir, "--http.listen", "127.0.0.1:0", "--admin.listen=",
	}, args...)...)
	// Only the test may configure OpenTelemetry.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "OTEL_") })
	cmd.Env = append(cmd.Env, p.env...)
	return &child{launch.ForTest(t, cmd)}
}

// kill sends SIGKILL and waits for the process to exit.
func (c *child) kill(t *testing.T) { require.NoError(t, c.Kill()) }

// stop sends SIGTERM and requires exit code 0.
func (c *child) stop(t *testing.T) {
	defer context.AfterFunc(within(t), c.Close)() // a sidecar that does not exit is killed, which fails the test
	require.NoError(t, c.Stop())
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
