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

// readScripts makes the scripts inputs of go test's result cache.
func readScripts(t *testing.T) {
	entries, err := os.ReadDir(root + ".ci")
	require.NoError(t, err)
	for _, entry := range entries {
		read(t, ".ci/"+entry.Name())
	}
	read(t, "Makefile")
}

func run(t *testing.T, script, input string, args ...string) string {
	readScripts(t)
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
		"internal/whatif/plan.go":                          {"make live SUITE=judge", "make live SUITE=safety"},
		"test/live/soak/soak_test.go":                      {"make live SUITE=soak"},
		"test/replay/scenarios/fault_a b_test.go":          {"make record WHAT=scenarios"},
		"pipeline/backfill.go\ntopichash/a.go":             {"make live SUITE=simulate", "make live SUITE=soak"},
	} {
		output := run(t, ".ci/suites", paths, "-")
		assert.Equal(t, want, regexp.MustCompile(`(?m)^make .*`).FindAllString(output, -1), paths)
		assert.Equal(t, want == nil, strings.Contains(output, ".ci/run is enough"), paths)
	}
}

// suites returns the values of each suite's keys in suites.txt, by the suite's name.
func suites(t *testing.T) map[string]map[string][]string {
	all := make(map[string]map[string][]string)
	var current map[string][]string
	for line := range strings.Lines(read(t, ".ci/suites.txt")) {
		switch line = strings.TrimSpace(line); {
		case line == "" || strings.HasPrefix(line, "#"):
		case strings.HasPrefix(line, "["):
			name := strings.Trim(line, "[]")
			require.NotContains(t, all, name)
			current = make(map[string][]string)
			all[name] = current
		default:
			key, value, _ := strings.Cut(line, ": ")
			require.Contains(t, []string{"level", "about", "inputs", "paths", "run"}, key, line)
			current[key] = append(current[key], value)
		}
	}
	return all
}

// A misspelled level would remove a suite from the gate, and a renamed path would silently stop asking for its suite.
func TestSuitesAreWellFormed(t *testing.T) {
	paths := sourcePaths(t)
	for name, suite := range suites(t) {
		require.Len(t, suite["level"], 1, name)
		level := suite["level"][0]
		assert.Contains(t, []string{"gate", "idle", "changed", "nightly", "local", "manual", "record"}, level, name)
		assert.Equal(t, level == "record", strings.HasPrefix(name, "record-"), name)
		assert.Equal(t, level == "changed", len(suite["inputs"]) == 1, name)
		assert.Len(t, suite["about"], 1, name)
		assert.NotEmpty(t, suite["run"], name)
		for _, patterns := range suite["paths"] {
			for pattern := range strings.SplitSeq(patterns, "|") {
				assert.True(t, slices.ContainsFunc(paths, regexp.MustCompile("^"+pattern).MatchString), "%s: no path matches %s", name, pattern)
			}
		}
		for word := range strings.FieldsSeq(strings.Join(suite["run"], " ")) {
			if dir, isPackage := strings.CutPrefix(strings.TrimRight(word, ";"), "./"); isPackage && dir != "..." {
				assert.True(t, slices.Contains(paths, dir), "%s: %s does not exist", name, word)
			}
		}
		for input := range strings.FieldsSeq(strings.Join(suite["inputs"], " ")) {
			isPattern := strings.ContainsAny(input, "*:")
			assert.True(t, isPattern || slices.Contains(paths, input), "%s: %s does not exist", name, input)
		}
	}
}
