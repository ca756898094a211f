//go:build unix

package ci

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// toySuites note their names in the ignored file ran, and fail while there is a file named after them in the ignored directory broken.
const toySuites = `[first]
level: gate
run: echo first >>ran; test ! -e broken/first

[background]
level: idle
run: test ! -e broken/background

[second]
level: gate
run: echo second >>ran

[optional]
level: changed
inputs: test/optional
run: echo optional >>ran; test ! -e broken/optional
`

// toyRepository is a Git repository with the real scripts and toySuites.
type toyRepository struct {
	*testing.T
	dir string
}

func newToyRepository(t *testing.T) toyRepository {
	r := toyRepository{t, t.TempDir()}
	for _, name := range []string{"run", "suite", "digest", "failures", "lib.sh", "passed"} {
		r.write(".ci/"+name, read(t, ".ci/"+name))
	}
	r.write(".ci/prerequisites", "#!/bin/sh\n")
	r.write(".ci/suites.txt", toySuites)
	r.write("Makefile", "live:\n\t@.ci/suite live $(SUITE)\n")
	r.write(".gitignore", "ran\nbroken\n")
	r.write("product.go", "1")
	_, err := r.execute("git", "init", "--quiet")
	require.NoError(t, err)
	return r
}

func (r toyRepository) write(path, content string) {
	path = filepath.Join(r.dir, path)
	require.NoError(r, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(r, os.WriteFile(path, []byte(content), 0o755))
}

func (r toyRepository) execute(program string, args ...string) (string, error) {
	cmd := exec.Command(program, args...)
	cmd.Dir = r.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")} // a Git hook that runs the tests sets GIT_DIR
	output, err := cmd.CombinedOutput()
	return string(output), err
}

// gate runs .ci/run, and returns the names of the foreground suites that it ran.
func (r toyRepository) gate() (ran, output string, err error) {
	r.write("ran", "")
	output, err = r.execute("bash", ".ci/run")
	names, readErr := os.ReadFile(filepath.Join(r.dir, "ran"))
	require.NoError(r, readErr)
	return strings.Join(strings.Fields(string(names)), " "), output, err
}

func TestGateReportsEveryFailure(t *testing.T) {
	r := newToyRepository(t)
	broken := []string{"first", "background", "optional"}
	for _, suite := range broken {
		r.write("broken/"+suite, "")
	}
	for range 2 { // a failure is not recorded as a pass
		ran, output, err := r.gate()
		assert.Error(t, err)
		assert.Equal(t, "first second optional", ran)
		for _, suite := range broken {
			assert.Contains(t, output, "FAILED: make live SUITE="+suite)
		}
		assert.Regexp(t, `(?m)^second .* passed$`, output)
	}
}

func TestGateSkipsOnlyInputsThatHavePassed(t *testing.T) {
	r := newToyRepository(t)
	for _, step := range []struct {
		path, content string
		isRun         bool
	}{
		{"product.go", "1", true},
		{"README.md", "unrelated", false},
		{"test/other/a_test.go", "unrelated", false},
		{"product.go", "2", true},
		{"new/directory.go", "", true},
		{"test/optional/a_test.go", "", true},
		{"test/harness/a.go", "", true},
		{".ci/suites.txt", toySuites + "run: true\n", true},
		{"product.go", "2", false},
	} {
		r.write(step.path, step.content)
		ran, output, err := r.gate()
		require.NoError(t, err, output)
		assert.Equal(t, step.isRun, strings.HasSuffix(ran, "optional"), "after writing %s", step.path)
	}
}
