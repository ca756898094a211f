//go:build unix

package scenarios

import (
	"archive/zip"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/simcluster"
	"github.com/kraftside/kraftside/test/replay/score"
)

// TestAdvice checks the setting that `kraftside advise` recommends from the logs of the costs batch. It omits
// revokes-slowly, whose pause only a sidecar that watched the coordinator can prove.
func TestAdvice(t *testing.T) {
	want := map[string]string{
		"joins": "no setting", "joins-cooperative": "no setting", "leaves": "no setting",
		"topic-grows":        " partition.assignment.strategy",
		"restarts-alone":     " group.instance.id",
		"killed":             " consumer.session.timeout.ms",
		"killed-eager":       " session.timeout.ms",
		"killed-cooperative": " session.timeout.ms",
		"too-slow":           " max.poll.interval.ms",
	}
	archive, err := zip.OpenReader("testdata/costs.zip")
	require.NoError(t, err)
	defer archive.Close()
	text, err := fs.ReadFile(archive, simcluster.ManifestFile)
	require.NoError(t, err)
	var manifest score.Manifest
	require.NoError(t, json.Unmarshal(text, &manifest))
	for group, setting := range want {
		i := slices.IndexFunc(manifest.Runs, func(r score.Run) bool { return r.Group == group })
		require.NotEqual(t, -1, i, "%s was not recorded", group)
		dir := extractLogs(t, archive, manifest.Runs[i].Asked)
		advice, err := exec.CommandContext(t.Context(), kraftsidebin.Path(t), "advise", group,
			"--metadata-dir", dir, "--offsets-dir", dir).CombinedOutput()
		require.NoError(t, err, "%s", advice)
		assert.Contains(t, string(advice), setting, group)
	}
}

// extractLogs writes the logs of a recording, as they were at the given time, to a new Kafka log directory.
func extractLogs(t *testing.T, archive fs.FS, until time.Time) (dir string) {
	dir = t.TempDir()
	files, err := fs.Glob(archive, "*.log")
	require.NoError(t, err)
	for _, file := range files {
		log, err := fs.ReadFile(archive, file)
		require.NoError(t, err)
		rest := log
		for len(rest) > 0 {
			next, after, err := recordbatch.Split(rest)
			require.NoError(t, err)
			if next.MaxTimestamp > until.UnixMilli() {
				break
			}
			rest = after
		}
		partition := filepath.Join(dir, strings.TrimSuffix(file, ".log"))
		require.NoError(t, os.Mkdir(partition, 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(partition, "00000000000000000000.log"), log[:len(log)-len(rest)], 0o644))
	}
	return dir
}
