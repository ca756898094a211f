package command

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/web/api"
)

// mismatch returns the flags that read one of the small logs in testdata/mismatches.zip.
func mismatch(t *testing.T, name string) string {
	dir, _ := unpackLogs(t, "testdata/mismatches.zip")
	return fmt.Sprintf(" --metadata-dir %s --offsets-dir %[1]s", filepath.Join(dir, name))
}

// The log ends on 2027-01-01 at 23:52 UTC.
func TestDayWordsCountFromTheEndOfTheLog(t *testing.T) {
	flags := strings.Fields("explain billing --utc -o json" + mismatch(t, "ends-before-midnight"))
	for typed, want := range map[string]string{
		"yesterday 23:00": "2026-12-31T23:00", "today 23:47": "2027-01-01T23:47", "3:10am": "2027-01-01T03:10", "23:55": "2027-01-01T23:55",
	} {
		o := runArgsAt(time.Date(2027, 1, 5, 9, 0, 0, 0, time.UTC), append(flags, "--at", typed))
		assert.Contains(t, o.stdout, `"since": "`+want, typed)
	}
	o := runArgsAt(time.Date(2027, 1, 5, 9, 0, 0, 0, time.UTC), append(flags, "--since", "today 23:40", "--until", "23:50"))
	assert.Contains(t, o.stdout, `"since": "2027-01-01T23:40`, o.stderr)
}

// A report prints UTC, and the local zone of these tests is CET.
func TestTimeCopiedFromAReport(t *testing.T) {
	now, flags := time.Date(2027, 1, 5, 9, 0, 0, 0, time.UTC), mismatch(t, "ends-before-midnight")
	o := runArgsAt(now, strings.Fields("report --since 2027-01-01T23:00:00Z"+flags))
	period := regexp.MustCompile(`Period\W+(.+?) to `).FindStringSubmatch(o.stdout)
	require.NotNil(t, period, o.stdout+o.stderr)
	o = runArgsAt(now, append(strings.Fields("explain billing -o json"+flags), "--at", period[1]))
	assert.Contains(t, o.stdout, `"since": "2027-01-01T23:00:00`, o.stderr)
}

// The group's ID is "billing", followed by Unicode tag characters.
func TestInvisibleCharactersAreEscaped(t *testing.T) {
	flags := mismatch(t, "invisible-characters")
	var listed answer.Groups // the log has only one partition, so the command reports an incomplete result
	require.NoError(t, json.Unmarshal([]byte(runLine("groups -o json"+flags).stdout), &listed))
	id := listed.Groups[0].Group
	isTag := func(r rune) bool { return r >= 0xE0000 }
	require.True(t, strings.ContainsFunc(id, isTag))
	for _, line := range []string{"groups", "groups " + id, "explain " + id, "explain --all", "history", "incidents", "status", "advise", "report " + id} {
		for _, format := range []string{"text", "wide", "json", "yaml"} {
			o := runLine(line + " -o " + format + flags)
			assert.NotEmpty(t, o.stdout+o.stderr, "%s -o %s", line, format)
			assert.False(t, strings.ContainsFunc(o.stdout+o.stderr, isTag), "%s -o %s", line, format)
		}
	}
	var parsed struct{ Groups []map[string]any }
	require.NoError(t, yaml.Unmarshal([]byte(runLine("groups -o yaml"+flags).stdout), &parsed))
	require.Equal(t, id, parsed.Groups[0]["group"])
}

func TestGroupDeletedBeforeItsTopic(t *testing.T) {
	o := runLine("history --group try-it" + mismatch(t, "group-deleted-before-its-topic"))
	require.Contains(t, strings.Join(strings.Fields(o.stdout), " "), "The offsets of try-it in 2 partitions expired or were deleted")
}

func TestDeletedTopicKeepsItsName(t *testing.T) {
	e := runJSON[answer.Explanation](t, "explain scratch-reader --epoch 2"+mismatch(t, "deleted-topic"))
	require.Equal(t, &api.Assignment{"scratch": {0, 1}}, e.Rebalances[0].Members[0].After)
}

func TestCommitAfterEveryMessage(t *testing.T) {
	e := runJSON[answer.Explanation](t, "explain click-pipeline"+mismatch(t, "commit-after-every-message"))
	require.Len(t, e.Diagnosis.Findings, 1)
	require.Equal(t, "commitsEveryMessage", e.Diagnosis.Findings[0].Kind)
	require.Contains(t, e.Diagnosis.Findings[0].Remedy, "CommitInterval")
}

func TestIgnoredGroupIsLabeled(t *testing.T) {
	t.Setenv("KRAFTSIDE_GROUPS_RULES", "[{match: ^click-, ignore: true}]")
	require.Regexp(t, `click-pipeline .*ignored`, runLine("groups"+mismatch(t, "commit-after-every-message")).stdout)
}

func checkRules(t *testing.T, text string) outcome {
	path := filepath.Join(t.TempDir(), "kraftside.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return runLine("config check --bootstrap-server b:9092 " + path)
}

func TestRulesWithMergeKeys(t *testing.T) {
	o := checkRules(t, `
x-team: &team {labels: {team: payments}, max-lag: 5m}
x-loop: &loop {<<: *loop, max-lag: 1h, ignore: false}
groups:
  rules:
    - {<<: *team, match: ^a, max-lag: 9m}
    - {<<: [*team, *loop], match: ^b}
`)
	require.Equal(t, cli.OK, o.code, o.stderr)
	assert.Contains(t, o.stdout, "{match: ^a, labels: {team: payments}, max-lag: 9m")
	assert.Regexp(t, `\{match: \^b, labels: \{team: payments\}, max-lag: 5m.*, ignore: false\}`, o.stdout)
	assert.Less(t, strings.Count(o.stdout, "\n"), 10, "defaults are omitted")
	assert.Contains(t, checkRules(t, "groups: {rules: [{<<: text, match: ^a, ignore: true}]}").stderr, "unknown key")
}

func TestSuspectRules(t *testing.T) {
	for rule, want := range map[string]string{
		"match: /^pay/": "slashes", "match: “^pay”": "curly quotes", "match: payments-*": "* repeats", "match: pay*-eu": "* repeats", "match: ^pay\U000E0041": "invisible",
		"match: ^pay, labels: {team: ‘a’}": "curly quotes", "match: ^payments-.*": "", `match: '^pay\d*$'`: "",
	} {
		o := checkRules(t, "groups: {rules: [{ignore: true, "+rule+"}]}")
		require.Equal(t, cli.OK, o.code, o.stderr)
		assert.Contains(t, o.stderr, want, rule)
		assert.Equal(t, want == "", o.stderr == "", rule)
	}
}

func TestConfigCheckEscapesInvisibleCharacters(t *testing.T) {
	o := checkRules(t, "groups: {rules: [{ignore: true, match: ^pay\u200b}]}")
	require.Equal(t, cli.OK, o.code, o.stderr)
	assert.Contains(t, o.stdout, `^pay\u200B`)
	assert.NotContains(t, o.stdout+o.stderr, "\u200b")
}
