package kube

import (
	"io/fs"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
)

// listSources makes the command's sources inputs of go test's result cache, which ignores other modules' files unless
// they are reached through a link in this module.
var listSources = sync.OnceValue(func() error {
	return filepath.WalkDir("testdata/cli/", func(_ string, _ fs.DirEntry, err error) error { return err })
})

// runCommand runs kraftside, and returns its combined output and its exit code.
func runCommand(t *testing.T, args ...string) (output string, code int) {
	t.Helper()
	require.NoError(t, listSources())
	cmd := exec.CommandContext(t.Context(), kraftsidebin.Path(t), args...)
	out, err := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, "%v", err)
	return string(out), cmd.ProcessState.ExitCode()
}
