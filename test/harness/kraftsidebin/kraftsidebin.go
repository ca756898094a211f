// Package kraftsidebin builds the kraftside binary for tests.
package kraftsidebin

import (
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// Path returns the absolute path of the full binary with the detectors build tag. The first call builds it, so call
// Path before starting Kafka, which must not compete with the compiler for the CPU. kraftside-run is in the same
// directory.
func Path(t testing.TB) string {
	t.Helper()
	path, err := buildFull()
	require.NoError(t, err)
	return path
}

// SidecarPath is like Path, for a binary that omits the Kubernetes client, as the container image does.
func SidecarPath(t testing.TB) string {
	t.Helper()
	path, err := buildSidecar()
	require.NoError(t, err)
	return path
}

// The paths are fixed, so that go build can skip linking if nothing changed.
var (
	buildFull    = sync.OnceValues(func() (string, error) { return build("bin/e2e/kraftside", "grpcnotrace,detectors") })
	buildSidecar = sync.OnceValues(func() (string, error) { return build("bin/e2e/beside/kraftside", "grpcnotrace,detectors,beside") })
)

func build(path, tags string) (string, error) {
	root, err := repositoryRoot()
	if err != nil {
		return "", err
	}
	// Listing the command's sources makes them inputs of go test's result cache.
	for _, dir := range []string{"cmd", "internal"} {
		if err := filepath.WalkDir(filepath.Join(root, dir), func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
			return "", err
		}
	}
	for command, binary := range map[string]string{"./cmd/kraftside": path, "./cmd/sidecar": path + "-run"} {
		cmd := exec.Command("go", "build", "-C", root, "-tags", tags, "-ldflags", "-w", "-o", binary, command)
		// Released binaries have no C code, but the tests inherit cgo from the race suites, or from Go's default.
		cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("build %s: %w\n%s", command, err, out)
		}
	}
	return filepath.Join(root, path), nil
}

// repositoryRoot returns the directory of the main module, also for a test in another module such as test/kube.
func repositoryRoot() (string, error) {
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/kraftside/kraftside").Output()
	if err != nil {
		return "", fmt.Errorf("find the repository: %w", err)
	}
	return strings.TrimSpace(string(dir)), nil
}
