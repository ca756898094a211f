package command

import (
	"encoding/json"
	"os"
	"regexp"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/text/display"
)

// releaseNumber returns the chart's version as Helm reads it.
func releaseNumber(t *testing.T) string {
	content, err := os.ReadFile("../../../charts/kraftside/Chart.yaml")
	require.NoError(t, err)
	var chart struct {
		Version    string
		AppVersion string `yaml:"appVersion"`
	}
	require.NoError(t, yaml.Unmarshal(content, &chart))
	require.Regexp(t, `^\d+\.\d+\.\d+$`, chart.Version)
	require.Equal(t, chart.Version, chart.AppVersion)
	return chart.Version
}

func TestChangelogNumbersEveryRelease(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	require.NoError(t, err)
	require.Equal(t, "## "+releaseNumber(t), string(regexp.MustCompile(`(?m)^## \S+`).Find(changelog)))
	eachReleased(t, func(t *testing.T, commit string) {
		require.Regexp(t, `(?m)^## \d+\.\d+\.\d+ \(commit `+commit, string(changelog))
	})
}

func TestVersionOf(t *testing.T) {
	release := "v" + releaseNumber(t)
	v := versionOf(&debug.BuildInfo{
		GoVersion: "go1.26.0",
		Main:      debug.Module{Version: "v0.0.0-20260102030405-abc+dirty"},
		Settings: []debug.BuildSetting{
			{Key: "vcs.revision", Value: "abc"}, {Key: "vcs.time", Value: "2026-01-02T03:04:05Z"},
			{Key: "vcs.modified", Value: "true"},
		},
	})
	v.Platform = "linux/amd64"
	text := display.NewText(&display.Output{})
	v.text(text)
	require.Equal(t,
		"kraftside "+release+"+abc, revision abc (2026-01-02T03:04:05Z), modified\nbuilt with go1.26.0 for linux/amd64\n",
		string(text.Bytes()))
	require.Equal(t, release, versionOf(&debug.BuildInfo{}).Version)
	tagged := &debug.BuildInfo{Main: debug.Module{Version: release}, Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "abc"}}}
	require.Equal(t, release, versionOf(tagged).Version)
}

func TestVersionCommand(t *testing.T) {
	o := runLine("version -o json")
	require.Zero(t, o.code, o.stderr)
	var v version
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &v))
	require.NotEmpty(t, v.Version)
	require.Contains(t, runLine("version").stdout, "kraftside "+v.Version)
}

func TestCompletion(t *testing.T) {
	require.Contains(t, runLine("completion bash").stdout, "kraftside")
	require.Equal(t, "text\nwide\njson\nyaml\n:4\n", runLine("__complete version -o j").stdout)
}
