package supervision

import (
	"bytes"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// requireRuns starts and stops the sidecar, and checks the name of the binary that both of its processes execute.
func (s *sidecar) requireRuns(name string) {
	s.start()
	s.awaitWorker()
	for _, pid := range []int{s.process.Pid, s.child()} {
		path, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
		require.NoError(s.t, err)
		require.Equal(s.t, name, filepath.Base(path))
	}
	s.stop()
}

func TestRunExecutesKraftsideRun(t *testing.T) {
	s := newSidecar(t, "")
	s.command = []string{binary(t), "-o", "json", "--log.level=info", "run", "--utc", "--follow-config", "true"}
	s.requireRuns("kraftside-run")

	invalid := exec.Command(binary(t), "run", "--config", filepath.Join(s.dir, "missing.yaml"))
	output, _ := invalid.CombinedOutput()
	require.Equal(t, 2, invalid.ProcessState.ExitCode())
	require.Regexp(t, `^kraftside: run: .*missing.yaml`, string(output))
}

func TestRunWithoutKraftsideRun(t *testing.T) {
	// Not parallel until the files are written: a concurrent fork would keep them open, and they could not be executed.
	dir := t.TempDir()
	install := func(from, name string, mode os.FileMode) {
		content, err := os.ReadFile(from)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, mode))
	}
	install(binary(t), "kraftside", 0o755)
	s := newSidecar(t, "")
	s.command[0] = filepath.Join(dir, "kraftside")
	s.requireRuns("kraftside")
	require.NotContains(t, s.process.Log(), "kraftside-run")

	requireWarning := func(text string) {
		s.requireRuns("kraftside")
		require.Equal(t, 1, strings.Count(s.process.Log(), text))
	}
	install(binary(t)+"-run", "kraftside-run", 0o644)
	requireWarning("kraftside-run: permission denied")
	self, err := os.Executable()
	require.NoError(t, err)
	install(self, "kraftside-run", 0o644)
	requireWarning("is from a different build")
	if os.Geteuid() == 0 {
		require.NoError(t, os.Chown(filepath.Join(dir, "kraftside-run"), 1, 1))
		requireWarning("have different owners")
	}
}

// About four fifths of the binary become resident in every sidecar.
func TestKraftsideRunIsSmall(t *testing.T) {
	inspect := func(path string) (hasUnusedMethod bool, mappedBytes uint64) {
		f, err := elf.Open(path)
		require.NoError(t, err)
		defer f.Close()
		symbols, err := f.Symbols()
		require.NoError(t, err)
		for _, segment := range f.Progs {
			mappedBytes += segment.Filesz
		}
		return slices.ContainsFunc(symbols, func(s elf.Symbol) bool { return strings.HasSuffix(s.Name, ".(*DB).Checkpoint") }), mappedBytes
	}
	hasUnusedMethod, _ := inspect(binary(t))
	require.True(t, hasUnusedMethod, "the method no longer exists; choose another unused one")
	hasUnusedMethod, size := inspect(binary(t) + "-run")
	require.False(t, hasUnusedMethod, "the linker keeps unused methods; build with -ldflags=-dumpdep, and search for <ReflectMethod>")
	require.Less(t, size-checkoutPathBytes(t, binary(t)+"-run"), uint64(44<<20+256<<10), "kraftside-run has grown; check its new dependencies")
}

// checkoutPathBytes returns how much of a binary is the repository's location, which precedes the name of every source file.
func checkoutPathBytes(t *testing.T, path string) uint64 {
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return uint64(bytes.Count(content, []byte(root+"/")) * len(root))
}
