//go:build e2e && unix

package recorder

import (
	"archive/zip"
	"bytes"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/test/harness/await"
)

// The hashes in the manifests of the committed recordings match what Kafka's dump tool reads from their logs.
func TestManifest(t *testing.T) {
	for _, file := range []string{"../../../internal/app/demo/recording.zip", "../recorded/testdata/six-groups.zip"} {
		archive, err := os.ReadFile(file)
		require.NoError(t, err)
		files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
		require.NoError(t, err)
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(dir, files))
		recording, err := demo.Read(archive)
		require.NoError(t, err)
		hashes, err := StoredHashes(await.Context(t), recording.KafkaVersion, dir)
		require.NoError(t, err)
		require.NotEmpty(t, hashes, file)
		require.Equal(t, recording.Hashes, hashes, file)
	}
}
