package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/cmd/internal/cli"
)

func TestKafkaHabits(t *testing.T) {
	dir := unpackRecording(t, "trigger-after-the-rebalance")
	files := []string{"--metadata-dir", dir, "--offsets-dir", dir}
	same := func(want, got []string, more ...string) {
		t.Helper()
		expected := runArgs(append(want, more...))
		require.NotEmpty(t, expected.stdout, "%s: %s", want, expected.stderr)
		require.Equal(t, expected, runArgs(append(got, more...)), got)
	}
	for _, command := range []string{"explain", "groups", "advise"} {
		same([]string{command, "mailer"}, []string{command, "--group", "mailer"}, files...)
		require.Equal(t, cli.BadUsage, runArgs([]string{command, "a", "--group", "b"}).code)
	}
	same(
		[]string{"config", "check", "--kafka.bootstrap=a:1", "--metadata.controllers=c:1", "--http.trust-loopback=false",
			"--kafka.tls.enabled=true"},
		[]string{"config", "check", "--bootstrap-server", "SASL_SSL://a:1", "--bootstrap-controller", "c:1",
			"--http.trust-loopback", "false", "--kafka.tls.enabled", "true"})
	require.Contains(t, runArgs(append([]string{"explain", "--utc", "true"}, files...)).stderr, "group true")
	require.Contains(t, runArgs([]string{"whatif", "--reassignment-json-file", "absent.json"}).stderr, "open absent.json")
	require.Contains(t, runArgs([]string{"status", "--bootstrap-controller", "c:1"}).stderr, "to kraftside run")
}

func TestZooKeeperLogDirectory(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "meta.properties"), []byte("version=0\nbroker.id=1\n"), 0o600))
	o := runArgs([]string{"explain", "billing", "--metadata-dir", dir, "--offsets-dir", dir})
	require.Equal(t, cli.NotFound, o.code)
	require.Contains(t, o.stderr, "the broker uses ZooKeeper")
}
