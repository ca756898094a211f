package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/text/display"
)

// TestInstallation checks the systemd unit, the packaged configuration and docs/install.md against the settings that
// `run` accepts.
func TestInstallation(t *testing.T) {
	unit := unitOf(t, "../../../dist/systemd/kraftside.service")
	words := strings.Fields(unit["ExecStart"][0])
	require.Equal(t, []string{"kraftside", "run"}, words[:2])
	require.NoError(t, runCommand(&display.Output{}).ParseFlags(words[2:]))

	doc, err := os.ReadFile("../../../docs/install.md")
	require.NoError(t, err)
	_, block, found := strings.Cut(string(doc), "```yaml\n")
	require.True(t, found, "docs/install.md contains a configuration example")
	block, _, _ = strings.Cut(block, "```")
	packaged, err := os.ReadFile("../../../dist/package/kraftside.yaml")
	require.NoError(t, err)
	withToken := strings.NewReplacer("# http:", "http:", "#   token-file", "  token-file").Replace(string(packaged))
	for _, settings := range []string{block, string(packaged), withToken} {
		file := filepath.Join(t.TempDir(), "kraftside.yaml")
		require.NoError(t, os.WriteFile(file, []byte(settings), 0o644))
		flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
		loader := config.NewLoader(flags)
		require.NoError(t, flags.Parse([]string{"--config", file}))
		c, err := loader.Load(unit["Environment"])
		require.NoError(t, err)
		state := "/var/lib/" + unit["StateDirectory"][0]
		require.Equal(t, state, filepath.Dir(c.Store.Dir), "the only directory that the unit may write to")
	}

	memory := strings.TrimSuffix(unit["MemoryMax"][0], "M")
	require.Contains(t, unit["Environment"], "GOMEMLIMIT=320MiB")
	require.Equal(t, "384", memory, "GOMEMLIMIT must be five sixths of the memory limit")
	sizing, err := os.ReadFile("../../../docs/cost.md")
	require.NoError(t, err)
	require.Regexp(t, `(?m)^\| .*and systemd.*, `+memory+`Mi \| \d+ MiB \|$`, string(sizing), "the documented memory limit")
	require.Equal(t, []string{"on-failure"}, unit["Restart"])
	require.Equal(t, []string{"continue"}, unit["OOMPolicy"], "the supervisor must outlive a worker that the kernel kills")
	require.Equal(t, []string{"kraftside config check /etc/kraftside/kraftside.yaml"}, unit["ExecReload"])
	for _, name := range []string{"Requires", "BindsTo", "PartOf", "Before", "RequiredBy"} {
		require.NotContains(t, unit, name, "the broker must not depend on this unit")
	}
}

// The sidecar container is ready before the broker has started, so the first query has to wait for the whole pod.
func TestKubernetesGuideWaitsForTheBroker(t *testing.T) {
	doc, err := os.ReadFile("../../../docs/kubernetes.md")
	require.NoError(t, err)
	require.Regexp(t, `kubectl wait .* --for=condition=Ready --timeout=\d+m\n +kraftside target add prod `, string(doc))
}

// unitOf parses a systemd unit into its settings and their values.
func unitOf(t *testing.T, file string) map[string][]string {
	t.Helper()
	content, err := os.ReadFile(file)
	require.NoError(t, err)
	settings := map[string][]string{}
	for line := range strings.Lines(string(content)) {
		key, value, found := strings.Cut(strings.TrimSpace(line), "=")
		if found && !strings.HasPrefix(key, "#") {
			settings[key] = append(settings[key], value)
		}
	}
	return settings
}
