// Package kraftsidebin builds the kraftside binary for the tests in its sibling directories.
package kraftsidebin

import (
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// Path returns the absolute path of the full binary with the detectors build tag. The first call builds it, so call
// Path before starting Kafka, which must not compete with the compiler for the CPU. kraftside-run is in the same
// directory.
func Path(t testing.TB) string {
	t.Helper()
	path, err := build()
	require.NoError(t, err)
	return path
}

var build = sync.OnceValues(func() (string, error) {
	// Listing the command's sources makes them inputs of go test's result cache.
	for _, dir := range []string{"../../cmd", "../../internal"} {
		if err := filepath.WalkDir(dir, func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
			return "", err
		}
	}
	// The path is fixed, so that go build can skip linking if nothing changed.
	const path = "bin/e2e/kraftside"
	// -C selects the main module, since test/kube is a module of its own.
	cmd := exec.Command("go", "build", "-C", "../..", "-tags", "grpcnotrace,detectors", "-ldflags", "-w",
		"-o", filepath.Dir(path)+"/", "./cmd/kraftside", "./cmd/kraftside-run")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build kraftside: %w\n%s", err, out)
	}
	return filepath.Abs("../../" + path)
})
