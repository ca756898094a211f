package command

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// TestTutorial runs each command in the tutorial against the demo, and compares its output with the tutorial's. An example
// that ends with an ellipsis shows only the first lines. Once the tutorial restarts the demo with --until, the commands run
// against that moment. Run the test with -rewrite to update the tutorial.
func TestTutorial(t *testing.T) {
	sampling.Skip(t)
	const path = "../../../docs/getting-started.md"
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	address := demoURL.FindString(startDemoWith(t, demoFlags{}).nextSteps)

	block := regexp.MustCompile("(?s)```console\n\\$ kraftside ([^\n]*)\n.*?```|    kraftside demo --until (\\S+)")
	require.NotEmpty(t, block.FindAll(page, -1))
	want := block.ReplaceAllStringFunc(string(page), func(shown string) string {
		if until, err := time.ParseDuration(block.FindStringSubmatch(shown)[2]); err == nil {
			address = demoURL.FindString(startDemoWith(t, demoFlags{until: until}).nextSteps)
			return shown
		}
		line := block.FindStringSubmatch(shown)[1]
		got := runLine(line + " --utc --server " + address)
		require.Contains(t, []cli.Code{cli.OK, cli.Found}, got.code, "%s: %s", line, got.stderr)
		if strings.HasSuffix(shown, "\n…\n```") { // keep as many lines as the tutorial shows
			lines := strings.SplitAfter(got.stdout, "\n")
			got.stdout = strings.Join(lines[:min(len(lines), strings.Count(shown, "\n")-3)], "") + "…\n"
		}
		return "```console\n$ kraftside " + line + "\n" + got.stdout + "```"
	})
	require.Regexp(t, `\$ kraftside verify\n.* 1 stale`, want)
	if flag.Lookup("rewrite").Value.String() == "true" {
		require.NoError(t, os.WriteFile(path, []byte(want), 0o644))
		return
	}
	require.Equal(t, want, string(page), "run go test -run TestTutorial -rewrite, and review the diff")
}

// The README quotes the tutorial, whose output TestTutorial keeps current.
func TestReadmeShowsRealOutput(t *testing.T) {
	readme, err := os.ReadFile("../../../README.md")
	require.NoError(t, err)
	tutorial, err := os.ReadFile("../../../docs/getting-started.md")
	require.NoError(t, err)
	sample := regexp.MustCompile("(?s)```console\n(.*?)```").FindSubmatch(readme)
	require.NotNil(t, sample)
	for excerpt := range strings.SplitSeq(string(sample[1]), "…\n") {
		require.Contains(t, string(tutorial), excerpt)
	}
}
