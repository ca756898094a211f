//go:build unix

// Package alertmanager runs a real Alertmanager in tests, and receives its notifications.
package alertmanager

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/docs"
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

// Config describes an Alertmanager.
type Config struct {
	// Address is the HOST:PORT to listen on, and Prefix is the path prefix of all routes, such as "/alertmanager", or empty.
	Address, Prefix string
	// Log is the path of the log file.
	Log string
	// Receiver is the URL of the webhook that receives the notifications. The path "/pager" or "/chat" is appended.
	Receiver string
	// File is the content of the configuration file, whose URLs are replaced with Receiver. The default is Documented.
	File string
	// ClusterFlags are the flags of a replica. Nil disables clustering.
	ClusterFlags []string
}

// Documented returns the configuration file that the manual recommends.
func Documented(t testing.TB) string {
	guide, err := docs.Pages.ReadFile("notifications.md")
	require.NoError(t, err)
	blocks := regexp.MustCompile("(?s)```yaml\n(route:.*?)```").FindAllSubmatch(guide, -1)
	require.Len(t, blocks, 1)
	return string(blocks[0][1])
}

// exampleURL matches the webhooks of a configuration file.
var exampleURL = regexp.MustCompile(`https://(pager|chat)\.example\.com/alerts`)

// Start starts an Alertmanager, which runs until the test ends, and returns its base URL once it is ready.
func Start(t testing.TB, c Config) string {
	if c.ClusterFlags == nil {
		c.ClusterFlags = []string{"--cluster.listen-address="}
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "alertmanager.yml")
	config := exampleURL.ReplaceAllString(cmp.Or(c.File, Documented(t)), c.Receiver+"/$1")
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	cmd := exec.Command(Tool(t, "alertmanager"), append([]string{
		"--config.file", file, "--storage.path", dir, "--log.level", "debug",
		"--web.listen-address", c.Address, "--web.route-prefix=" + c.Prefix,
	}, c.ClusterFlags...)...)
	cmd.Env = []string{}
	base := "http://" + c.Address + c.Prefix
	launch.Server(t, cmd, c.Log, base+"/-/ready")
	return base
}
