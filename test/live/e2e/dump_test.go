//go:build e2e && unix

package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/dumptest"
)

// dumped returns the output of dump for a file or directory.
func dumped(t testing.TB, format string, secrets bool, paths ...string) string {
	t.Helper()
	return build(t).output(t, append([]string{"dump", "-o", format, fmt.Sprint("--show-secrets=", secrets)}, paths...)...)
}

// sameDump compares `dump --show-secrets` with the Kafka version's DumpLogSegments on the logs that the scenarios
// produced. It also checks the dumped hashes against the hashes observed live.
func (c *fixture) sameDump(t *testing.T) { c.world.sameDump(t) }

func (w *world) sameDump(t *testing.T) {
	metadata := copyDir(t, w.MetadataDir(w.active(t)))
	log, err := readControllerLog(metadata)
	require.NoError(t, err)
	files := log.segments
	for _, id := range log.snapshots {
		files = append(files, filepath.Join(metadata, id.String()+".checkpoint"))
	}
	records := w.compareDump(t, files)
	require.NotEmpty(t, records)

	for _, p := range w.all.View().Partitions {
		name := fmt.Sprintf("%s-%d", kafka.OffsetsTopic, p.Partition)
		dir := copyDir(t, filepath.Join(w.LogDir(int32(p.Coordinator)), name))
		segments, err := filepath.Glob(filepath.Join(dir, "*.log"))
		require.NoError(t, err)
		w.requireHashes(t, p.Partition, w.compareDump(t, segments))
	}
}

// compareDump compares both tools' output for the files of one log, and returns Kafka's output.
func (w *world) compareDump(t *testing.T, files []string) []string {
	theirs, err := w.Dump(within(t), files...)
	require.NoError(t, err)
	var ours strings.Builder
	for _, f := range files {
		ours.WriteString(dumped(t, "json", true, f))
	}
	n := dumptest.RequireSame(t, theirs, []byte(ours.String()))
	t.Logf("%s: %d records", filepath.Base(filepath.Dir(files[0])), n)
	return theirs
}

// requireHashes checks the hashes in Kafka's dump against the ones consumed live.
func (w *world) requireHashes(t *testing.T, partition int32, lines []string) {
	seen, err := w.log.all()
	require.NoError(t, err)
	at := 0
	for at < len(seen) && seen[at].Partition < partition {
		at++
	}
	for _, line := range lines {
		h, ok := hashOf(t, partition, line)
		if !ok {
			continue
		}
		require.Less(t, at, len(seen), line)
		require.Equal(t, h, seen[at])
		at++
	}
	require.True(t, at == len(seen) || seen[at].Partition > partition, "only seen live: %v", seen[min(at, len(seen)-1)])
}

func hashOf(t *testing.T, partition int32, line string) (h storedHash, ok bool) {
	_, text, is := strings.Cut(line, " key: ")
	if !is || !strings.HasPrefix(text, "{") {
		return h, false
	}
	var key struct {
		Type string
		Data struct{ GroupID string }
	}
	d := json.NewDecoder(strings.NewReader(text))
	require.NoError(t, d.Decode(&key), line)
	kind, err := strconv.Atoi(key.Type)
	require.NoError(t, err)
	switch h.Type = record.Type(kind); h.Type {
	case record.TypeConsumerGroupMetadata, record.TypeShareGroupMetadata, record.TypeStreamsGroupMetadata:
	default:
		return h, false
	}
	h.Group, h.Partition = key.Data.GroupID, partition
	_, err = fmt.Sscanf(line, "| offset: %d", &h.Offset)
	require.NoError(t, err)
	payload := strings.TrimPrefix(text[d.InputOffset():], " payload: ")
	if payload == "<DELETE>" {
		h.Tombstone = true
		return h, true
	}
	var value struct {
		Data struct {
			Epoch        int32
			MetadataHash int64
		}
	}
	require.NoError(t, json.Unmarshal([]byte(payload), &value), line)
	h.Epoch, h.Hash = value.Data.Epoch, value.Data.MetadataHash
	return h, true
}
