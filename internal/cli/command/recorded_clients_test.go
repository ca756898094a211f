package command

import (
	"archive/zip"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// extractLogs extracts an archive of log directories, and returns their parent directory.
func extractLogs(t *testing.T, file string) string {
	archive, err := zip.OpenReader(file)
	require.NoError(t, err)
	defer archive.Close()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	return dir
}

// The old owner has revoked its partitions after 2 s, but the new owner's next heartbeat comes only after 8.3 s.
func TestLateHeartbeatIsNotASlowRevocation(t *testing.T) {
	dir := extractLogs(t, "testdata/late-heartbeat.zip")
	o := runArgs([]string{"explain", "payments", "--epoch", "3", "--metadata-dir", dir, "--offsets-dir", dir})
	require.Zero(t, o.code, o.stderr)
	require.Contains(t, o.stdout, "because payments-1 (127.0.0.1) joined. 3 of 6 partitions were paused")
}

// The two listeners of a Spring application stay away for 68 s, so static members would have lost their sessions too.
func TestLongRestartGetsNoStaticMembership(t *testing.T) {
	o := runArgs([]string{"advise", "shop-service", "--offsets-dir", extractLogs(t, "testdata/two-listeners.zip")})
	require.Zero(t, o.code, o.stderr)
	require.Contains(t, unwrapped(o.stdout), "3 rebalances in 1 group in the available history: the logs show no setting that would have helped")
}
