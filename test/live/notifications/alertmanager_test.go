//go:build e2e && linux

package notifications

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/alertmanager"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

// startAlertmanager starts an Alertmanager that forwards each change of each alert to receiver without delay or
// grouping, and returns its base URL, which contains the secret.
func startAlertmanager(t *testing.T, logDir, receiver string) string {
	address := testbed.FreeAddress(t)
	return startReplica(t, filepath.Join(logDir, "alertmanager.log"), receiver, address, time.Second)
}

// startReplica is like startAlertmanager, with the given listen address, group_interval and cluster flags.
func startReplica(t *testing.T, log, receiver, address string, interval time.Duration, cluster ...string) string {
	return alertmanager.Start(t, alertmanager.Config{
		Address: address, Prefix: "/" + secret, Log: log, Receiver: receiver, GroupInterval: interval, ClusterFlags: cluster,
	})
}

// TestDocumentedRoute checks the guide's Alertmanager configuration, and its routing of each alert name, with amtool.
func TestDocumentedRoute(t *testing.T) {
	guide, err := os.ReadFile("../../../docs/notifications.md")
	require.NoError(t, err)
	blocks := regexp.MustCompile("(?s)```yaml\n(route:.*?)```").FindAllSubmatch(guide, -1)
	require.Len(t, blocks, 1)
	config := filepath.Join(t.TempDir(), "alertmanager.yml")
	require.NoError(t, os.WriteFile(config, blocks[0][1], 0o600))

	program := alertmanager.Tool(t, "amtool")
	amtool := func(args ...string) {
		out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	amtool("check-config", config)
	for name, receiver := range map[string]string{
		"KraftsideFinding": "kafka-on-call", "KraftsideCluster": "kafka-on-call", "KraftsideRebalancePause": "kafka-events",
	} {
		amtool("config", "routes", "test", "--config.file", config, "--verify.receivers", receiver, "alertname="+name)
	}
}
