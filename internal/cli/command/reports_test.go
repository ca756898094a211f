package command

import (
	"archive/zip"
	"encoding/json"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

// TestReports explains rebalances caused by real clients on a real Kafka cluster, using the logs as they were at the
// time of each query. testdata/reports.zip is a fixed input, and the brokers are no longer available to query.
func TestReports(t *testing.T) {
	archive, err := zip.OpenReader("testdata/reports.zip")
	require.NoError(t, err)
	defer archive.Close()
	index, err := archive.Open("asked.json")
	require.NoError(t, err)
	defer index.Close()
	var openSource map[string]map[string]int64
	require.NoError(t, json.NewDecoder(index).Decode(&openSource))
	unexplained := maps.Clone(openSource)
	datadriven.RunTest(t, "testdata/reports", func(t *testing.T, d *datadriven.TestData) string {
		name := d.CmdArgs[0].Key
		require.Contains(t, openSource, name)
		dir := t.TempDir()
		for file, size := range openSource[name] {
			unzip(t, archive, file, size, dir)
		}
		args := []string{d.Cmd, name, "--utc", "--metadata-dir", dir, "--offsets-dir", dir}
		if d.Cmd == "explain" { // the first line of the details sums up the rebalance
			args = append(args, "--last=1")
		}
		o := runArgs(args)
		require.Zero(t, o.code, o.stderr)
		if d.Cmd == "advise" {
			return strings.ReplaceAll(o.stdout, "\n\n", "\n")
		}
		delete(unexplained, name)
		first, _, _ := strings.Cut(o.stdout, "\n")
		return first + "\n"
	})
	require.Empty(t, unexplained, "not covered by testdata/reports")
}

// unzip extracts the first size bytes of a log file.
func unzip(t *testing.T, archive fs.FS, file string, size int64, dir string) {
	from, err := archive.Open(file)
	require.NoError(t, err)
	defer from.Close()
	to := filepath.Join(dir, file)
	require.NoError(t, os.MkdirAll(filepath.Dir(to), 0o755))
	log, err := os.Create(to)
	require.NoError(t, err)
	defer log.Close()
	_, err = io.CopyN(log, from, size)
	require.NoError(t, err)
}
