//go:build unix

package testbed

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
)

// exitFindings is the exit code of a command that reports a problem in the cluster.
const exitFindings = 3

// Run runs a kraftside command. The error is nil only if the exit code is 0.
func Run(t *testing.T, args ...string) (stdout, stderr string, err error) {
	var out, notes strings.Builder
	cmd := exec.CommandContext(t.Context(), kraftsidebin.Path(t), args...)
	cmd.Stdout, cmd.Stderr = &out, &notes
	err = cmd.Run()
	return out.String(), notes.String(), err
}

// Answer is like Run, but findings are not an error, and an error includes the command and its output.
func Answer(t *testing.T, args ...string) (stdout, stderr string, err error) {
	stdout, stderr, err = Run(t, args...)
	if exit, hasExited := errors.AsType[*exec.ExitError](err); err == nil || hasExited && exit.ExitCode() == exitFindings {
		return stdout, stderr, nil
	}
	return stdout, stderr, fmt.Errorf("kraftside %v: %w\n%s%s", args, err, stdout, stderr)
}
