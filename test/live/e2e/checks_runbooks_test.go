//go:build unix

package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// commandCheck runs kraftside against the sidecar, and asserts that the output matches some patterns.
type commandCheck struct {
	Args   []string
	Files  map[string]string `json:",omitempty"` // contents by name, in the command's working directory
	Prints []string          `json:",omitempty"` // regular expressions
}

func (c *commandCheck) verify(t testing.TB, s *subject) error {
	args := c.Args
	if s.replayed && (args[0] == "history" || slices.Contains(args, "--all")) {
		// These commands default to the last hour of the real clock, and a recording is older.
		args = append(slices.Clone(args), "--since", "2020-01-01")
	}
	cmd := exec.CommandContext(t.Context(), build(t).path, args...)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "KRAFTSIDE_SERVER=http://"+s.address)
	for name, content := range c.Files {
		require.NoError(t, os.WriteFile(filepath.Join(cmd.Dir, name), []byte(content), 0o600))
	}
	out, err := cmd.CombinedOutput()
	const foundProblem = 3
	isUnknownVerdict := args[0] == "whatif" && bytes.HasPrefix(out, []byte("UNKNOWN")) && !bytes.Contains(out, []byte("incomplete:"))
	if exit := (*exec.ExitError)(nil); err != nil && !isUnknownVerdict && (!errors.As(err, &exit) || exit.ExitCode() != foundProblem) {
		return fmt.Errorf("kraftside %v: %w\n%s", c.Args, err, out)
	}
	unwrapped := strings.Join(strings.Fields(string(out)), " ")
	for _, pattern := range c.Prints {
		if !regexp.MustCompile(pattern).MatchString(unwrapped) {
			return fmt.Errorf("kraftside %v does not print %q:\n%s", c.Args, pattern, out)
		}
	}
	return nil
}

// gaugeCheck asserts whether an alert's condition holds. It sums the metric's series that have the label, and expects
// the sum to exceed Limit if and only if Above is set.
type gaugeCheck struct {
	Metric string
	Label  string `json:",omitempty"`
	Limit  float64
	Above  bool
}

func (c *gaugeCheck) verify(t testing.TB, s *subject) error {
	if v := gauge(t, s.address, c.Metric, c.Label); (v > c.Limit) != c.Above {
		return fmt.Errorf("want %+v, got %g", *c, v)
	}
	return nil
}

// gauge returns the sum of the named metric's series that have the given label.
func gauge(t testing.TB, address, name, label string) (sum float64) {
	t.Helper()
	for line := range strings.Lines(string(get(t, address, "/metrics"))) {
		line = strings.TrimSpace(line)
		series, value := line[:strings.LastIndex(line, " ")+1], line[strings.LastIndex(line, " ")+1:]
		if metric, labels, _ := strings.Cut(series, "{"); strings.TrimSpace(metric) == name && strings.Contains(labels, label) {
			v, err := strconv.ParseFloat(value, 64)
			require.NoError(t, err, line)
			sum += v
		}
	}
	return sum
}
