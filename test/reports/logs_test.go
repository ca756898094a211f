//go:build e2e && unix

package reports

import (
	"archive/zip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// witness is the ID of the broker from which the metadata log and the offsets topic are read. It is never stopped.
const witness = 1

// logs returns the current size in bytes of the first segment of the metadata log and of each offsets topic partition,
// keyed by relative path.
func (s *testCluster) logs(t *testing.T) map[string]int64 {
	files := make(map[string]int64)
	for _, pattern := range []string{"__cluster_metadata-0", "__consumer_offsets-*"} {
		found, err := filepath.Glob(filepath.Join(s.LogDir(witness), pattern, "00000000000000000000.log"))
		require.NoError(t, err)
		for _, file := range found {
			info, err := os.Stat(file)
			require.NoError(t, err)
			name, err := filepath.Rel(s.LogDir(witness), file)
			require.NoError(t, err)
			files[name] = info.Size()
		}
	}
	return files
}

// save writes the log segments to the zip file named by -logs. It adds asked.json, which records the segment sizes at
// the time each report was explained.
func (s *testCluster) save(t *testing.T, outcomes []outcome) {
	if *logsFile == "" {
		return
	}
	f, err := os.Create(*logsFile)
	require.NoError(t, err)
	defer f.Close()
	archive := zip.NewWriter(f)
	asked := make(map[string]map[string]int64)
	for _, o := range outcomes {
		asked[o.name] = o.logs
	}
	index, err := archive.Create("asked.json")
	require.NoError(t, err)
	require.NoError(t, json.NewEncoder(index).Encode(asked))
	for name, size := range s.logs(t) {
		log, err := os.Open(filepath.Join(s.LogDir(witness), name))
		require.NoError(t, err)
		defer log.Close()
		entry, err := archive.Create(name)
		require.NoError(t, err)
		_, err = io.CopyN(entry, log, size)
		require.NoError(t, err)
	}
	require.NoError(t, archive.Close())
}
