//go:build e2e && linux

package notifications

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/jvm"
	"github.com/kraftside/kraftside/test/launch"
)

// alertmanagerVersion is the release that the tests build if Alertmanager is not installed.
const alertmanagerVersion = "v0.28.1"

// alertmanagerTool returns the path of alertmanager or amtool, building both if the tool is not installed. Extracting
// Debian's package is not an option, because its server reads templates from a fixed path under /usr/share.
func alertmanagerTool(t *testing.T, name string) string {
	for _, installed := range []string{"prometheus-" + name, name} {
		if path, err := exec.LookPath(installed); err == nil {
			t.Logf("using %s", path)
			return path
		}
	}
	dir, err := jvm.Cached("alertmanager-"+alertmanagerVersion, func(dir string) error {
		const commands = "github.com/prometheus/alertmanager/cmd/"
		build := exec.CommandContext(t.Context(), "go", "install", "-ldflags", "-s -w",
			commands+"alertmanager@"+alertmanagerVersion, commands+"amtool@"+alertmanagerVersion)
		build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOBIN="+dir)
		if out, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build Alertmanager: %w\n%s", err, out)
		}
		return nil
	})
	require.NoError(t, err)
	t.Logf("using %s %s", name, alertmanagerVersion)
	return filepath.Join(dir, name)
}

// startAlertmanager starts an Alertmanager that forwards each change of each alert to receiver without delay or
// grouping, and returns its base URL, which contains the secret.
func startAlertmanager(t *testing.T, logDir, receiver string) string {
	address := fmt.Sprintf("127.0.0.1:%d", freePort(t))
	return startReplica(t, filepath.Join(logDir, "alertmanager.log"), receiver, address, time.Second,
		"--cluster.listen-address=")
}

// startReplica is like startAlertmanager, with the given listen address, group_interval and cluster flags.
func startReplica(t *testing.T, log, receiver, address string, interval time.Duration, cluster ...string) string {
	dir := t.TempDir()
	config := filepath.Join(dir, "alertmanager.yml")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `
route:
  receiver: test
  group_by: ['...']
  group_wait: 1s
  group_interval: %v
  repeat_interval: 24h
receivers:
  - name: test
    webhook_configs:
      - url: %s
        send_resolved: true
`, interval, receiver), 0o600))
	cmd := exec.Command(alertmanagerTool(t, "alertmanager"), append([]string{
		"--config.file", config, "--storage.path", dir, "--log.level", "debug",
		"--web.listen-address", address, "--web.route-prefix", "/" + secret,
	}, cluster...)...)
	cmd.Env = []string{}
	p, err := launch.Start(cmd, log)
	require.NoError(t, err)
	t.Cleanup(p.Close)
	base := "http://" + address + "/" + secret
	await.Until(t, "Alertmanager is ready; see "+log, func() error {
		_, err := get(base + "/-/ready")
		return err
	})
	return base
}

// TestDocumentedRoute checks the guide's Alertmanager configuration, and its routing of each alert name, with amtool.
func TestDocumentedRoute(t *testing.T) {
	guide, err := os.ReadFile("../../docs/notifications.md")
	require.NoError(t, err)
	blocks := regexp.MustCompile("(?s)```yaml\n(route:.*?)```").FindAllSubmatch(guide, -1)
	require.Len(t, blocks, 1)
	config := filepath.Join(t.TempDir(), "alertmanager.yml")
	require.NoError(t, os.WriteFile(config, blocks[0][1], 0o600))

	program := alertmanagerTool(t, "amtool")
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
