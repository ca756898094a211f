//go:build unix

// Package alertmanager runs a real Alertmanager in tests, and receives its notifications.
package alertmanager

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/launch"
)

// version is the release that the tests build if Alertmanager is not installed.
const version = "v0.28.1"

// Tool returns the path of alertmanager or amtool, building both if the tool is not installed. Extracting Debian's package
// is not an option, because its server reads templates from a fixed path under /usr/share.
func Tool(t testing.TB, name string) string {
	for _, installed := range []string{"prometheus-" + name, name} {
		if path, err := exec.LookPath(installed); err == nil {
			t.Logf("using %s", path)
			return path
		}
	}
	dir, err := jvm.Cached("alertmanager-"+version, func(dir string) error {
		const commands = "github.com/prometheus/alertmanager/cmd/"
		build := exec.CommandContext(t.Context(), "go", "install", "-ldflags", "-s -w",
			commands+"alertmanager@"+version, commands+"amtool@"+version)
		build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOBIN="+dir)
		if out, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build Alertmanager: %w\n%s", err, out)
		}
		return nil
	})
	require.NoError(t, err)
	t.Logf("using %s %s", name, version)
	return filepath.Join(dir, name)
}

// Config describes an Alertmanager with one route. Its group_wait is 1 s, and it repeats no notification within a day.
type Config struct {
	// Address is the HOST:PORT to listen on, and Prefix is the path prefix of all routes, such as "/alertmanager", or empty.
	Address, Prefix string
	// Log is the path of the log file.
	Log string
	// Receiver is the URL of the webhook that receives firing and resolved alerts.
	Receiver string
	// GroupBy is the route's group_by. Nil disables grouping.
	GroupBy []string
	// GroupInterval is the route's group_interval. It must be positive.
	GroupInterval time.Duration
	// ClusterFlags are the flags of a replica. Nil disables clustering.
	ClusterFlags []string
}

const configFormat = `
route:
  receiver: test
  group_by: ['%s']
  group_wait: 1s
  group_interval: %v
  repeat_interval: 24h
receivers:
  - name: test
    webhook_configs:
      - url: %s
        send_resolved: true
`

// Start starts an Alertmanager, which runs until the test ends, and returns its base URL once it is ready.
func Start(t testing.TB, c Config) string {
	if c.GroupBy == nil {
		c.GroupBy = []string{"..."}
	}
	if c.ClusterFlags == nil {
		c.ClusterFlags = []string{"--cluster.listen-address="}
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "alertmanager.yml")
	config := fmt.Appendf(nil, configFormat, strings.Join(c.GroupBy, "', '"), c.GroupInterval, c.Receiver)
	require.NoError(t, os.WriteFile(file, config, 0o600))
	cmd := exec.Command(Tool(t, "alertmanager"), append([]string{
		"--config.file", file, "--storage.path", dir, "--log.level", "debug",
		"--web.listen-address", c.Address, "--web.route-prefix=" + c.Prefix,
	}, c.ClusterFlags...)...)
	cmd.Env = []string{}
	base := "http://" + c.Address + c.Prefix
	launch.Server(t, cmd, c.Log, base+"/-/ready")
	return base
}
