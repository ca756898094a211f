//go:build e2e

package clientprops

import (
	"encoding/hex"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

func TestAgainstJava(t *testing.T) {
	files, dir := slices.Sorted(maps.Keys(javaCases)), t.TempDir()
	var paths []string
	for i, file := range files {
		paths = append(paths, filepath.Join(dir, fmt.Sprint(i)))
		require.NoError(t, os.WriteFile(paths[i], []byte(file), 0o600))
	}
	versions := jvm.Versions()
	cmd, err := jvm.Command(t.Context(), versions[len(versions)-1], "ClientPassword", nil, paths...)
	require.NoError(t, err)
	out, err := cmd.Output()
	require.NoError(t, err)
	lines := slices.Collect(strings.Lines(string(out)))
	require.Len(t, lines, len(files))
	for i, file := range files {
		got, err := hex.DecodeString(strings.TrimSpace(lines[i]))
		require.NoError(t, err)
		assert.Equal(t, javaCases[file], string(got), "%q", file)
	}
}
