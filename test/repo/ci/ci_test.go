//go:build unix

package ci

import (
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const root = "../../../"

func read(t *testing.T, path string) string {
	content, err := os.ReadFile(root + path)
	require.NoError(t, err)
	return string(content)
}

func run(t *testing.T, script, input string, args ...string) string {
	read(t, script) // makes the script an input of go test's result cache
	cmd := exec.Command(root+script, args...)
	cmd.Stdin = strings.NewReader(input)
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return string(output)
}

// sourcePaths returns the paths of the repository's files.
func sourcePaths(t *testing.T) (paths []string) {
	require.NoError(t, fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains([]string{".git", "bin", "node_modules"}, entry.Name()) {
			return fs.SkipDir
		}
		paths = append(paths, path)
		return err
	}))
	return paths
}

func TestSuitesOfChangedPaths(t *testing.T) {
	for paths, want := range map[string][]string{
		"": nil,
		"README.md\nstore/x_test.go\nrebalance/testdata/x": nil,
		"internal/whatif/plan.go":                          {"make judge", "make safety"},
		"test/live/soak/soak_test.go":                      {"make soak"},
		"internal/serve/ui/src/a b.ts":                     {"make ui"},
		"pipeline/backfill.go\ntopichash/a.go":             {"make simulate", "make soak"},
	} {
		output := run(t, ".ci/suites", paths, "-")
		assert.Equal(t, want, regexp.MustCompile(`(?m)^make .*`).FindAllString(output, -1), paths)
		assert.Equal(t, want == nil, strings.Contains(output, ".ci/run is enough"), paths)
	}
}

// A rule whose path was renamed would silently stop asking for its suite.
func TestSuiteRulesAreCurrent(t *testing.T) {
	makefile, paths := read(t, "Makefile"), sourcePaths(t)
	for _, rule := range strings.Split(strings.TrimSpace(read(t, ".ci/suites.txt")), "\n\n")[1:] {
		lines := strings.Split(rule, "\n")
		require.Len(t, lines, 3, rule)
		for _, word := range strings.Fields(lines[0])[1:] {
			assert.True(t, strings.Contains(word, "=") || strings.Contains(makefile, "\n"+word+":"), "%s is not a make target", word)
		}
		for pattern := range strings.SplitSeq(strings.TrimSpace(lines[2]), "|") {
			assert.True(t, slices.ContainsFunc(paths, regexp.MustCompile("^"+pattern).MatchString), "no path matches %s", pattern)
		}
	}
}

func TestSampledTestsAreFound(t *testing.T) {
	args := strings.Fields(run(t, ".ci/unsampled", ""))
	selected := regexp.MustCompile(strings.TrimPrefix(args[0], "-run="))
	for dir, test := range map[string]string{
		"./test/replay/scenarios": "TestScore", "./internal/cli/command": "TestSimulation", "./internal/alerting/alerts": "TestFortnight",
	} {
		assert.Contains(t, args[1:], dir)
		assert.Regexp(t, selected, test)
	}
	assert.NotRegexp(t, selected, "TestAsked")
}

func TestWorkflowRunsEveryStepOfTheGate(t *testing.T) {
	listed := regexp.MustCompile(`(?m)^ +step: \[(.*)\]$`).FindStringSubmatch(read(t, ".github/workflows/pull-request.yml"))
	require.NotNil(t, listed)
	assert.ElementsMatch(t, strings.Fields(run(t, ".ci/run", "", "--list")), strings.Split(listed[1], ", "))
}

// Otherwise a renamed target would fail only hours into make test-all.
func TestEverySuiteIsATarget(t *testing.T) {
	makefile, suites := read(t, "Makefile"), strings.Fields(run(t, ".ci/all", "", "--list"))
	assert.Contains(t, suites, "soak")
	for _, suite := range suites {
		assert.True(t, strings.Contains(makefile, "\n"+suite+":"), "%s is not a make target", suite)
	}
}
