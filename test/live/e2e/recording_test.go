//go:build unix

package e2e

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// recordingsDir contains two files per recording. NAME.jsonl lists the checkpoints, one per line. NAME.zip contains the
// logs as Kafka wrote them, and the static broker configuration.
const recordingsDir = "testdata/recordings"

// recording is a live run of a scenario, with everything needed to repeat its checks without Kafka.
type recording struct {
	checkpoints []checkpoint
	logs        map[int32][]recordbatch.Batch // by partition of __consumer_offsets, or metadataLog
	configs     []brokerConfigs               // oldest first
}

// metadataLog is the pseudo partition number that identifies the metadata log in maps keyed by __consumer_offsets
// partition.
const metadataLog int32 = -1

// checkpoint holds a check that passed in the live run, and the sidecar's read position at that time.
type checkpoint struct {
	Step string                 // the name of the live subtest
	At   int64                  // Unix milliseconds
	Next map[int32]kafka.Offset // the first unread offset of each log
	check
}

// brokerConfigs holds the brokers' DescribeConfigs responses, which are not recorded in either log.
type brokerConfigs struct {
	At      int64 // Unix milliseconds; they apply from the first checkpoint that is not older
	Brokers []brokerconfig.Broker
}

const configsFile = "configs.json"

func logDirName(log int32) string {
	if log == metadataLog {
		return logdir.PartitionName(kafka.MetadataTopic, 0)
	}
	return logdir.PartitionName(kafka.OffsetsTopic, log)
}

// firstSegment is the file name of a log's first segment. It holds the whole log, because scenarios are too short to
// roll a second segment.
const firstSegment = "00000000000000000000.log"

func segmentName(log int32) string { return logDirName(log) + "/" + firstSegment }

func readRecording(t *testing.T, path string) *recording {
	r := &recording{logs: map[int32][]recordbatch.Batch{}}
	lines, err := os.ReadFile(path + ".jsonl")
	require.NoError(t, err)
	decoder := json.NewDecoder(bytes.NewReader(lines))
	decoder.DisallowUnknownFields()
	for decoder.More() {
		var c checkpoint
		require.NoError(t, decoder.Decode(&c))
		r.checkpoints = append(r.checkpoints, c)
	}
	require.NotEmpty(t, r.checkpoints)

	archive, err := zip.OpenReader(path + ".zip")
	require.NoError(t, err)
	defer archive.Close()
	configs, err := fs.ReadFile(archive, configsFile)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(configs, &r.configs))
	for log, next := range r.checkpoints[len(r.checkpoints)-1].Next {
		segment, err := fs.ReadFile(archive, segmentName(log))
		require.NoError(t, err)
		r.logs[log] = batchesBefore(t, segment, next)
	}
	return r
}

// batchesBefore returns the batches of segment that precede offset end. The rest of the segment may be a partially
// written batch.
func batchesBefore(t *testing.T, segment []byte, end kafka.Offset) (batches []recordbatch.Batch) {
	for next := kafka.Offset(0); next < end; {
		b, rest, err := recordbatch.Split(segment)
		require.NoError(t, err, "the segment ends at offset %d, before %d", next, end)
		batches, segment, next = append(batches, b), rest, b.NextOffset()
	}
	return batches
}

func joinBatches(batches []recordbatch.Batch) (segment []byte) {
	for i := range batches {
		segment = append(segment, batches[i].Bytes()...)
	}
	return segment
}

func (r *recording) write(t *testing.T, path string) {
	var lines, zipped bytes.Buffer
	encoder := json.NewEncoder(&lines)
	encoder.SetEscapeHTML(false)
	for _, c := range r.checkpoints {
		require.NoError(t, encoder.Encode(c))
	}
	archive := zip.NewWriter(&zipped)
	add := func(name string, content []byte) {
		entry, err := archive.Create(name)
		require.NoError(t, err)
		_, err = entry.Write(content)
		require.NoError(t, err)
	}
	configs, err := json.Marshal(r.configs)
	require.NoError(t, err)
	add(configsFile, configs)
	for _, log := range slices.Sorted(maps.Keys(r.logs)) {
		add(segmentName(log), joinBatches(r.logs[log]))
	}
	require.NoError(t, archive.Close())
	require.NoError(t, os.WriteFile(path+".jsonl", lines.Bytes(), 0o644))
	require.NoError(t, os.WriteFile(path+".zip", zipped.Bytes(), 0o644))
}
