//go:build unix

package testbed

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// ResultDir creates a directory for one run under bin/SUITE, which outlasts the test. The test must be in test/live.
func ResultDir(t *testing.T, suite string) string {
	dir, err := filepath.Abs(filepath.Join("../../../bin", suite, time.Now().UTC().Format("0102-150405")))
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(dir, 0o755))
	t.Logf("the logs and results are in %s", dir)
	return dir
}

// Logf logs a line with the time in UTC, so that it can be matched with the servers' logs.
func Logf(t *testing.T, format string, args ...any) {
	t.Helper()
	t.Logf("%s %s", time.Now().UTC().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}
