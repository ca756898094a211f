package command

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
)

// requireInOrder checks that text contains each part, in the given order.
func requireInOrder(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		require.Contains(t, text, part)
		_, text, _ = strings.Cut(text, part)
	}
}

func TestHelpListsCommandsByTask(t *testing.T) {
	help := runLine("--help").stdout
	requireInOrder(t, help, "Find out what is wrong:\n  explain ", "\n  status ", "\n  groups ", "Set up:", "\n  run ",
		"\n  dump ", "kraftside help manual")
	for _, name := range commandNames(newRoot(new(display.Output))) {
		assert.Equal(t, 1, strings.Count(help, "\n  "+name+" "), "list %s once in tasks", name)
	}
}

func TestHelpShowsCommonFlagsFirst(t *testing.T) {
	requireInOrder(t, runLine("explain --help").stdout, "Common flags:", "--since TIME", "Other flags:", "--epoch N",
		"Connection flags:", "--bootstrap-server HOST", "--ca-file FILE", "Global flags:", "--output FORMAT")

	help := runLine("run --help").stdout
	requireInOrder(t, help, "Common flags:", "--kafka.bootstrap HOST", "--follow-config", "kraftside help configuration")
	assert.Less(t, strings.Count(help, "\n"), 80)
	assert.NotContains(t, help, "--store.max-bytes")
	assert.Contains(t, runLine("__complete run --store.m").stdout, "--store.max-bytes")
}

// Help fits the terminal, and lists every flag, except that the configuration page lists the settings.
func TestHelpCoversEveryFlag(t *testing.T) {
	settings := runLine("help configuration").stdout
	var check func(c *cobra.Command)
	check = func(c *cobra.Command) {
		name := strings.TrimSpace(strings.TrimPrefix(c.CommandPath(), "kraftside"))
		help := runLine("help " + name).stdout
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			listed := regexp.MustCompile(`(?m)^  (-\w,|   ) --` + regexp.QuoteMeta(f.Name) + `[ \[\n]`).MatchString(help)
			isSetting := takesSettings(c) && strings.Contains(settings, "\n  "+f.Name)
			assert.True(t, listed || isSetting || f.Hidden, "%s --%s", name, f.Name)
		})
		for _, flag := range commonFlags[name] {
			assert.NotNil(t, c.Flag(flag), "%s has no --%s", name, flag)
		}
		for line := range strings.SplitSeq(help, "\n") {
			if !strings.Contains(c.Example, line) && !strings.HasPrefix(name, "completion") {
				assert.LessOrEqual(t, utf8.RuneCountInString(line), display.Columns, "%s: %s", name, line)
			}
		}
		for _, sub := range c.Commands() {
			if !sub.Hidden {
				check(sub)
			}
		}
	}
	check(newRoot(new(display.Output)))
}

func TestHelpTopics(t *testing.T) {
	for topic, want := range map[string][]string{
		"crashLoop":              {"crashLoop (finding)\n", "* Fix: ", "See also", "rebalanceStorm"},
		"CRASH loop":             {"crashLoop (finding)\n"},
		"stalled":                {"stuck (finding)\n"},
		"poison pill":            {"badRecord (root cause)\n"},
		"accessRevoked":          {"accessRevoked (root cause)\n", "* Place: cluster\n", "* Evidence: "},
		"oomKilled":              {"oomKilled (root cause)\n", "* Evidence: ", "See also"},
		"memberJoined":           {"memberJoined (rebalance cause)\n", "* Fix: "},
		"openTransaction":        {"(finding)\n", "(root cause)\n"},
		"notifications":          {"Notifications\n---"},
		"kraftsidegroupbehind":   {"KraftsideGroupBehind\n", "\n    kraftside groups GROUP --sort lag\n"},
		"ui":                     {"Usage:", "kraftside help ui.md"},
		"pagerduty":              {"Alertmanager", "notifications"},
		"how do I set up alerts": {"Topics that mention", "monitoring"},
		"slack":                  {"Topics that mention", "notifications", "Slack", "kraftside help notifications"},
		"ui.md":                  {"Web UI\n---"},
		"manual":                 {"Pages:", " ui.md", "Findings:", "Root causes:", "Rebalance causes", "KraftsideStale"},
	} {
		o := runLine("help " + topic)
		require.Zero(t, o.code, o.stderr)
		requireInOrder(t, o.stdout, want...)
	}
	assert.NotContains(t, runLine("help crashLoop").stdout, "The coordinator keeps removing", "the next section")
	for _, kind := range groupfilter.FindingKinds() {
		assert.Contains(t, runLine("help "+kind).stdout, kind+" (finding)\n")
	}
	for topic, want := range map[string]string{
		"crashlop": "did you mean crashLoop?", "explian": "did you mean explain?", "../go.mod": "kraftside help manual",
		"kip-99999": "it mentions KIP-",
	} {
		o := runLine("help " + topic)
		assert.Equal(t, cli.BadUsage, o.code)
		assert.Contains(t, o.stderr, want)
	}
	assert.Subset(t, strings.Fields(runArgs([]string{"__complete", "help", ""}).stdout), []string{"explain", "crashLoop", "ui.md"})
}

// A message or a page that recommends kraftside help names a topic that exists.
func TestRecommendedTopicsExist(t *testing.T) {
	recommended := regexp.MustCompile(`kraftside help ([a-z][\w-]*|Kraftside\w+)`)
	prose := []string{"for", "lists", "names", "that"}
	for _, dir := range []string{"cmd", "dist/package", "docs", "internal", "web/api"} {
		require.NoError(t, filepath.WalkDir("../../../"+dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !slices.Contains([]string{".go", ".md", ".yaml"}, filepath.Ext(path)) {
				return err
			}
			content, err := os.ReadFile(path)
			for _, m := range recommended.FindAllStringSubmatch(string(content), -1) {
				if !slices.Contains(prose, m[1]) {
					assert.Zero(t, runLine("help "+m[1]).code, "%s: %s", path, m[0])
				}
			}
			return err
		}))
	}
}
