package command

import (
	"archive/zip"
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// onlyClusterFinding returns the one problem in a metadata log that was recorded on three Kafka 4.4.0 brokers.
func onlyClusterFinding(t *testing.T, name string) api.Finding {
	archive, err := zip.OpenReader("testdata/replication/" + name + ".zip")
	require.NoError(t, err)
	defer archive.Close()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	o := runArgs([]string{"status", "--metadata-dir", dir + "/__cluster_metadata-0", "-o", "json"})
	var status api.Status
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &status), o.stderr)
	require.Len(t, status.Findings, 1)
	return status.Findings[0]
}

// No follower can connect to broker 1's replication listener. Shortly before, broker 2 got a new keystore, which is unrelated.
func TestUnreachableLeaderIsNamed(t *testing.T) {
	f := onlyClusterFinding(t, "unreachable-leader")
	require.EqualValues(t, "leaderUnreachable", f.Kind)
	require.EqualValues(t, "critical", f.Severity)
	require.Equal(t, "1", f.Subject.Name)
	require.Contains(t, describe.Finding(&f, humanize.Clock{}).Next, "Do not restart broker 1")
	require.NotContains(t, f.Evidence, "keystore")
}

// Broker 3 returned with an empty disk 15 minutes ago, and has caught up except in the one topic whose replicas are all throttled.
func TestLeftoverThrottleIsNamed(t *testing.T) {
	f := onlyClusterFinding(t, "leftover-throttle")
	require.EqualValues(t, "replicaLagging", f.Kind)
	require.Equal(t, "3", f.Subject.Name)
	require.Equal(t, "replicationThrottle", f.Differential.Candidates[0].Cause)
	require.Contains(t, f.Command, "--entity-name history --delete-config 'follower.replication.throttled.replicas,leader.replication.throttled.replicas'")
}
