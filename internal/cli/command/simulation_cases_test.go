package command

import (
	"archive/zip"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// The archives in testdata/recordings hold logs of real clusters that were once explained wrongly. These
// tests pin the right answers, and the simulation varies the same logs.

// unpackRecording extracts a recording into a temporary directory.
func unpackRecording(t *testing.T, name string) string {
	archive, err := zip.OpenReader(filepath.Join("testdata/recordings", name+".zip"))
	require.NoError(t, err)
	defer archive.Close()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	return dir
}

// explainRecording runs explain on a recording and returns the rebalances of a group, oldest first.
func explainRecording(t *testing.T, name, group string) []api.Rebalance {
	dir := unpackRecording(t, name)
	o := runArgs([]string{"explain", group, "--last", "100", "--metadata-dir", dir, "--offsets-dir", dir, "-o", "json"})
	require.Contains(t, []cli.Code{cli.OK, cli.Incomplete}, o.code, o.stderr)
	var answer api.Rebalances
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &answer))
	slices.Reverse(answer.Rebalances)
	return answer.Rebalances
}

// TestMetadataEndsFirst uses a recording whose metadata log was copied before __consumer_offsets, and therefore ends
// before the first rebalance.
func TestMetadataEndsFirst(t *testing.T) {
	list := explainRecording(t, "metadata-ends-first", "slow-new")
	require.GreaterOrEqual(t, len(list), 4)
	require.Equal(t, "memberJoined", list[1].Causes[0].Kind, "the group's own records still prove a cause")
	for _, r := range list[:4] {
		require.Equal(t, topichash.Unknown, topichash.Verdict(r.Hash.Verdict), "epoch %d", r.Epoch)
		require.Equal(t, topichash.BehindCoordinator, *r.Hash.Reason, "epoch %d", r.Epoch)
	}
}

// TestTriggerInRegistrationBatch covers a trigger that is in the same batch as its cause. Broker 2 registers in another
// rack at offset 531, and offset 530 removes it from the eligible leader replicas (ELR) of audit-0. The next change to
// topic audit, at offset 539, was written 1.5 s after the rebalance.
func TestTriggerInRegistrationBatch(t *testing.T) {
	list := explainRecording(t, "trigger-after-the-rebalance", "mailer")
	r := list[slices.IndexFunc(list, func(r api.Rebalance) bool { return r.Epoch == 6 })]
	require.Len(t, r.Causes, 1)
	c := r.Causes[0]
	require.Equal(t, "audit", *c.Topic)
	require.Equal(t, kafka.Offset(531), c.Evidence[0].Offset)
	require.Equal(t, "topicTouched", c.Trigger.Kind)
	require.Equal(t, kafka.Offset(530), c.Trigger.Evidence[0].Offset)
}

// An old share state record must not be reported as the cause of a later rebalance. In the recording, epoch 18 was
// caused by a rack change that predates the snapshot, and compaction has kept the share state record that caused epoch
// 16, 11 minutes earlier.
func TestOldShareStateIsNoCause(t *testing.T) {
	list := explainRecording(t, "old-share-state-as-cause", "mailer")
	require.Len(t, list, 1)
	require.Equal(t, int32(18), list[0].Epoch)
	require.Len(t, list[0].Causes, 1)
	require.Equal(t, "unknown", list[0].Causes[0].Kind)
}
