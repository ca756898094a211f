package command

import (
	"archive/zip"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// recordedFindings extracts the logs that real clients produced on Kafka 4.4.0, and returns their directory.
func recordedFindings(t *testing.T) string {
	archive, err := zip.OpenReader("testdata/findings.zip")
	require.NoError(t, err)
	defer archive.Close()
	root := t.TempDir()
	require.NoError(t, os.CopyFS(root, archive))
	return root
}

func TestGroupsAreSelectedInLogFiles(t *testing.T) {
	dir := filepath.Join(recordedFindings(t), "crash-loop-on-one-message")
	run := func(args ...string) string {
		got := runArgs(append(args, "--metadata-dir", dir, "--offsets-dir", dir))
		return got.stdout + got.stderr
	}
	t.Setenv("KRAFTSIDE_GROUPS_RULES", "[{match: ^mail, labels: {team: post}, max-lag: 5m}]")
	require.Regexp(t, `mailer .* team=post\n`, run("groups", "--kind=crashLoop", "--severity=warning", "--label=team=post"))
	require.Contains(t, run("groups", "--label=team=shop"), "no groups")
	require.Contains(t, run("groups", "--kind=crashlop"), "groups: --kind: \"crashlop\" is not a kind of finding; did you mean crashLoop?")
	require.Regexp(t, `(?s)Labels team=post\n.*Rules +The objective is a time lag of at most 5 min`, run("explain", "mailer", "-o", "wide"))
	require.Contains(t, run("explain", "mailer"), "Labels team=post")
	require.Contains(t, run("status"), "[team=post]")

	t.Setenv("KRAFTSIDE_GROUPS_RULES", "[{match: ^mail}]")
	require.Contains(t, run("groups"), "KRAFTSIDE_GROUPS_RULES is invalid at line 1 of its value: rule 1: the rule has no effect")
}

// TestRecordedFindings diagnoses groups from logs that real clients produced on Kafka 4.4.0.
func TestRecordedFindings(t *testing.T) {
	root := recordedFindings(t)
	for _, c := range []struct {
		recording, group string
		kinds            []string
		summary          string // part of the first finding's summary
	}{
		// A KafkaJS handler throws on one message, while the other partitions advance.
		{"crash-loop-on-one-message", "mailer", []string{"crashLoop"}, "left 6 times without getting past mailer-in-1 at offset 25"},
		// A kafka-go reader fetches messages, but never commits.
		{"never-commits", "indexer", []string{"neverCommitted"}, "has not committed any offsets"},
		// A kafka-python consumer returns after offsets.retention.minutes, and starts from the beginning.
		{"offsets-expired", "ledger", []string{"offsetsRemoved"}, "expired or were deleted"},
		// An aiokafka application seeks to the start on every assignment. Commits drop from 666 to 130 and 150.
		{"rewound-at-rebalance", "replayer", []string{"offsetsRewound"}, "at least 1052 messages after a rebalance"},
		// A job assigns itself partitions, and commits every minute.
		{"commits-without-members", "flink-job", []string{"commitsWithoutMembers"}, "has no members, but is in use"},
		// A kafka-go reader, which declares a subscription version that it does not send, misses two new partitions. It has
		// no CommitInterval.
		{"kafka-go-new-partitions", "search", []string{"partitionsUnassigned", "commitsEveryMessage"}, "search-in 2-3; kafka-go discovers new partitions only if"},
		// Retention overtakes a KafkaJS consumer seven times. Each time, it commits -1 and continues at the log end.
		{"reset-after-out-of-range", "csv-import", []string{"offsetOutOfRange"}, "skipped up to 48606 messages"},
		// The only ACL that allows READ on the topic is deleted.
		{"read-acl-removed", "billing", []string{"commitsStopped"}, "the ACL that allowed User:billing READ on topic invoices was deleted"},
		// One of two brokers stops, and __consumer_offsets has min.insync.replicas=2.
		{"offsets-partition-below-min-isr", "user-sessions-stream", []string{"coordinatorCannotWrite"}, "__consumer_offsets-2 is below min.insync.replicas"},
		// An operator stops a group, resets it to the earliest offsets, and starts it again.
		{"replay-after-a-reset", "payment-hooks", []string{"offsetsRewound"}, "repeated at least 4256 messages, and up to 6308 more"},
		// The range assignor gives six single-partition topics to the first of three kafka-python members.
		{"range-leaves-members-idle", "tenants", []string{"unevenAssignment"}, "2 of 3 members of tenants are idle"},
	} {
		t.Run(c.recording, func(t *testing.T) {
			dir := filepath.Join(root, c.recording)
			args := []string{"explain", c.group, "--metadata-dir", dir, "--offsets-dir", dir}
			var got struct{ Diagnosis api.Diagnosis }
			require.NoError(t, json.Unmarshal([]byte(runArgs(append(args, "-o", "json")).stdout), &got))
			var kinds []string
			for _, f := range got.Diagnosis.Findings {
				kinds = append(kinds, f.Kind)
			}
			require.Equal(t, c.kinds, kinds)
			require.Contains(t, got.Diagnosis.Findings[0].Summary, c.summary)
			require.NotEmpty(t, got.Diagnosis.UncheckedConditions, "log files have no log end offsets")
			if got.Diagnosis.Problem() != nil {
				f := got.Diagnosis.Problem()
				require.Contains(t, strings.Join(strings.Fields(runArgs(args).stdout), " "), strings.ToUpper(f.Severity)+" "+describe.Finding(f, humanize.Clock{}).What)
			}
		})
	}
}

// Two processes with one group.instance.id fence each other 18 times. The broker is shut down five minutes later.
func TestLogFilesShowAProblemThatHasEnded(t *testing.T) {
	dir := filepath.Join(recordedFindings(t), "logs-of-a-stopped-broker")
	var got struct{ Incidents []api.Incident }
	out := runArgs([]string{"explain", "static-k8s", "--metadata-dir", dir, "--offsets-dir", dir, "-o", "json"})
	require.NoError(t, json.Unmarshal([]byte(out.stdout), &got))
	require.Len(t, got.Incidents, 1)
	conflict := got.Incidents[0]
	require.Equal(t, "instanceIdConflict", conflict.Finding.Kind)
	require.Contains(t, conflict.Finding.Summary, "replaced 18 times")
	require.InDelta(t, 39_000, int64(*conflict.End-conflict.Start), 1000)
	require.True(t, conflict.Reconstructed)
}

// A kafka-python consumer commits every second for eight minutes, and then every 10 to 50 s for five, because of a client bug.
func TestFaultIsNoHabit(t *testing.T) {
	dir := filepath.Join(recordedFindings(t), "slowed-by-a-client-bug")
	require.Contains(t, runArgs([]string{"explain", "click-loader", "-o", "wide", "--metadata-dir", dir, "--offsets-dir", dir}).stdout, "commits every 1 s")
}

// Two static franz-go members were replaced by members with new instance IDs.
func TestChangingInstanceIDs(t *testing.T) {
	dir := filepath.Join(recordedFindings(t), "instance-ids-change-at-rollout")
	var got struct{ Remedies []api.Remedy }
	require.NoError(t, json.Unmarshal([]byte(runArgs([]string{"advise", "metrics-generator", "--offsets-dir", dir, "-o", "json"}).stdout), &got))
	require.Len(t, got.Remedies, 1, "a longer session timeout would make it worse")
	require.Equal(t, "changingInstanceIds", got.Remedies[0].Kind)
}

func TestCrashLoopGetsNoTuningAdvice(t *testing.T) {
	dir := filepath.Join(recordedFindings(t), "crash-loop-on-one-message")
	for _, command := range []string{"advise", "explain"} {
		got := runArgs([]string{command, "mailer", "--metadata-dir", dir, "--offsets-dir", dir, "-o", "json"}).stdout
		require.Contains(t, got, `"crashLoop"`)
		require.NotRegexp(t, `"(advice|do)":`, got, command)
	}
}

func TestMissingGroup(t *testing.T) {
	dir := filepath.Join(recordedFindings(t), "read-acl-removed")
	// This ID maps to the same __consumer_offsets partition as billing.
	got := runArgs([]string{"explain", "billing-v5", "--metadata-dir", dir, "--offsets-dir", dir}).stderr
	require.Contains(t, got, "did you mean billing?")
	require.Regexp(t, `Its coordinator would be broker 2, the leader of __consumer_offsets-\d+\. It advertises .*://127\.0\.0\.1:\d+`, got)
	require.Contains(t, got, "No ACL allows READ on this group ID")
	require.Contains(t, got, "leaves no record")
}
