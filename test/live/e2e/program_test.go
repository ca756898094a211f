//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
)

// program is the kraftside binary.
type program struct {
	path string
	env  []string // in addition to the test's environment
}

func build(t testing.TB) program { return program{path: kraftsidebin.Path(t)} }

// output runs a command that must succeed, and returns its standard output.
func (p program) output(t testing.TB, args ...string) string {
	t.Helper()
	out, err := p.try(t, args...)
	require.NoError(t, err)
	return out
}

// try runs a command and returns its standard output. An error includes its standard error.
func (p program) try(t testing.TB, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), p.path, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("kraftside %v: %w\n%s", args, err, &stderr)
	}
	return string(out), err
}

// decode runs a command with -o json, and decodes its output.
func (p program) decode(t testing.TB, to any, args ...string) error {
	out, err := p.try(t, append(args, "-o", "json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(out), to)
}

// logDirs holds the directories with copies of the metadata log and of the replicas of __consumer_offsets.
type logDirs struct {
	metadata string
	offsets  []string
}

// flags returns the command-line flags that make a command read the log directories in d.
func (d logDirs) flags() []string {
	flags := []string{"--metadata-dir", d.metadata}
	for _, dir := range d.offsets {
		flags = append(flags, "--offsets-dir", dir)
	}
	return flags
}
