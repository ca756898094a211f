package volume

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const unit = 64 << 10

// logDirWith creates a log directory with files whose sizes are given in units.
func logDirWith(t *testing.T, files map[string]int) string {
	dir := t.TempDir()
	for name, units := range files {
		content := make([]byte, units*unit)
		_, _ = rand.Read(content) // so that no file system compresses it
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return dir
}

func segment(dir string, base int) string { return fmt.Sprintf("%s/%020d.log", dir, base) }

func TestContents(t *testing.T) {
	dir := logDirWith(t, map[string]int{
		segment("my-users-1", 0):               1,
		segment("my-users-1", 100):             2,
		segment("my-users-1", 200):             4,
		"my-users-1/sparse.index":              0,
		segment("my-users-1", 50) + ".deleted": 1,
		segment("a.b-0.0123abcd-future", 0):    3,
		segment("gone-0.0123abcd-delete", 0):   2,
		segment("lost-0.0123abcd-stray", 0):    5,
		"backup/dump":                          1,
		"heap-1":                               1,
	})
	require.NoError(t, os.Truncate(filepath.Join(dir, "my-users-1/sparse.index"), 10<<20))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "cleaner-offset-checkpoint"), []byte("0\n1\nmy-users 1 100\n"), 0o600))

	got := Local{}.Contents(dir)
	assert.ElementsMatch(t, []Partition{
		{Topic: "my-users", Index: 1, Bytes: 7 * unit, Files: 4, Dirty: 2 * unit},
		{Topic: "a.b", Bytes: 3 * unit, Files: 1, IsFuture: true},
	}, got.Partitions)
	got.Partitions = nil
	assert.Equal(t, Contents{Deleted: 3 * unit, Stray: 5 * unit}, got)
	assert.True(t, list(dir, 5).IsPartial)
}

func TestSpace(t *testing.T) {
	dir := t.TempDir()
	assert.Equal(t, Space{Fault: Missing}, Local{}.Space(filepath.Join(dir, "absent")))
	assert.Equal(t, Missing, Local{}.Space(dir).Fault, "a mount point without its volume")

	meta := "version=1\nnode.id=2\ncluster.id=c\ndirectory.id=mPKPZWbs7t6KXaKyJoEsVQ\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "meta.properties"), []byte(meta), 0o600))
	got := Local{}.Space(dir)
	assert.Empty(t, got.Fault)
	assert.Equal(t, "mPKPZWbs7t6KXaKyJoEsVQ", got.DirectoryID.String())
	assert.Positive(t, got.Available)
	assert.GreaterOrEqual(t, got.Total, got.Available+got.Reserved)

	recorded, err := json.Marshal(got)
	require.NoError(t, err)
	var replayed Space
	require.NoError(t, json.Unmarshal(recorded, &replayed))
	assert.Equal(t, got, replayed)
}

const mountInfo = `36 35 259:1 /kafka /data-0 ro,noatime master:1 - ext4 /dev/nvme1n1 rw,errors=remount-ro
37 35 259:300 /kafka /data-1 ro,noatime - ext4 /dev/nvme2n1 ro,errors=remount-ro
`

func TestReadOnlyMountIsNoFault(t *testing.T) {
	assert.False(t, hasReadOnlySuperblock(strings.NewReader(mountInfo), 259<<8|1))
	assert.True(t, hasReadOnlySuperblock(strings.NewReader(mountInfo), 1<<20|259<<8|44))
}

func FuzzMountInfo(f *testing.F) {
	f.Add([]byte(mountInfo), uint64(259<<8|1))
	f.Fuzz(func(t *testing.T, table []byte, device uint64) {
		if hasReadOnlySuperblock(bytes.NewReader(table), device) {
			assert.Contains(t, string(table), "ro")
		}
	})
}

func FuzzDirName(f *testing.F) {
	f.Add("orders-0")
	f.Add("a.b-12.0123abcd-delete")
	f.Add("-delete")
	f.Fuzz(func(t *testing.T, name string) {
		if key, suffix, ok := parseDirName(name); ok {
			assert.True(t, strings.HasPrefix(name, key.topic+"-") && strings.HasSuffix(name, suffix))
			assert.GreaterOrEqual(t, key.index, int32(0))
		}
	})
}
