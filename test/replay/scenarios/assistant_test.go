//go:build unix

package scenarios

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/replay/score"
)

var (
	assistantDir = flag.String("assistant", "", "`directory` for the MCP results of the comma-separated scenarios or batches in -scenario")
	neutralNames = flag.Bool("neutral", false, "with -assistant, replace the names of groups, topics, clients and instances")
)

// TestAssistant writes what one MCP call returns in the scenarios that the flags select. Without flags, it checks one scenario.
func TestAssistant(t *testing.T) {
	if *assistantDir != "" {
		exportToolResults(t, *assistantDir, strings.Split(*answerScenario, ","), *neutralNames)
		return
	}
	dir := t.TempDir()
	exportToolResults(t, dir, []string{"malformed.java"}, true)
	text, err := os.ReadFile(filepath.Join(dir, "texts", "01.txt"))
	require.NoError(t, err)
	assert.Regexp(t, `(?s)<untrusted-data-.* app .*Deserializ.*\n  Scope .*\n  Lag .*</untrusted-data-`, string(text))
	assert.NotContains(t, string(text), "malformed.java")
	truths, err := os.ReadFile(filepath.Join(dir, "truths.txt"))
	require.NoError(t, err)
	assert.Regexp(t, `^01\tmalformed.java\t\d+ words, with log\t`, string(truths))
}

// exportToolResults writes texts/NN.txt for each selected scenario, and their truths and sizes to truths.txt.
func exportToolResults(t *testing.T, dir string, selected []string, isNeutral bool) {
	var all []scenario
	ofBatch := make(map[string][]string)
	for _, s := range allScenarios() {
		if slices.Contains(selected, s.name) || slices.Contains(selected, s.batch) && s.truth.Fault != "" {
			all, ofBatch[s.batch] = append(all, s), append(ofBatch[s.batch], s.name)
		}
	}
	for _, name := range selected {
		require.True(t, slices.ContainsFunc(all, func(s scenario) bool { return s.name == name || s.batch == name }), "%q is no scenario", name)
	}
	results := make(map[string]*score.ToolResult)
	for batch, names := range ofBatch {
		maps.Copy(results, score.ToolResults(t, "testdata/"+batch+".zip", *answerMode, names))
	}
	// The order must not reveal which faults are alike.
	position := func(s scenario) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(s.name))) }
	slices.SortFunc(all, func(a, b scenario) int { return strings.Compare(position(a), position(b)) })
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "texts"), 0o755))
	var truths strings.Builder
	var sizes []int
	for i, s := range all {
		number, result := fmt.Sprintf("%02d", i+1), results[s.name]
		text, log := result.Text, "without log"
		if isNeutral {
			text = result.Neutral()
		}
		if result.HasLog {
			log = "with log"
		}
		require.NoError(t, os.WriteFile(filepath.Join(dir, "texts", number+".txt"), []byte(text+"\n"), 0o644))
		sizes = append(sizes, len(strings.Fields(text)))
		fmt.Fprintf(&truths, "%s\t%s\t%d words, %s\t%s\t%s\n", number, s.name, sizes[i], log, s.fault(), strings.Join(s.truth.Causes, " or "))
		if fault, _, _ := strings.Cut(s.name, "."); isNeutral && strings.Contains(text, fault) {
			fmt.Fprintf(&truths, "\tthe text still contains %q; check whether that gives the fault away\n", fault)
		}
	}
	slices.Sort(sizes)
	fmt.Fprintf(&truths, "\n%d texts: median %d words, at most %d\n", len(sizes), sizes[len(sizes)/2], slices.Max(sizes))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "truths.txt"), []byte(truths.String()), 0o644))
}
